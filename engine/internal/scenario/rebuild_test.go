package scenario

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	. "commitlab/engine"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
	"commitlab/engine/mmap/mmaptest"
)

// putAllKinds puts n messages to several topics and queues, with tags, keys, transactions, batches
// and delays. The bodies cycle through the given sizes.
func putAllKinds(t testing.TB, s *Store, n int, sizes ...int) {
	t.Helper()
	for i := range n {
		topic := []string{"t", "主题-é😀", "%RETRY%group"}[i%3]
		size := sizes[i%len(sizes)]
		m := keyedMessage(topic, fmt.Sprintf("U%d", i), fmt.Sprintf("k%d hot", i), text(body(i), size)[:size])
		m.QueueID = int32(i % 2)
		if i%2 == 0 {
			m.Properties = append(m.Properties, "TAGS\x01TagA\x02"...)
		}
		switch i % 11 {
		case 4:
			m.SysFlag = int32(message.TransactionPrepared)
		case 5:
			m.SysFlag = int32(message.TransactionCommit)
		case 6:
			m.SysFlag = int32(message.TransactionRollback)
		case 7:
			m.Properties = append(m.Properties, "DELAY\x0118\x02"...)
		case 8:
			batch := []message.Message{*m, *keyedMessage(m.Topic, "", "batch", "member")}
			batch[1].QueueID = m.QueueID
			if _, err := s.PutBatch(batch); err != nil {
				t.Fatal(err)
			}
			continue
		}
		put(t, s, m)
	}
}

// sameFiles checks that the rebuilt files equal the live files byte for byte.
func sameFiles(t testing.TB, live, rebuilt map[string][]byte) {
	t.Helper()
	if a, b := slices.Sorted(maps.Keys(live)), slices.Sorted(maps.Keys(rebuilt)); !slices.Equal(a, b) {
		t.Fatalf("rebuilt files %q, want %q", b, a)
	}
	for name, want := range live {
		if got := rebuilt[name]; !bytes.Equal(got, want) {
			at := 0
			for at < min(len(got), len(want)) && got[at] == want[at] {
				at++
			}
			t.Errorf("file %s: %d and %d bytes, first difference at %d", name, len(got), len(want), at)
		}
	}
}

// In nats-io/nats-server#4842 a rebuilt index differed from the original for large messages.
// Rebuilt queues and index must be identical to the originals, whichever part was lost, after a
// clean shutdown and after a kill.
func TestRebuild_ProducesIdenticalFiles(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for name, c := range map[string]struct {
		o     Options
		n     int
		sizes []int
	}{
		"1 B":     {Options{}, 200, []int{1}},
		"64 KiB":  {Options{CommitLogFileBytes: 1 << 20}, 60, []int{64 << 10}},
		"1 MiB":   {Options{CommitLogFileBytes: 4 << 20}, 12, []int{1 << 20}},
		"maximum": {Options{CommitLogFileBytes: 9 << 20}, 8, []int{message.DefaultMaxBodyBytes}},
		"mixed":   {Options{CommitLogFileBytes: 2 << 20}, 20, []int{1, 64 << 10, 0, 1 << 20, 300}},
		"a file for each entry": {
			Options{ConsumeQueueFileBytes: consumequeue.EntryBytes, IndexSlots: 1, IndexItems: 2}, 30, []int{100},
		},
	} {
		t.Run(name, func(t *testing.T) {
			o := c.o
			if o.IndexItems == 0 {
				o.IndexSlots, o.IndexItems = 10, 20
			}
			if o.ConsumeQueueFileBytes == 0 {
				o.ConsumeQueueFileBytes = 7 * consumequeue.EntryBytes
			}
			o = small(o)
			s := openStore(t, scratch(t), o)
			putAllKinds(t, s, c.n, c.sizes...)
			dispatched(t, s)
			killed := kill(t, s)
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			clean := dirOf(s)
			live := derivedFiles(t, storedir.Layout(clean))
			if len(live) < 8 {
				t.Fatalf("only %d files", len(live))
			}
			losses := [][]string{{"consumequeue", "index"}, {"consumequeue"}, {"index"}, {"consumequeue/t/1"}, {}}
			if o.CommitLogFileBytes >= 1<<20 && !*long { // the smaller stores cover the other losses
				losses = losses[:1]
			}
			for i, lost := range losses {
				for j, dir := range []string{clean, killed} {
					o = withRecoveryWorkers(o, 1+(i+j)%2)
					for _, path := range lost {
						if err := os.RemoveAll(filepath.Join(dir, path)); err != nil {
							t.Fatal(err)
						}
					}
					again := openStore(t, dir, o)
					checkDerived(t, again)
					if err := again.Close(); err != nil {
						t.Fatal(err)
					}
					auditClosed(t, again)
					sameFiles(t, live, derivedFiles(t, storedir.Layout(dir)))
					if t.Failed() {
						t.Fatalf("lost %v of the %s store",
							lost, map[bool]string{true: "clean", false: "killed"}[dir == clean])
					}
				}
			}
		})
	}
}

// A queue that cannot be rebuilt must not prevent Open (apache/rocketmq#8041). The failure is
// reported, and new messages get unused offsets. The rebuild resumes once the cause is removed.
func TestRebuild_ResumesAfterAFailedWrite(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	disk := mmaptest.NewFaults(segment.OSDisk{}, mmap.OS)
	o := small(withSystem(Options{RecoverFrom: RecoverFirst, IndexSlots: 100, IndexItems: 5000}, disk))
	var messages []*message.Message
	for i := range 2000 {
		messages = append(messages, newMessage(fmt.Sprint("topic", i/700), 0, body(i)))
	}
	dir, _ := written(t, o, true, messages...)
	queues := storedir.Layout(dir).ConsumeQueueDir()
	for round, failing := range []string{"topic1", ""} {
		for workers := range 2 {
			o = withRecoveryWorkers(o, 1+workers)
			obstacle := filepath.Join(queues, failing)
			remove(t, queues)
			if failing == "" {
				disk.SetRule(func(op mmaptest.Op, path string) error {
					if op == mmaptest.OpAllocate && !strings.Contains(path, "commitlog") { // the log has its blocks
						return syscall.ENOSPC
					}
					return nil
				})
			} else if err := errors.Join(os.Mkdir(queues, 0o755), os.WriteFile(obstacle, nil, 0o644)); err != nil {
				t.Fatal(err)
			}
			s := openStore(t, dir, o)
			if why := s.Snapshot().Failures["dispatch"]; failing != "" && !strings.Contains(why, obstacle) {
				t.Errorf("%d workers: %s fails because of %q, want %s", 1+workers, failing, why, obstacle)
			}
			if failing != "" {
				remove(t, obstacle)
				eventually(t, "dispatch resumes", func() bool { return s.Snapshot().Failures == nil })
			}
			if p := put(t, s, newMessage("topic1", 0, "new")); p.QueueOffset != int64(700+2*round+workers) {
				t.Errorf("%d workers, %s: the next message of topic1 is number %d", 1+workers, failing, p.QueueOffset)
			}
			disk.SetRule(nil)
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			s = openStore(t, dir, o)
			checkDerived(t, s)
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// The keys of the first log record span two index files. Without the first file, the index looks
// complete, because the second file also starts at that record.
func TestRebuild_RestoresALostFirstIndexFile(t *testing.T) {
	t.Parallel()
	for _, path := range []SyncPath{SyncMsync, SyncPwrite} {
		t.Run(string(path), func(t *testing.T) {
			o := small(Options{IndexSlots: 10, IndexItems: 5}) // 4 keys per index file
			o.SyncPath = path
			s := openStore(t, scratch(t), o)
			put(t, s, keyedMessage("t", "1", "2 3 4 5 6", "body"))
			dispatched(t, s)
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			files := names(t, layoutOf(s).IndexDir())
			if len(files) != 2 {
				t.Fatalf("index files %v, want 2", files)
			}
			remove(t, filepath.Join(layoutOf(s).IndexDir(), files[0]))
			checkDerived(t, openStore(t, dirOf(s), o))
		})
	}
}

// The keys of the last keyed record span two index files, and the second has no other keys. If that
// file is lost after a clean shutdown, the index looks complete.
func TestRebuild_RestoresALostLastIndexFile(t *testing.T) {
	t.Parallel()
	for name, lose := range map[string]func(path string) error{
		"removed":     os.Remove,
		"cut":         func(path string) error { return os.Truncate(path, 50) },
		"overwritten": func(path string) error { return os.WriteFile(path, make([]byte, 40+10*4+5*20), 0o644) },
	} {
		t.Run(name, func(t *testing.T) {
			o := small(Options{IndexSlots: 10, IndexItems: 5}) // 4 keys per index file
			s := openStore(t, scratch(t), o)
			for _, key := range []string{"a", "b"} {
				put(t, s, keyedMessage("t", key+"1", key+"2 "+key+"3", "body"))
			}
			put(t, s, newMessage("t", 0, "without keys"))
			dispatched(t, s)
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			files := names(t, layoutOf(s).IndexDir())
			if len(files) != 2 {
				t.Fatalf("index files %v, want 2", files)
			}
			if err := lose(filepath.Join(layoutOf(s).IndexDir(), files[1])); err != nil {
				t.Fatal(err)
			}
			checkDerived(t, openStore(t, dirOf(s), o))
		})
	}
}

// A power cut leaves the index on disk but loses the last log record. The index item just before
// the truncation point spans two sectors. It must stay, because it belongs to the previous record,
// which is not dispatched again.
func TestOpen_KeepsTheKeysBeforeALostRecord(t *testing.T) {
	t.Parallel()
	o := small(Options{IndexSlots: 10, IndexItems: 100})
	s := openStore(t, scratch(t), o)
	put(t, s, keyedMessage("t", "1", strings.Repeat("key ", 20), "body")) // the last item begins at byte 500
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	s = openStore(t, dirOf(s), o)
	checkpoint, err := os.ReadFile(layoutOf(s).CheckpointPath())
	if err != nil {
		t.Fatal(err)
	}
	last := put(t, s, keyedMessage("t", "2", "", "body"))
	dispatched(t, s)
	dir := kill(t, s)
	patch(t, dir, o.CommitLogFileBytes, last.PhysicalOffset, func(b []byte) { clear(b[:last.Size]) })
	if err := os.WriteFile(storedir.Layout(dir).CheckpointPath(), checkpoint, 0o644); err != nil {
		t.Fatal(err)
	}
	checkDerived(t, openStore(t, dir, o))
}

// An index file is lost whose records follow a corrupt range of the log. The search for its keys
// must pass the corruption. It must also ignore the keys in skipped records, or every Open would
// rebuild the index.
func TestRebuild_RestoresAnIndexFileAfterASkippedRange(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	o := small(Options{IndexSlots: 10, IndexItems: 5}) // 4 keys per index file
	o.OnCorruption = CorruptionSkip
	for name, change := range map[string]func(b []byte){
		"no record":  func(b []byte) { clear(b[:16]) },
		"wrong body": func(b []byte) { b[200] ^= 0x40 },
	} {
		t.Run(name, func(t *testing.T) {
			dir, all, _ := corruptStore(t, o, false)
			patch(t, dir, o.CommitLogFileBytes, all[8].offset, change)
			w := &warnings{}
			o.Logger = w.logger()
			remove(t, storedir.Layout(dir).IndexDir())
			for range 3 { // the first Open skips the corruption
				s := openUnaudited(t, dir, o, "its log is corrupt")
				checkDerived(t, s)
				if err := s.Close(); err != nil {
					t.Fatal(err)
				}
			}
			if n := w.count("index file is missing"); n != 0 {
				t.Errorf("%d starts reported a missing index file, but none is missing:\n%s", n, w)
			}
			files := names(t, storedir.Layout(dir).IndexDir())
			remove(t, filepath.Join(storedir.Layout(dir).IndexDir(), files[2]))
			checkDerived(t, openUnaudited(t, dir, o, "its log is corrupt"))
		})
	}
}

// A power cut loses the last log records but not their queue entries and keys, or loses an index
// sector with keys of the previous record. The store is then opened with the index disabled
// and shut down cleanly. Open must still truncate it. Otherwise new records reuse the offsets,
// and the store can no longer be opened with an index.
func TestPowerCut_TruncatesADisabledIndex(t *testing.T) {
	t.Parallel()
	o := small(Options{IndexSlots: 10, IndexItems: 100})
	s := openStore(t, scratch(t), o)
	for i := range 15 {
		put(t, s, keyedMessage("t", fmt.Sprint(i), "a b c d", "body")) // the last one has items 71 to 75
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	s = openStore(t, dirOf(s), o)
	checkpoint, err := os.ReadFile(layoutOf(s).CheckpointPath())
	if err != nil {
		t.Fatal(err)
	}
	lost := put(t, s, keyedMessage("t", "lost", "e f", "body"))
	put(t, s, keyedMessage("t", "lost too", "e f", "body"))
	dispatched(t, s)
	for _, torn := range []bool{false, true} {
		t.Run(fmt.Sprintf("torn=%v", torn), func(t *testing.T) {
			dir := kill(t, s)
			patch(t, dir, o.CommitLogFileBytes, lost.PhysicalOffset, func(b []byte) { clear(b) })
			path := filepath.Join(storedir.Layout(dir).IndexDir(), names(t, layoutOf(s).IndexDir())[0])
			b, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			if torn {
				clear(b[3*512:]) // item 72 begins at byte 1520
			}
			checkpointPath := storedir.Layout(dir).CheckpointPath()
			noErrors(t, os.WriteFile(path, b, 0o644), os.WriteFile(checkpointPath, checkpoint, 0o644))
			unused := o
			unused.DisableIndex = true
			again := openUnaudited(t, dir, unused, "it is audited with the index")
			for i := range 3 {
				put(t, again, keyedMessage("other", fmt.Sprint(i), "e f", "a longer body"))
			}
			if err := again.Close(); err != nil {
				t.Fatal(err)
			}
			checkDerived(t, openStore(t, dir, o))
		})
	}
}

// When the index is lost, the rebuilt files have the same end times as the old
// ones. If the checkpoint kept the old time, Open would wrongly trust them after a power cut.
func TestCheckpoint_ResetsTheTimeOfALostIndex(t *testing.T) {
	t.Parallel()
	s := openStore(t, scratch(t), small(Options{IndexSlots: 10, IndexItems: 5}))
	for i := range 10 {
		put(t, s, keyedMessage("t", fmt.Sprint(i), "a b", "body"))
	}
	dispatched(t, s)
	eventually(t, "a durable index file", func() bool { return partsOf(s).Index.DurableMs() > 0 })
	saveCheckpoint(t, s)
	stopService(s, "checkpoint")
	stopService(s, "dispatch")
	noErrors(t, partsOf(s).Index.Clear())
	if c := partsOf(s).Checkpointer.Current(); c.IndexMs != 0 {
		t.Errorf("the checkpoint has the time %d of an empty index", c.IndexMs)
	}
}

func TestRebuild_RunsWhenTheIndexIsEnabledLater(t *testing.T) {
	t.Parallel()
	dir, o := scratch(t), small(Options{IndexSlots: 10, IndexItems: 20})
	for _, disabled := range []bool{false, true} {
		o.DisableIndex = disabled
		s := openStore(t, dir, o)
		putAllKinds(t, s, 30, 50)
		noErrors(t, s.Close())
	}
	o.DisableIndex = false
	checkDerived(t, openStore(t, dir, o))
}

// Version 0.3 could run without dispatch. It then advanced only the log and its part of the
// checkpoint.
func TestOpen_DispatchesALogThatGrewWithoutItsQueues(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for _, dispatchedEarlier := range []int{0, 30} {
		dir, o := storedir.Layout(scratch(t)), small(Options{IndexSlots: 10, IndexItems: 20})
		s := openStore(t, string(dir), o)
		putAllKinds(t, s, dispatchedEarlier, 50)
		noErrors(t, s.Close())
		grown := openStore(t, kill(t, s), o)
		putAllKinds(t, grown, 30, 50)
		noErrors(t, grown.Close())

		noErrors(t, os.RemoveAll(dir.CommitLogDir()))
		noErrors(t, os.CopyFS(dir.CommitLogDir(), os.DirFS(layoutOf(grown).CommitLogDir())))
		file, c, err := dir.OpenCheckpoint()
		noErrors(t, err)
		c.CommitLogMs, c.Positions.LogDurable = logOf(grown).DurableMs(), logOf(grown).Flushed()
		noErrors(t, file.Save(c), file.Close())
		checkDerived(t, openStore(t, string(dir), o))
	}
}

// In apache/rocketmq#3868 the newest index file was discarded after a kill, but only the last part
// of the log was indexed again.
func TestKill_LeavesEveryKeyIndexedOnce(t *testing.T) {
	t.Parallel()
	s := openStore(t, scratch(t), small(Options{IndexSlots: 100, IndexItems: 400, CommitLogFileBytes: 16 << 10}))
	for i := range 300 {
		put(t, s, keyedMessage("t", "", fmt.Sprint("key", i), text(body(i), 120)))
		if i == 150 {
			saveCheckpoint(t, s)
		}
	}
	if files := logOf(s).Appended() / s.Options().CommitLogFileBytes; files < 3 {
		t.Fatalf("log has %d full files", files)
	}
	dispatched(t, s)
	again := openStore(t, kill(t, s), s.Options())
	for i := range 300 {
		if got := queryAll(t, again, "t", fmt.Sprint("key", i)); len(got) != 1 {
			t.Errorf("key %d: found %d messages", i, len(got))
		}
	}
	checkDerived(t, again)
}

// In apache/rocketmq#10108 an empty last queue file led to a negative position.
func TestOpen_AcceptsAnEmptyLastQueueFile(t *testing.T) {
	t.Parallel()
	s := openStore(t, scratch(t), small(Options{ConsumeQueueFileBytes: 10 * consumequeue.EntryBytes}))
	var tail PutResult
	for i := range 12 {
		if p := put(t, s, newMessage("t", 0, body(i))); i == 10 {
			tail = p
		}
	}
	dispatched(t, s)
	dir := kill(t, s)
	patch(t, dir, s.Options().CommitLogFileBytes, tail.PhysicalOffset, func(b []byte) { clear(b) })
	forgetDurable(t, dir)
	queueFiles := names(t, partsOf(s).Queues.Get("t", 0).Dir())
	second := filepath.Join(storedir.Layout(dir).ConsumeQueueDir(), "t", "0", queueFiles[1])
	if err := os.WriteFile(second, make([]byte, s.Options().ConsumeQueueFileBytes), 0o644); err != nil {
		t.Fatal(err)
	}
	again := openStore(t, dir, s.Options())
	if first, next := again.QueueBounds("t", 0); first != 0 || next != 10 {
		t.Errorf("queue is [%d, %d), want [0, 10)", first, next)
	}
	checkDerived(t, again)
	if p := put(t, again, newMessage("t", 0, "next")); p.QueueOffset != 10 || p.PhysicalOffset != tail.PhysicalOffset {
		t.Errorf("next message at %+v, want queue offset 10 at %d", p, tail.PhysicalOffset)
	}
	dispatched(t, again)
	checkDerived(t, again)
}

// In apache/rocketmq#1434 recovery dispatched only from the newest log file, so undispatched
// messages in the previous file reached no queue. In this test the checkpoint has the log durable
// up to file 3 and the queue up to the middle of file 2. The index is disabled, so that it cannot
// cause an earlier start.
func TestOpen_DispatchesMessagesOfEarlierFiles(t *testing.T) {
	t.Parallel()
	const size = 16 << 10
	s := openStore(t, scratch(t), small(Options{
		DisableIndex:              true,
		CommitLogFileBytes:        size,
		FlushIntervalConsumeQueue: never,
	}))
	var at int64
	fillUpTo := func(end int64) {
		for at < end {
			at = put(t, s, newMessage("t", 0, text("x", 700))).PhysicalOffset
		}
		dispatched(t, s)
	}
	fillUpTo(2*size + size/2)
	q := partsOf(s).Queues.Get("t", 0)
	durable, keep := partsOf(s).Dispatcher.CompleteBelow(), q.Max()
	if err := partsOf(s).QueueFlusher.SyncAll(); err != nil {
		t.Fatal(err)
	}
	fillUpTo(3 * size)
	end, all := logOf(s).Appended(), q.Max()
	eventually(t, "a checkpoint with these positions", func() bool {
		p := readCheckpoint(t, dirOf(s)).Positions
		return p.LogDurable == end && p.QueuesDurable == durable && p.DelaysSaved >= durable
	})
	dir := kill(t, s)
	path := filepath.Join(storedir.Layout(dir).ConsumeQueueDir(), "t", "0", names(t, q.Dir())[0])
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	clear(b[keep*consumequeue.EntryBytes:])
	if err := os.WriteFile(path, b, 0o644); err != nil {
		t.Fatal(err)
	}
	again := openStore(t, dir, s.Options())
	if r := again.Snapshot().Recovery; r.StartOffset != 2*size {
		t.Errorf("recovery began at %d (%s), want file 2", r.StartOffset, r.Reason)
	}
	if _, next := again.QueueBounds("t", 0); next != all {
		t.Errorf("%d messages in the queue, want %d", next, all)
	}
	checkDerived(t, again)
}

// In apache/rocketmq#495 queue entries pointed to the wrong records after two crashes.
func TestOpen_KeepsQueuesConsistentAfterTwoTruncations(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	o := small(Options{
		CommitLogFileBytes:    8 << 10,
		ConsumeQueueFileBytes: 7 * consumequeue.EntryBytes,
		IndexSlots:            10,
		IndexItems:            30,
	})
	dir := scratch(t)
	for round := range 2 {
		s := openStore(t, dir, o)
		var records []PutResult
		for i := range 200 {
			m := keyedMessage("t", "", fmt.Sprint("k", round, i), text(body(i), 60))
			m.QueueID = int32(i % 4)
			records = append(records, put(t, s, m))
		}
		dispatched(t, s)
		dir = kill(t, s)
		cut := records[len(records)-20].PhysicalOffset
		size := o.CommitLogFileBytes
		for offset := cut; offset < logOf(s).Appended(); offset = (offset/size + 1) * size {
			patch(t, dir, o.CommitLogFileBytes, offset, func(b []byte) { clear(b) })
		}
		forgetDurable(t, dir)
		s = openStore(t, dir, o)
		if end := logOf(s).Appended(); end != cut {
			t.Fatalf("log ends at %d, but was truncated at %d", end, cut)
		}
		checkDerived(t, s)
		for i := range 50 {
			m := keyedMessage("t", "", fmt.Sprint("n", round, i), text(body(i), 60))
			m.QueueID = int32(i % 4)
			put(t, s, m)
		}
		dispatched(t, s)
		checkDerived(t, s)
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// In apache/rocketmq#678 the checkpoint held the time of unsynced queue entries, so recovery after
// a power cut did not restore the entries that were lost.
func TestOpen_RebuildsQueuesThatWereNeverSynced(t *testing.T) {
	t.Parallel()
	m := newSeam(t)
	s := openUnaudited(t, scratch(t), m.options(Options{
		ConsumeQueueFileBytes: 300 * consumequeue.EntryBytes,
	}), "its queues are never synced")
	m.SetRule(func(op mmaptest.Op, path string) error {
		if isSync(op) && strings.Contains(path, "consumequeue") {
			return errors.New("blocked")
		}
		return nil
	})
	for i := range 1000 {
		put(t, s, newMessage("t", 0, body(i)))
	}
	dispatched(t, s)
	saveCheckpoint(t, s)
	if c := readCheckpoint(t, dirOf(s)); c.ConsumeQueueMs > 0 {
		t.Errorf("the checkpoint claims that queues are durable up to %d", c.ConsumeQueueMs)
	}
	clone := filepath.Join(scratch(t), "clone")
	if err := m.CrashClone(dirOf(s), clone, nil); err != nil {
		t.Fatal(err)
	}
	o := s.Options()
	o = withSystem(o, nil)
	again := openStore(t, clone, o)
	if first, next := again.QueueBounds("t", 0); first != 0 || next != 1000 {
		t.Errorf("queue is [%d, %d), want [0, 1000)", first, next)
	}
	checkDerived(t, again)
}

// After a power cut at any moment, the recovered queues and index agree with the log. Each power
// cut keeps a random subset of the unsynced sectors and file names.
func TestPowerCut_LeavesQueuesAndIndexConsistent(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for seed := range uint64(30) {
		rng := rand.New(rand.NewPCG(seed, 3))
		m := newSeam(t)
		m.LoseNames = true
		s := openUnaudited(t, scratch(t), m.options(Options{
			DelayLevels:               "1h",
			CommitLogFileBytes:        8 << 10,
			FlushInterval:             never,
			ConsumeQueueFileBytes:     9 * consumequeue.EntryBytes,
			FlushIntervalConsumeQueue: time.Duration(1+rng.IntN(30)) * time.Millisecond,
			IndexSlots:                5,
			IndexItems:                40,
			Populate:                  PopulateNone,
		}), "its disk fails before it closes")
		last := rng.IntN(4)
		for round := range last + 1 {
			putAllKinds(t, s, 1+rng.IntN(60), 20, 300)
			if round == rng.IntN(last+1) || round == last { // nothing is dispatched after this round
				stopService(s, "dispatch")
			}
		}
		clone := filepath.Join(scratch(t), "clone")
		if err := m.CrashClone(dirOf(s), clone, rng); err != nil {
			t.Fatal(err)
		}
		o := s.Options()
		o = withSystem(o, nil)
		o.FlushInterval = 20 * time.Millisecond
		again := openStore(t, clone, o)
		checkDerived(t, again)
		putAllKinds(t, again, 20, 100)
		dispatched(t, again)
		checkDerived(t, again)
		again.Close()
		s.Close()
		if t.Failed() {
			t.Fatalf("seed %d", seed)
		}
	}
}

// If a queue or the index cannot be written, dispatch is delayed and nothing is lost. Close reports
// the lag, and the next Open dispatches the remaining records.
func TestDispatch_ResumesAfterADiskError(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for _, part := range []string{"consumequeue", "index"} {
		t.Run(part, func(t *testing.T) {
			m := newSeam(t)
			s := openStore(t, scratch(t), m.options(Options{
				ConsumeQueueFileBytes: 5 * consumequeue.EntryBytes,
				IndexSlots:            5,
				IndexItems:            6,
			}))
			putAllKinds(t, s, 20, 50)
			dispatched(t, s)
			var refused atomic.Int64
			refuse := func(op mmaptest.Op, path string) error {
				if op == mmaptest.OpAllocate && strings.Contains(path, part) {
					refused.Add(1)
					return syscall.ENOSPC
				}
				return nil
			}
			m.SetRule(refuse)
			putAllKinds(t, s, 40, 50)
			eventually(t, "refusal", func() bool { return refused.Load() > 0 })
			if at, end := s.Dispatched(), logOf(s).Appended(); at >= end {
				t.Fatalf("dispatched up to %d of %d though there was no room", at, end)
			}
			m.SetRule(nil)
			eventually(t, "dispatch of the remaining records", func() bool { return s.Dispatched() == logOf(s).Appended() })
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			s = openStore(t, dirOf(s), s.Options())
			o := s.Options()
			m.SetRule(refuse)
			putAllKinds(t, s, 40, 50)
			if err := s.Close(); !errors.Is(err, ErrDispatchBehind) {
				t.Fatalf("close: got %v, want ErrDispatchBehind", err)
			}
			if left, err := layoutOf(s).AbortMarker().Present(); err != nil || !left {
				t.Errorf("abort marker: %v, %v; want it to be kept", left, err)
			}
			o = withSystem(o, nil)
			s = openStore(t, dirOf(s), o)
			checkDerived(t, s)
		})
	}
}

// Queues that Open cannot rebuild on a full disk are completed once there is space, and the next
// message gets the queue offset that follows from the log.
func TestPartialQueue_IsCompletedAfterAFullDisk(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for _, rule := range []RecoveryStart{RecoverDurable, RecoverFirst} {
		for _, killed := range []bool{false, true} {
			disk := mmaptest.NewFaults(segment.OSDisk{}, mmap.OS)
			o := small(withSystem(Options{CommitLogFileBytes: fileBytes, RecoverFrom: rule}, disk))
			dir, all, _ := corruptStore(t, o, killed)
			remove(t, storedir.Layout(dir).ConsumeQueueDir())
			disk.Fail(syscall.ENOSPC, 1<<30, mmaptest.OpAllocate)
			s := openUnaudited(t, dir, o, "its queues are missing messages")
			if got := read(t, s, all[0].offset); got != all[0] || partsOf(s).Queues.MaxPhysical() > 0 {
				t.Errorf("on a full disk: got %+v, and queues up to %d", got, partsOf(s).Queues.MaxPhysical())
			}
			disk.SetRule(nil)
			p := put(t, s, newMessage("t", 0, "next"))
			dispatched(t, s)
			r, err := tryGet(s, "t", 0, p.QueueOffset, 1, nil)
			if p.QueueOffset != 20 || err != nil || r.Status != Found {
				t.Errorf("%s, killed %v: the next message is number %d and read with %v, %v; want 20",
					rule, killed, p.QueueOffset, r.Status, err)
			} else {
				r.Release()
			}
			if err := s.Close(); err != nil {
				t.Error(err)
			}
		}
	}
}
