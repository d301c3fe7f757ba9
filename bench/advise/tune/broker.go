package tune

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"commitlab/bench/advise/brokerconf"
	"commitlab/bench/host"
	"commitlab/bench/load/workload"
)

// settings holds the values that a broker takes from its broker.conf, in canonical form. A missing
// key has its default, so the nil map describes a broker with an empty file.
type settings map[string]string

func (s settings) value(key string) string {
	if set, ok := s[key]; ok {
		return set
	}
	byDefault, _ := brokerconf.Default(brokerconf.V5, key)
	return byDefault
}

func (s settings) number(key string) int64 {
	n, _ := strconv.ParseInt(s.value(key), 10, 64)
	return n
}

func (s settings) on(key string) bool { return s.value(key) == "true" }
func (s settings) sync() bool         { return s.value("flushDiskType") == "SYNC_FLUSH" }
func (s settings) pooled() bool       { return s.on("transientStorePoolEnable") }

// The settings of these groups affect only speed, or the time at which data reaches the disk. A
// repair restores the defaults of a whole group: its settings act together, and one run for each
// would use up the budget.
var (
	limitKeys  = strings.Fields("waitTimeMillsInSendQueue sendThreadPoolQueueCapacity putThreadPoolQueueCapacity osPageCacheBusyTimeOutMills syncFlushTimeout")
	sendKeys   = strings.Fields("sendMessageThreadPoolNums putMessageFutureThreadPoolNums asyncSendEnable useReentrantLockWhenPutMessage useABSLock topicQueueLockNum debugLockEnable")
	flushKeys  = strings.Fields("flushIntervalCommitLog flushCommitLogLeastPages flushCommitLogThoroughInterval flushCommitLogTimed wakeFlushWhenPutMessage")
	commitKeys = strings.Fields("commitIntervalCommitLog commitCommitLogLeastPages commitCommitLogThoroughInterval")
	queueKeys  = strings.Fields("flushIntervalConsumeQueue flushConsumeQueueLeastPages flushConsumeQueueThoroughInterval")
	readKeys   = strings.Fields(`pullMessageThreadPoolNums queryMessageThreadPoolNums longPollingEnable transferMsgByHeap accessMessageInMemoryMaxRatio
		maxTransferBytesOnMessageInMemory maxTransferCountOnMessageInMemory maxTransferBytesOnMessageInDisk maxTransferCountOnMessageInDisk`)
	networkKeys = strings.Fields(`serverWorkerThreads serverSelectorThreads serverSocketSndBufSize serverSocketRcvBufSize
		writeBufferHighWaterMark writeBufferLowWaterMark serverPooledByteBufAllocatorEnable useEpollNativeSelector`)
)

// changes returns the changes to try on a broker, the most plausible first. Some may have no effect.
func (s settings) changes() (all []Candidate) {
	var defaults settings
	add := func(name string, pairs ...any) {
		c := Candidate{Name: name, Set: map[string]string{}}
		for pair := range slices.Chunk(pairs, 2) {
			if key, to := fmt.Sprint(pair[0]), fmt.Sprint(pair[1]); to != s.value(key) {
				c.Set[key] = to
			}
		}
		all = append(all, c)
	}
	restore := func(name string, keys []string) {
		var pairs []any
		for _, key := range keys {
			pairs = append(pairs, key, defaults.value(key))
		}
		add(name, pairs...)
	}
	flip := func(name, key string) { add(name, key, !s.on(key)) }

	restore("default-limits", slices.DeleteFunc(slices.Clone(limitKeys), func(key string) bool { return s.number(key) > defaults.number(key) }))
	restore("default-sends", sendKeys)
	restore("default-queue-flush", queueKeys)
	restore("default-reads", readKeys)
	restore("default-network", networkKeys)

	// Public advice names these two first. The wait stays well below the client's timeout of 3 s.
	add("more-threads", "sendMessageThreadPoolNums", max(s.number("sendMessageThreadPoolNums"), 16), "useReentrantLockWhenPutMessage", true)
	if wait := s.number("waitTimeMillsInSendQueue"); wait >= defaults.number("waitTimeMillsInSendQueue") {
		add("longer-wait", "waitTimeMillsInSendQueue", max(wait, 1000))
	}
	flush, commit := s.number("flushIntervalCommitLog"), s.number("commitIntervalCommitLog")
	if s.sync() {
		add("async-flush", "flushDiskType", "ASYNC_FLUSH")
	} else {
		restore("default-flush", flushKeys)
		flip("pool", "transientStorePoolEnable")
		add("flush-sooner", "flushIntervalCommitLog", min(flush, max(flush/5, 10)))
	}
	if s.pooled() {
		add("no-pool", "transientStorePoolEnable", false)
		restore("default-commit", commitKeys)
		add("commit-sooner", "commitIntervalCommitLog", min(commit, max(commit/4, 10)))
	} else {
		flip("write-path", "writeWithoutMmap")
	}
	add("one-thread", "sendMessageThreadPoolNums", 1)
	flip("read-ahead", "dataReadAheadEnable")
	if !s.on("writeWithoutMmap") { // which turns warm-up off
		flip("warm-up", "warmMapedFileEnable")
	}
	flip("lock", "useReentrantLockWhenPutMessage")
	if !s.sync() {
		add("flush-later", "flushIntervalCommitLog", min(4*flush, max(flush, 10_000)))
	}
	return all
}

// loss says how the settings after a change are less durable than s, or returns "" if they are not.
func (s settings) loss(after settings) string {
	rises := func(key string) bool { return after.number(key) > s.number(key) }
	switchesTo := func(key string, on bool) bool { return after.on(key) == on && s.on(key) != on }
	switch {
	case s.sync() && !after.sync():
		return syncLoss
	case after.pooled() && (!s.pooled() || slices.ContainsFunc(commitKeys, rises)):
		return poolLoss
	case slices.ContainsFunc(flushKeys, rises), switchesTo("flushCommitLogTimed", true), switchesTo("wakeFlushWhenPutMessage", false):
		return flushLoss
	}
	return ""
}

// jvmBytes is the memory of the JVM without a transient pool.
const jvmBytes = 5 << 29

// brokerCandidates returns the changes to try on a broker with the given file, starting with the
// repairs. The parameter "memory" is the available memory of this machine in bytes, or 0 if unknown.
func brokerCandidates(f *brokerconf.File, w workload.Spec, memory int64) ([]Candidate, error) {
	var repairs, others []Candidate
	before := settings(f.Broker(brokerconf.V5))
	for _, c := range before.changes() {
		// One setting can enable or disable another, so the costs follow from the changed file.
		changed, err := brokerconf.Parse(f.With(c.Set))
		if err != nil {
			return nil, fmt.Errorf("set %s: %w", c, err)
		}
		after := settings(changed.Broker(brokerconf.V5))
		repeats := func(other Candidate) bool { return maps.Equal(other.Set, c.Set) }
		if maps.Equal(before, after) || slices.ContainsFunc(slices.Concat(repairs, others), repeats) {
			continue
		}
		c.Loss, c.Repair, c.Waits = before.loss(after), true, true
		for key, to := range c.Set {
			c.Repair = c.Repair && to == settings(nil).value(key)
			c.Waits = c.Waits && slices.Contains(limitKeys, key)
		}
		// The runs have the workload's log files instead of the broker's.
		file, buffers := host.Size(before.number("mappedFileSizeCommitLog")), after.number("transientStorePoolSize")
		if after.pooled() && !before.pooled() {
			c.Price = fmt.Sprintf("on your broker, the pool locks %d buffers of %s in memory, which leaves less page cache; in these runs, the pool did not reduce the page cache", buffers, file)
			if need := buffers*int64(w.File) + int64(w.Memory) + jvmBytes; memory > 0 && need > memory {
				c.Skipped = fmt.Sprintf("this change needs %s of memory, but only %s are available", host.Size(need), host.Size(memory))
			}
		} else if c.Set["warmMapedFileEnable"] == "true" {
			c.Price = fmt.Sprintf("on your broker, warm-up locks at least 2 files of %s in memory", file)
		}
		if c.Repair {
			repairs = append(repairs, c)
		} else {
			others = append(others, c)
		}
	}
	return append(repairs, others...), nil
}
