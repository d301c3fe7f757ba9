package scenario

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	. "commitlab/engine"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/logging"
	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap"
	"commitlab/engine/mmap/mmaptest"
)

// oneMapped returns options with which all queues but the first are buffered, and are written only
// when the test or the cleaner asks for it.
func oneMapped(o Options) Options {
	o.MaxMappedQueues, o.FlushIntervalConsumeQueue = 1, never
	return small(o)
}

// wantBodies checks that a queue holds the messages body(0) to body(n-1).
func wantBodies(t *testing.T, s *Store, topic string, id int32, n int) {
	t.Helper()
	if first, next := s.QueueBounds(topic, id); first != 0 || next != int64(n) {
		t.Fatalf("queue %s/%d is [%d, %d), want [0, %d)", topic, id, first, next, n)
	}
	var r GetResult
	defer r.Release()
	for i := range n {
		err := s.Get(&r, topic, id, int64(i), 1, nil)
		if err != nil || len(r.Messages) != 1 || string(r.Messages[0].Body) != body(i) {
			t.Fatalf("queue %s/%d, offset %d: status %s, error %v", topic, id, i, r.Status, err)
		}
	}
}

func TestBufferedQueues_SurviveKillAndClose(t *testing.T) {
	t.Parallel()
	o := oneMapped(Options{})
	s := openStore(t, scratch(t), o)
	const queues, each = 5, 6
	for i := range each {
		for id := range int32(queues) {
			put(t, s, newMessage(fmt.Sprint("t", id%2), id, body(i)))
		}
		dispatched(t, s)
		if i == each/2 {
			if err := partsOf(s).QueueFlusher.SyncAll(); err != nil {
				t.Fatal(err)
			}
		}
	}
	killed := openStore(t, kill(t, s), o)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	closed := openStore(t, dirOf(s), o)
	for _, s := range []*Store{killed, closed} {
		for id := range int32(queues) {
			wantBodies(t, s, fmt.Sprint("t", id%2), id, each)
		}
	}
}

// The log cannot restore an entry whose record has expired, so its offset must be on disk by then.
func TestBufferedQueues_KeepTheirOffsetsIfKilledAfterADeletion(t *testing.T) {
	t.Parallel()
	o := oneMapped(Options{
		CommitLogFileBytes: 4 << 10,
		MaxLogBytes:        8 << 10,
		CleanInterval:      time.Millisecond,
		DeleteFileInterval: time.Millisecond,
	})
	s := openStore(t, scratch(t), o)
	put(t, s, newMessage("busy", 0, body(0)))
	put(t, s, newMessage("quiet", 0, body(0)))
	for i := range 12 {
		put(t, s, newMessage("busy", 0, text(body(i), 1000)))
	}
	dispatched(t, s)
	eventually(t, "the deletion of the first log file", func() bool { return logOf(s).MinOffset() > 0 })
	killed := openStore(t, kill(t, s), o)
	if got := put(t, killed, newMessage("quiet", 0, body(1))).QueueOffset; got != 1 {
		t.Errorf("the second message of the queue got offset %d", got)
	}
}

// withUnsyncedQueues returns a store with several log files, whose queues only the test or the
// cleaner syncs. The queue "quiet" has two messages in the first file, of which the given number
// are synced.
func withUnsyncedQueues(t *testing.T, o Options, synced int) *Store {
	o.CleanInterval, o.DeleteFileInterval = never, time.Millisecond
	s := openUnaudited(t, scratch(t), o, "syncs fail")
	for _, name := range []string{"clean", "queue-flush"} {
		stopService(s, name)
	}
	put(t, s, newMessage("busy", 0, body(0)))
	for i := range 2 {
		put(t, s, newMessage("quiet", 0, body(i)))
		dispatched(t, s)
		if i < synced {
			noErrors(t, partsOf(s).QueueFlusher.SyncAll())
		}
	}
	for logOf(s).LastFileEnd() < 4*o.CommitLogFileBytes {
		put(t, s, newMessage("busy", 0, text("filler", 1000)))
	}
	dispatched(t, s)
	noErrors(t, logOf(s).Flush())
	expire(t)
	return s
}

func TestBufferedQueues_KeepTheirOffsetsIfOpenNeedsRoom(t *testing.T) {
	skipIfShort(t)
	for synced := range 2 {
		s := withUnsyncedQueues(t, oneMapped(Options{}), synced)
		for percent, deletes := range map[int]bool{80: false, 88: true} {
			o := thresholds(s.Options(), &fakeDisk{percent: percent})
			o.FileReserved, o.DeleteFileInterval = time.Millisecond, never
			killed := openStore(t, kill(t, s), o)
			if deleted := logOf(killed).MinOffset() > 0; deleted != deletes {
				t.Errorf("%d%% full: Open deleted files: %v", percent, deleted)
			}
			for _, s := range []*Store{openStore(t, kill(t, killed), s.Options()), killed} {
				if got := put(t, s, newMessage("quiet", 0, body(2))).QueueOffset; got != 2 {
					t.Errorf("%d%% full, %d synced: the third message of the queue got offset %d", percent, synced, got)
				}
				dispatched(t, s)
			}
		}
	}
}

// Open cannot dispatch the unconfirmed records of a replicated store. Their queue must not be
// mistaken for one whose records Open has deleted.
func TestOpen_KeepsUndispatchedQueuesIfItNeedsRoom(t *testing.T) {
	s := withUnsyncedQueues(t, oneMapped(Options{}), 0)
	put(t, s, newMessage("quiet", 0, body(2))) // so that Open does not need the first file
	confirmed := logOf(s).Committed()
	put(t, s, newMessage("late", 0, body(0)))
	o := thresholds(s.Options(), &fakeDisk{percent: 88})
	o.FileReserved, o.DeleteFileInterval, o.Replicated = time.Millisecond, never, true
	dir := kill(t, s)
	killed := openStore(t, dir, o)
	if logOf(killed).MinOffset() == 0 || partsOf(killed).Dispatcher.CompleteBelow() > confirmed {
		t.Fatalf("the log starts at %d and is dispatched up to %d",
			logOf(killed).MinOffset(), partsOf(killed).Dispatcher.CompleteBelow())
	}
	if q := partsOf(killed).Queues.Get("late", 0); q != nil && q.Min() > 0 {
		t.Errorf("the queue starts at offset %d, after its only message", q.Min())
	}
	noErrors(t, killed.Close())
	openStore(t, dir, s.Options()) // the audit needs a store that is not replicated
}

// failQueueWrites returns a fault rule that fails the writes of buffered queues.
func failQueueWrites(err error) mmaptest.Rule {
	return func(op mmaptest.Op, path string) error {
		if op == mmaptest.OpWrite && strings.Contains(path, "consumequeue") {
			return err
		}
		return nil
	}
}

// However full the disk is, a queue whose end can be neither saved nor synced needs its last record,
// and only that one.
func TestRetention_KeepsTheLastRecordOfAQueueThatCannotBeSynced(t *testing.T) {
	skipIfShort(t)
	for _, c := range []struct {
		err     error
		percent int
	}{{syscall.EMFILE, 80}, {syscall.EMFILE, 88}, {syscall.ENOSPC, 80}, {syscall.ENOSPC, 100}} {
		disk := mmaptest.NewFaults(segment.OSDisk{}, mmap.OS)
		usage := &fakeDisk{}
		o := thresholds(oneMapped(Options{FileReserved: time.Millisecond}), usage)
		o = withDisk(o, disk)
		o.DiskWarningPercent = 100 // the test puts a message on the full disk
		s := withUnsyncedQueues(t, o, 0)
		disk.SetRule(failQueueWrites(c.err))
		noErrors(t, os.MkdirAll(filepath.Join(layoutOf(s).QueueEndsPath()+".tmp", "obstacle"), 0o755))
		usage.set(c.percent, nil)
		if d, err := s.DeleteExpired(); d.Files > 0 || !errors.Is(err, c.err) || s.Snapshot().Retention.Stalled == "" {
			t.Errorf("%v, %d%% full: deleted %d files, error %v, %+v",
				c.err, c.percent, d.Files, err, s.Snapshot().Retention)
		}
		put(t, s, newMessage("quiet", 0, body(2)))
		dispatched(t, s)
		if d, err := s.DeleteExpired(); d.Files == 0 || err != nil || s.Snapshot().Retention.Stalled != "" {
			t.Errorf("%v, %d%% full, with a later record: deleted %d files, error %v", c.err, c.percent, d.Files, err)
		}
		killed := openStore(t, kill(t, s), oneMapped(Options{}))
		if got := put(t, killed, newMessage("quiet", 0, body(3))).QueueOffset; got != 3 {
			t.Errorf("%v, %d%% full: the fourth message of the queue got offset %d", c.err, c.percent, got)
		}
	}
}

// With 100,000 queues, a sync of all of them takes minutes; compare apache/rocketmq#10007.
func TestRetention_DoesNotWaitForTheQueues(t *testing.T) {
	skipIfShort(t)
	for synced := range 2 {
		disk := mmaptest.NewFaults(segment.OSDisk{}, mmap.OS)
		s := withUnsyncedQueues(t, oneMapped(withDisk(Options{FileReserved: time.Millisecond}, disk)), synced)
		disk.SetRule(failQueueWrites(syscall.ENOSPC))
		if d, err := s.DeleteExpired(); d.Files == 0 || err != nil {
			t.Fatalf("deleted %d files, error %v", d.Files, err)
		}
		// The offset also survives a store that cannot write the queue, and deletes more files.
		o := s.Options()
		o.MaxMappedQueues = AllQueues
		disk.SetRule(func(op mmaptest.Op, path string) error {
			if op == mmaptest.OpAllocate && strings.Contains(path, "quiet") {
				return syscall.ENOSPC
			}
			return nil
		})
		full := openUnaudited(t, kill(t, s), o, "a queue cannot be written")
		for range 8 {
			put(t, full, newMessage("busy", 0, text("filler", 4000)))
		}
		dispatched(t, full)
		noErrors(t, full.Flush())
		_, err := full.DeleteOldest(math.MaxInt64)
		noErrors(t, err)
		for _, dir := range []string{kill(t, s), kill(t, full)} {
			killed := openStore(t, dir, oneMapped(Options{}))
			if first, next := killed.QueueBounds("quiet", 0); first != 2 || next != 2 {
				t.Errorf("%d synced: the queue is [%d, %d), want [2, 2)", synced, first, next)
			}
		}
	}
}

func TestRetention_DoesNotRestoreTheEndOfADeletedQueue(t *testing.T) {
	s := withUnsyncedQueues(t, oneMapped(Options{FileReserved: time.Millisecond}), 0)
	_, err := s.DeleteExpired()
	noErrors(t, err, s.DeleteTopic("quiet"))
	if got := openStore(t, kill(t, s), oneMapped(Options{})).Queues(); len(got) != 1 {
		t.Errorf("got the queues %v, want only the busy one", got)
	}
}

func TestBufferedQueues_AreRebuiltIfTheirDirectoryIsRemoved(t *testing.T) {
	t.Parallel()
	o := oneMapped(Options{})
	o.Logger = new(warnings).logger()
	s := openStore(t, scratch(t), o)
	put(t, s, newMessage("mapped", 0, body(0)))
	for i := range 3 {
		put(t, s, newMessage("t", 0, body(i)))
	}
	dispatched(t, s)
	if err := partsOf(s).QueueFlusher.SyncAll(); err != nil {
		t.Fatal(err)
	}
	if err := os.RemoveAll(filepath.Join(layoutOf(s).ConsumeQueueDir(), "t")); err != nil {
		t.Fatal(err)
	}
	put(t, s, newMessage("t", 0, body(3)))
	dispatched(t, s)
	if err := partsOf(s).QueueFlusher.SyncAll(); err == nil {
		t.Fatal("the sync succeeded without the queue's file")
	}
	s = reopenStopped(t, s)
	wantBodies(t, s, "t", 0, 4)
}

// RocketMQ truncates a queue without erasing the entries after its new end.
func TestOpen_IgnoresStaleEntriesAfterTheEndOfAQueue(t *testing.T) {
	t.Parallel()
	const live, entry = 250, consumequeue.EntryBytes
	o := small(Options{CommitLogFileBytes: 1 << 20, ConsumeQueueFileBytes: 1000 * entry})
	s := openStore(t, scratch(t), o)
	for i := range live {
		put(t, s, unwaited("t", 0, body(i)))
	}
	for i := range 400 {
		put(t, s, unwaited("other", 0, body(i)))
	}
	dispatched(t, s)
	noErrors(t, s.Close())
	other, err := os.ReadFile(filepath.Join(layoutOf(s).ConsumeQueueDir(), "other", "0", segment.FileName(0)))
	noErrors(t, err)
	f, err := os.OpenFile(filepath.Join(layoutOf(s).ConsumeQueueDir(), "t", "0", segment.FileName(0)), os.O_WRONLY, 0)
	noErrors(t, err)
	_, err = f.WriteAt(other[:400*entry], 300*entry)
	noErrors(t, err, f.Close())
	for _, ownCheckpoint := range []bool{true, false} {
		if !ownCheckpoint {
			forgetDurable(t, dirOf(s))
		}
		again := openUnaudited(t, dirOf(s), o, "a queue has stale entries")
		wantBodies(t, again, "t", 0, live)
		noErrors(t, again.Close())
	}
}

func TestLogger_CountsRepeatedWarnings(t *testing.T) {
	dir := scratch(t)
	if err := openStore(t, dir, small(Options{})).Close(); err != nil {
		t.Fatal(err)
	}
	for i := range logging.WarningBurst + 25 {
		if err := os.WriteFile(filepath.Join(dir, "consumequeue", fmt.Sprint("stray", i)), nil, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	log := &warnings{}
	s := openUnaudited(t, dir, small(Options{Logger: log.logger()}), "the directory has stray files")
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	const warning = "not a topic directory"
	if log.count(warning) != logging.WarningBurst+1 || log.count(warning, "repeated=25") != 1 {
		t.Errorf("want %d warnings and one with the number of the others, got:\n%s", logging.WarningBurst, log)
	}
}
