package tune

import (
	"maps"
	"regexp"
	"slices"
	"testing"

	"commitlab/bench/advise/brokerconf"
	"commitlab/bench/load/target/rocketmq"
	"commitlab/bench/load/workload"
)

func candidatesFor(t *testing.T, text string, memory int64) []Candidate {
	t.Helper()
	f, err := brokerconf.Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	all, err := brokerCandidates(f, workload.Spec{File: 1 << 30}, memory)
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func TestBrokerCandidates_UseOnlySettingsThatARunApplies(t *testing.T) {
	keys := slices.Concat(limitKeys, sendKeys, flushKeys, commitKeys, queueKeys, readKeys, networkKeys)
	for _, c := range candidatesFor(t, "", 0) {
		if c.Repair {
			t.Errorf("%s repairs an empty file", c)
		}
		keys = slices.AppendSeq(keys, maps.Keys(c.Set))
	}
	for _, key := range keys {
		if value := settings(nil).value(key); !regexp.MustCompile(`^(\d+|true|false)$`).MatchString(value) || rocketmq.Replaced(key) {
			t.Errorf("%s has the default %q, or the lab replaces it", key, value)
		}
	}
}

func TestBrokerCandidates_StartWithTheRepairAndKnowItsCost(t *testing.T) {
	for _, c := range []struct {
		conf, want  string
		waits, loss bool
	}{
		{conf: "waitTimeMillsInSendQueue=2\nsyncFlushTimeout=9000", want: "waitTimeMillsInSendQueue=200", waits: true},
		{conf: "useReentrantLockWhenPutMessage=false\nuseABSLock=true", want: "useABSLock=false useReentrantLockWhenPutMessage=true"},
		{conf: "maxTransferCountOnMessageInMemory=1", want: "maxTransferCountOnMessageInMemory=32"},
		{conf: "serverSocketRcvBufSize=512", want: "serverSocketRcvBufSize=0"},
		{conf: "flushIntervalCommitLog=9000", want: "flushIntervalCommitLog=500"},
		{conf: "flushIntervalCommitLog=1", want: "flushIntervalCommitLog=500", loss: true},
		{conf: "flushCommitLogTimed=false", want: "flushCommitLogTimed=true", loss: true},
		{conf: "flushDiskType=SYNC_FLUSH", want: "flushDiskType=ASYNC_FLUSH", loss: true},
		{conf: "writeWithoutMmap=true", want: "writeWithoutMmap=false"},
		// The write path has kept the pool off.
		{conf: "writeWithoutMmap=true\ntransientStorePoolEnable=true", want: "writeWithoutMmap=false", loss: true},
	} {
		got := candidatesFor(t, c.conf, 0)[0]
		if got.String() != c.want || !got.Repair || got.Waits != c.waits || (got.Loss != "") != c.loss {
			t.Errorf("%+v: the first candidate is %#v", c, got)
		}
	}
}

func TestBrokerCandidates_TryTheSendQueueAndFitTheMachine(t *testing.T) {
	s := search{Candidates: candidatesFor(t, "", 4<<30)}
	if c := s.candidate("longer-wait"); c.Set["waitTimeMillsInSendQueue"] == "" || !c.Waits {
		t.Errorf("got %#v, want a longer wait that is described as one", c)
	}
	if c := s.candidate("more-threads"); c.Set["sendMessageThreadPoolNums"] == "" || c.Waits {
		t.Errorf("got %#v, want more threads", c)
	}
	if c := s.candidate("pool"); c.Skipped == "" || c.Loss == "" {
		t.Errorf("got %#v, want a pool that weakens durability and does not fit", c)
	}
}
