package shape

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"commitlab/bench/workload"
	"commitlab/engine/fsutil/dirtest"
	"commitlab/engine/message"
)

const (
	testFileBytes = 4 << 20
	testStartMs   = 1_600_000_000_000
)

// A testStore writes the messages of a workload in RocketMQ's format, at times that the test sets.
type testStore struct {
	t        *testing.T
	dir      string
	load     workload.Spec
	messages *workload.Messages
	sent     uint64
	ms       float64
	log      []byte
	queues   map[string][]byte // entries by "topic/id"
	offsets  []string          // members of the offset table
}

func newStore(t *testing.T, b workload.Spec, sizes string) *testStore {
	b.BodySizes, _ = workload.ParseSizes(sizes)
	b, err := b.Resolve()
	must(t, err)
	return &testStore{t: t, dir: t.TempDir(), load: b, messages: b.Messages(1),
		ms: testStartMs, log: make([]byte, 0, 48<<20), queues: map[string][]byte{}}
}

func topicName(i int) string { return fmt.Sprint("topic-", i) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (s *testStore) produce(rate, seconds float64) {
	buffer := make([]byte, s.load.BodySizes.Max())
	host := netip.MustParseAddrPort("127.0.0.1:10911")
	for range int(rate*seconds) / s.load.BatchSize {
		for range s.load.BatchSize {
			n := s.sent
			s.sent++
			queue := s.messages.Queue(n)
			perTopic := s.load.QueuesPerTopic
			m := message.Message{Topic: topicName(queue / perTopic), QueueID: int32(queue % perTopic),
				Body:          s.messages.Body(buffer, n, 0),
				BornTimestamp: testStartMs, BornHost: host, StoreHost: host}
			m.Properties, _ = m.Properties.Set(message.PropertyUniqueKey, string(s.messages.AppendKey(nil, n)))
			if tag := s.messages.TagName(s.messages.Tag(n)); tag != nil {
				m.Properties, _ = m.Properties.Set(message.PropertyTags, string(tag))
			}
			if s.messages.Delayed(n) {
				m.Properties, _ = m.Properties.Set(message.PropertyDelay, "1")
				m.Properties, _ = m.Properties.Set(message.PropertyRealTopic, m.Topic)
				waiting := m
				waiting.Topic, waiting.QueueID = message.ScheduleTopic, 0
				s.append(&waiting)
			}
			s.append(&m)
		}
		s.ms += 1000 * float64(s.load.BatchSize) / rate
	}
}

func (s *testStore) append(m *message.Message) {
	plan, err := message.Prepare(m, message.Limits{})
	must(s.t, err)
	if left := testFileBytes - len(s.log)%testFileBytes; left < plan.Size+message.BlankBytes {
		s.log = s.log[:len(s.log)+left]
		message.PutBlank(s.log[len(s.log)-left:], left)
	}
	at, queue := len(s.log), fmt.Sprintf("%s/%d", m.Topic, m.QueueID)
	s.log = s.log[:at+plan.Size]
	plan.Encode(s.log[at:], m, int64(len(s.queues[queue])/entryBytes), int64(at), int64(s.ms))
	entry := binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(nil, uint64(at)), uint32(plan.Size))
	s.queues[queue] = append(append(s.queues[queue], entry...), make([]byte, 8)...)
}

// commit records that a group has read everything so far in its first topics.
func (s *testStore) commit(group string, topics int) {
	for i := range topics {
		topic := topicName(i)
		var members []string
		for id := range s.load.QueuesPerTopic {
			entries := len(s.queues[fmt.Sprintf("%s/%d", topic, id)]) / entryBytes
			members = append(members, fmt.Sprintf("%d:%d", id, entries))
		}
		s.offsets = append(s.offsets, fmt.Sprintf("\"%s@%s\":{%s\n\t\t}", topic, group, strings.Join(members, ",")))
	}
	s.offsets = append(s.offsets, fmt.Sprintf(`"%%RETRY%%%s@%[1]s":{0:0}`, group))
}

// write creates a file of the store, padded with zeros to the given size.
func (s *testStore) write(path string, data []byte, size int) {
	path = filepath.Join(s.dir, path)
	must(s.t, os.MkdirAll(filepath.Dir(path), 0o777))
	must(s.t, os.WriteFile(path, data, 0o666))
	must(s.t, os.Truncate(path, int64(max(size, len(data)))))
}

// save writes the store as a running broker has it, with an empty next log file.
func (s *testStore) save() {
	for base := 0; base < len(s.log)+testFileBytes; base += testFileBytes {
		content := s.log[min(base, len(s.log)):min(base+testFileBytes, len(s.log))]
		s.write(filePath("commitlog", int64(base)), content, testFileBytes)
	}
	for queue, entries := range s.queues {
		s.write(filePath("consumequeue/"+queue, 0), entries, len(entries)+100*entryBytes)
	}
	s.write("config/consumerOffset.json", []byte("{\n\t\"offsetTable\":{"+strings.Join(s.offsets, ",")+"}\n}"), 0)
}

// derive measures a store in virtual time, and loads the result as the flag --workload does.
func derive(t *testing.T, dir string, windows int) (s *shape, b workload.Spec, text string) {
	t.Helper()
	var err error
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		s, err = measure(t.Context(), dir, filepath.Join(dir, "commitlog"), windows)
		if err == nil && time.Since(start).Seconds() < float64(s.sample.coveredBytes)/bytesPerSecond {
			t.Errorf("read %d bytes in %s, which exceeds the rate limit", s.sample.coveredBytes, time.Since(start))
		}
	})
	must(t, err)
	file, err := s.workloadFile()
	must(t, err)
	path := filepath.Join(t.TempDir(), "derived.yaml")
	must(t, os.WriteFile(path, file, 0o666))
	b, err = workload.Load(path)
	if err != nil {
		t.Fatalf("%v\n%s", err, file)
	}
	return s, b, string(file)
}

func near[T int | int64 | float64](t *testing.T, what string, got, want T) {
	t.Helper()
	if !(math.Abs(float64(got-want)) <= 0.1*float64(want)) {
		t.Errorf("%s is %v, want %v within 10 %%", what, got, want)
	}
}

func TestDerive_RecoversAKnownWorkloadFromSamples(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for -short")
	}
	for sizes, want := range map[string]workload.Spec{
		"1KiB": {Topics: 16, QueuesPerTopic: 4, BatchSize: 4, Rate: workload.Rates{{PerSecond: 2000}}},
		"128x6,1KiBx3,8KiBx1": {
			Topics: 20, QueuesPerTopic: 2, Skew: 1, Tags: 8, DelayedShare: 0.2, Rate: workload.Rates{{PerSecond: 1500}},
		},
	} {
		store := newStore(t, want, sizes)
		store.produce(want.Rate[0].PerSecond, 6)
		store.commit("secret-late", 4)
		before := len(store.log)
		store.produce(want.Rate[0].PerSecond, 4)
		store.commit("secret-prompt", want.Topics)
		store.save()
		dirtest.Unchanged(t, store.dir, func() {
			s, got, text := derive(t, store.dir, 64)
			near(t, "rate", got.Rate[0].PerSecond, want.Rate[0].PerSecond)
			near(t, "mean size", got.BodySizes.Mean(), store.load.BodySizes.Mean())
			near(t, "skew", got.Skew, want.Skew)
			near(t, "delayed share", got.DelayedShare, want.DelayedShare)
			if got.Topics != want.Topics || got.QueuesPerTopic != want.QueuesPerTopic ||
				got.BatchSize != store.load.BatchSize || got.Tags != want.Tags ||
				len(got.Groups) != 2 || got.Groups[0].Topics != 4 ||
				got.Groups[1].Topics != want.Topics || !got.Groups[1].Lag.IsZero() {
				t.Fatalf("want %+v and two groups, got:\n%s", want, text)
			}
			near(t, "lag", int64(got.Groups[0].Lag.Bytes), int64(len(store.log)-before))
			if s.sample.coveredBytes > 64*windowBytes {
				t.Errorf("sampled %d bytes, want at most 64 windows", s.sample.coveredBytes)
			}
			for _, private := range []string{"secret", "topic-", "tag-", "127.0", store.dir} {
				if strings.Contains(text, private) {
					t.Errorf("the file contains %q:\n%s", private, text)
				}
			}
		})
	}
}

func TestDerive_IdlePeriodsAndPeaksDoNotChangeTheTypicalRate(t *testing.T) {
	store := newStore(t, workload.Spec{Topics: 8}, "1KiB")
	store.produce(200, 25)
	store.ms += 3600_000
	store.produce(2000, 2)
	store.produce(200, 25)
	store.save()
	s, got, _ := derive(t, store.dir, 4) // only the refinement can find the peak
	near(t, "rate", got.Rate[0].PerSecond, 200)
	near(t, "peak rate", s.byteRates.peak/got.RecordBytes(), 2000)
}

func TestDerive_ClockJumpIsNoPeak(t *testing.T) {
	store := newStore(t, workload.Spec{Topics: 8}, "1KiB")
	store.produce(500, 4)
	store.ms -= 3000
	store.produce(500, 4)
	store.save()
	s, got, _ := derive(t, store.dir, maxWindows)
	near(t, "peak rate", s.byteRates.peak/got.RecordBytes(), 500)
}

func TestDerive_CountsRecordsLargerThanAWindowOnce(t *testing.T) {
	store := newStore(t, workload.Spec{Topics: 8}, "256x9,200KiB")
	store.produce(100, 8)
	store.save()
	s, _, _ := derive(t, store.dir, maxWindows)
	if s.sample.records != 800 || s.log.endOffset != int64(len(store.log)) {
		t.Errorf("found %d records up to offset %d, want each of 800 once, up to %d",
			s.sample.records, s.log.endOffset, len(store.log))
	}
}

func TestDerive_ToleratesTheStateOfARunningBroker(t *testing.T) {
	store := newStore(t, workload.Spec{Topics: 8}, "1KiB")
	store.commit("abandoned", 2)
	store.produce(1000, 10)
	store.commit("prompt", 8)
	saved := time.UnixMilli(int64(store.ms))
	store.produce(1000, 4) // since the offsets were saved
	clear(store.log[len(store.log)-500:])
	store.save()
	offsets := filepath.Join(store.dir, "config/consumerOffset.json")
	must(t, os.Rename(offsets, offsets+".bak"))
	must(t, os.Chtimes(offsets+".bak", saved, saved))
	store.write("config/consumerOffset.json", []byte(`{"offsetTable":{"to`), 0)
	store.write(filePath("commitlog", 5*testFileBytes), nil, 0)
	// The second file is listed, but deleted before it is read.
	second := filepath.Join(store.dir, filePath("commitlog", testFileBytes))
	oldest := filepath.Join(store.dir, filePath("commitlog", 0))
	must(t, errors.Join(os.Remove(oldest), os.Remove(second), os.Symlink("deleted", second)))

	s, got, text := derive(t, store.dir, maxWindows)
	near(t, "rate", got.Rate[0].PerSecond, 1000)
	groupsOK := len(s.groups) == 2 && s.groups[0].lagBytes == 0 && s.groups[1].positionsExpired
	if !groupsOK || s.log.endOffset >= int64(len(store.log)) {
		t.Errorf("want a group that keeps up, an expired one, and no torn record; the log ends at %d:\n%s",
			s.log.endOffset, text)
	}
}

func TestDerive_ToleratesACorruptTopicName(t *testing.T) {
	store := newStore(t, workload.Spec{Topics: 8}, "32")
	store.produce(1000, 1)
	store.log[bytes.Index(store.log, []byte("topic-"))] = 0
	store.save()
	_, got, _ := derive(t, store.dir, maxWindows)
	near(t, "rate", got.Rate[0].PerSecond, 1000)
}

func TestDerive_FewDelayedMessagesDoNotRuleOutRocketMQ5(t *testing.T) {
	store := newStore(t, workload.Spec{Topics: 8, DelayedShare: 0.004}, "32")
	store.produce(3000, 1)
	store.save()
	if s, got, text := derive(t, store.dir, maxWindows); s.sample.delayedMessages == 0 || got.DelayedShare != 0 {
		t.Errorf("want the %d delayed messages to run as ordinary ones:\n%s", s.sample.delayedMessages, text)
	}
}

func TestDerive_MergesSmallGroupsAndDoesNotInventBatches(t *testing.T) {
	store := newStore(t, workload.Spec{Topics: 2, Skew: 4}, "32")
	store.produce(20_000, 0.5)
	for i := range 100 {
		entries := len(store.queues["topic-1/0"]) / entryBytes
		store.offsets = append(store.offsets, fmt.Sprintf(`"topic-1@g%d":{0:%d}`, i, entries))
	}
	store.save()
	_, got, text := derive(t, store.dir, maxWindows)
	if got.BatchSize != 1 || len(got.Groups) < 5 || len(got.Groups) > 9 {
		t.Errorf("want single messages, and about 6 groups for 100 that each read 6 %%:\n%s", text)
	}
}

func TestDerive_KeepsTheReadsOfHundredsOfGroups(t *testing.T) {
	const topics = maxGroups + 50
	store := newStore(t, workload.Spec{Topics: topics}, "32")
	store.produce(10_000, 1)
	store.queues = nil // as with queues in RocksDB
	for i := range topics {
		store.offsets = append(store.offsets, fmt.Sprintf(`"topic-%d@g%[1]d":{0:1}`, i))
	}
	store.save()
	_, got, _ := derive(t, store.dir, maxWindows)
	read := 0
	for _, g := range got.Groups {
		read += g.Topics
	}
	near(t, "the number of topics that the groups read", read, topics)
}

func TestDerive_ReadsStoresOfRocketMQ(t *testing.T) {
	for archive, topics := range map[string]int{
		"rocketmq-4.x/v4.9.4-killed-damaged-middle": 3, "rocketmq-4.x/expired": 3, "rocketmq-broker/default": 1,
		"rocketmq-broker/rocksdb-queues": 1, "rocketmq-broker/log-in-two-directories": 1, "rocketmq-broker/dledger": 0,
	} {
		t.Run(archive, func(t *testing.T) {
			unpacked := dirtest.Unpack(t, "../../../engine/testdata/"+archive+".tar.gz")
			dirs, _ := filepath.Glob(filepath.Join(unpacked, "*", "store"))
			if topics == 0 {
				_, err := Derive(t.Context(), dirs[0], filepath.Join(dirs[0], "commitlog"))
				if !errors.Is(err, ErrNoTraffic) {
					t.Errorf("got %v, want ErrNoTraffic", err)
				}
				return
			}
			_, got, text := derive(t, dirs[0], maxWindows)
			if got.Topics != topics || strings.Contains(text, "TopicTest") {
				t.Errorf("want %d topics without their names:\n%s", topics, text)
			}
		})
	}
}

// The files in testdata were written by the class ConsumerOffsetManager of these versions. They
// include retry topics and a system group.
func TestReadOffsets_ReadsTheFilesOfRocketMQ(t *testing.T) {
	for version, want := range map[string]map[string]map[int32]int64{
		"4.9.7": {"T@late": {0: 20, 1: 0, 2: 0, 3: 0}, "%RETRY%late@late": {0: 0}},
		"5.5.1": {"T1@late": {0: 500, 1: 500, 2: 500, 3: 500}, "%RETRY%late@late": {0: 0}},
	} {
		text, err := os.ReadFile("testdata/consumerOffset-" + version + ".json")
		must(t, err)
		store := &testStore{t: t, dir: t.TempDir()}
		store.write("config/consumerOffset.json", text, 0)
		got := readOffsets(&reader{ctx: t.Context()}, store.dir)
		for key, queues := range want {
			if !maps.Equal(got.Table[key], queues) {
				t.Errorf("%s: %s has the offsets %v, want %v; note: %q", version, key, got.Table[key], queues, got.note)
			}
		}
	}
}

func TestDerive_SaysThatTheOffsetsAreOld(t *testing.T) {
	store := newStore(t, workload.Spec{Topics: 2}, "32")
	store.produce(1000, 1)
	store.commit("migrated", 2)
	store.save()
	for age, noted := range map[time.Duration]bool{5 * time.Second: false, time.Hour: true} {
		saved := time.UnixMilli(int64(store.ms)).Add(-age)
		must(t, os.Chtimes(filepath.Join(store.dir, "config/consumerOffset.json"), saved, saved))
		if s, _, text := derive(t, store.dir, maxWindows); (s.groupsNote != "") != noted {
			t.Errorf("offsets from %s ago: want a note = %t:\n%s", age, noted, text)
		}
	}
}
