package scenario

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	. "commitlab/engine"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
	"commitlab/engine/mmap/mmaptest"
)

// These tests cover faults that RocketMQ's store has when it opens and closes.

// In RocketMQ a second process loads the directory before it tries the lock, and deletes the file
// that the first process has preallocated.
func TestOpen_SecondAttemptKeepsThePreallocatedFile(t *testing.T) {
	t.Parallel()
	o := small(Options{CommitLogFileBytes: fileBytes, FlushInterval: never})
	dir := scratch(t)
	s := openStore(t, dir, o)
	stopService(s, "checkpoint") // the first store must not change the directory either
	put(t, s, newMessage("t", 0, body(0)))
	settled(t, s)
	eventually(t, "the next file", func() bool { return len(names(t, layoutOf(s).CommitLogDir())) == 2 })
	for range 3 {
		var locked *LockedError
		if err := mustReject(t, dir, o); !errors.As(err, &locked) {
			t.Errorf("got %v, want a LockedError", err)
		}
	}
	for _, m := range fiveFiles() { // fills the preallocated file and later ones
		put(t, s, m)
	}
	if n := len(scan(t, s)); n != 16 {
		t.Errorf("%d records, want 16", n)
	}
}

// When the log is lost, RocketMQ deletes the queues but keeps the index. Old index items then point
// to new records, and new records before the old end of the log are not indexed.
func TestOpen_ClearsQueuesAndIndexOfALostLog(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for _, killed := range []bool{false, true} {
		t.Run(fmt.Sprintf("killed=%v", killed), func(t *testing.T) {
			o := small(Options{CommitLogFileBytes: fileBytes, IndexSlots: 10, IndexItems: 8})
			s := openStore(t, scratch(t), o)
			for i := range 20 {
				put(t, s, keyedMessage("t", "", fmt.Sprint("old", i), text(body(i), 500)))
			}
			dispatched(t, s)
			dir := dirOf(s)
			if killed {
				dir = kill(t, s)
			}
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			log := storedir.Layout(dir).CommitLogDir()
			for _, name := range names(t, log) {
				if err := os.Remove(filepath.Join(log, name)); err != nil {
					t.Fatal(err)
				}
			}
			mustReject(t, dir, o, log, "all commit log files are missing") // its disk may just be unmounted
			o.OnCorruption = CorruptionTruncate
			s = openStore(t, dir, o)
			if first, next := s.QueueBounds("t", 0); first != next {
				t.Errorf("queue is [%d, %d) without a log", first, next)
			}
			for i := range 20 { // reuses the old log offsets
				p := put(t, s, keyedMessage("t", "", fmt.Sprint("new", i), text(body(i), 500)))
				dispatched(t, s)
				if got := queryAll(t, s, "t", fmt.Sprint("new", i)); !slices.Equal(got, []int64{p.PhysicalOffset}) {
					t.Fatalf("new key %d: found at %v, put at %d", i, got, p.PhysicalOffset)
				}
			}
			for i := range 20 {
				if got := queryAll(t, s, "t", fmt.Sprint("old", i)); len(got) > 0 {
					t.Errorf("old key %d: found at %v", i, got)
				}
			}
			checkDerived(t, s)
		})
	}
}

// After a clean shutdown RocketMQ dispatches only records past the highest offset that any queue
// knows. A lost queue therefore stays lost while another is ahead, and the record at exactly that
// offset is skipped.
func TestOpen_DispatchesTheMissingEntriesOfEveryQueue(t *testing.T) {
	t.Parallel()
	// drop removes the last entry of a queue that has one file left.
	drop := func(t *testing.T, dir, queue string) {
		path := filepath.Join(dir, "consumequeue", queue, segment.FileName(0))
		b, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		n := 0
		for consumequeue.DecodeEntry(b[n*consumequeue.EntryBytes:]).Size > 0 {
			n++
		}
		clear(b[(n-1)*consumequeue.EntryBytes:])
		if err := os.WriteFile(path, b, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for name, lose := range map[string]func(t *testing.T, dir string){
		"one queue, another is ahead": func(t *testing.T, dir string) {
			if err := os.RemoveAll(filepath.Join(dir, "consumequeue", "t", "0")); err != nil {
				t.Fatal(err)
			}
		},
		"the last record of the log": func(t *testing.T, dir string) { drop(t, dir, "t/1") },
		"the last record of each queue": func(t *testing.T, dir string) {
			drop(t, dir, "t/0")
			drop(t, dir, "t/1")
		},
	} {
		t.Run(name, func(t *testing.T) {
			o := small(Options{CommitLogFileBytes: fileBytes})
			s := openStore(t, scratch(t), o)
			for _, m := range fiveFiles() {
				m.QueueID = (m.QueueID + 1) % 2 // the last message goes to queue 1
				put(t, s, m)
			}
			dispatched(t, s)
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			lose(t, dirOf(s))
			again := openStore(t, dirOf(s), o)
			checkDerived(t, again)
			for id, want := range []int64{7, 8} {
				if first, next := again.QueueBounds("t", int32(id)); first != 0 || next != want {
					t.Errorf("queue %d is [%d, %d), want [0, %d)", id, first, next, want)
				}
			}
		})
	}
}

// RocketMQ forgets a file that recovery could not remove, and the file reappears at the next start,
// possibly after a gap. Here Open fails until the file is removed, and nothing is lost.
func TestOpen_FailsUntilTruncatedFilesAreRemoved(t *testing.T) {
	t.Parallel()
	o := small(Options{CommitLogFileBytes: fileBytes})
	dir, records := written(t, o, true, fiveFiles()...)
	cut := records[4] // in the second file
	patch(t, dir, fileBytes, cut.offset+300, func(b []byte) { b[0] ^= 1 })
	for _, r := range records[5:] { // erase all later records, so that this is a torn tail
		patch(t, dir, fileBytes, r.offset, func(b []byte) { clear(b[:8]) })
	}
	forgetDurable(t, dir)
	m := newSeam(t)
	log := storedir.Layout(dir).CommitLogDir()
	noErrors(t, os.RemoveAll(filepath.Join(log, segment.FileName(5*fileBytes)))) // preallocated
	refused := errors.New("injected failure to remove a file")
	for left := int64(5); left > 2; left-- { // each attempt but the first removes one file
		removed := int64(0)
		m.SetRule(func(op mmaptest.Op, path string) error {
			if op == mmaptest.OpRemove && strings.HasPrefix(path, log) {
				removed++
				if removed > 1 || left == 5 {
					return refused
				}
			}
			return nil
		})
		if s, err := Open(dir, m.options(o)); !errors.Is(err, refused) {
			if err == nil {
				s.Close()
			}
			t.Fatalf("open: got %v, want the injected error", err)
		}
		var want []string
		for i := range left {
			want = append(want, segment.FileName(i*fileBytes))
		}
		if got := names(t, log); !slices.Equal(got, want) {
			t.Fatalf("files %v are left, want %v", got, want)
		}
	}
	checkContinues(t, dir, o, records[:4])
}

// In apache/rocketmq#4463 a clean shutdown did not sync the last index file, although the
// checkpoint and the removed abort marker claimed that it was durable. Close must sync queues and
// index first, so that the next Open rebuilds nothing.
func TestClose_SyncsQueuesAndIndexBeforeRemovingTheAbortMarker(t *testing.T) {
	t.Parallel()
	m := newSeam(t)
	dir := scratch(t)
	o := m.options(Options{FlushIntervalConsumeQueue: never, FlushConsumeQueueThoroughInterval: never})
	s := openStore(t, dir, o)
	for i := range 10 {
		put(t, s, keyedMessage("t", "", fmt.Sprint("key", i), body(i)))
	}
	dispatched(t, s)
	before := readCheckpoint(t, dir).IndexMs
	synced := make(map[string]int)
	m.SetRule(func(op mmaptest.Op, path string) error {
		if !isSync(op) {
			return nil
		}
		part := filepath.Base(filepath.Dir(path))
		synced[part]++
		if here, err := layoutOf(s).AbortMarker().Present(); err != nil || !here {
			t.Errorf("%s was synced after the abort marker was removed (%v)", part, err)
		}
		if part == "index" && readCheckpoint(t, dir).IndexMs != before {
			t.Error("the index was synced after the checkpoint declared it durable")
		}
		return nil
	})
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	m.SetRule(nil)
	if synced["index"] == 0 || synced["0"] == 0 {
		t.Errorf("Close synced %v, want the index and queue 0 too", synced)
	}
	clone := filepath.Join(scratch(t), "clone")
	if err := m.CrashClone(dir, clone, nil); err != nil {
		t.Fatal(err)
	}
	again := openStore(t, clone, small(Options{}))
	if n := again.Snapshot().Dispatched; n != 0 {
		t.Errorf("%d records were dispatched again, though all was durable", n)
	}
	for i := range 10 {
		if got := queryAll(t, again, "t", fmt.Sprint("key", i)); len(got) != 1 {
			t.Errorf("key %d: found %d messages", i, len(got))
		}
	}
	checkDerived(t, again)
}

// In RocketMQ one corrupt record ends recovery and destroys all later records and files. With
// CorruptionSkip only that record is lost from the log, queue and index, and the next Open knows
// the skipped range.
func TestOnCorruption_SkipLosesOnlyTheCorruptRecord(t *testing.T) {
	t.Parallel()
	for _, killed := range []bool{false, true} {
		t.Run(fmt.Sprintf("killed=%v", killed), func(t *testing.T) {
			o := small(Options{CommitLogFileBytes: fileBytes, IndexSlots: 10, IndexItems: 20})
			var messages []*message.Message
			for i := range 15 {
				messages = append(messages, keyedMessage("t", "", fmt.Sprint("key", i), text(body(i), 900)))
			}
			dir, records := written(t, o, killed, messages...)
			bad := map[int]bool{9: true, 13: true} // in the last three files, which Open verifies
			for i := range bad {
				patch(t, dir, fileBytes, records[i].offset+300, func(b []byte) { b[0] ^= 0x04 })
			}
			if killed { // as if the checkpoint did not cover queues and index
				queues := filepath.Join(dir, "consumequeue")
				err := errors.Join(os.RemoveAll(queues), os.RemoveAll(filepath.Join(dir, "index")))
				if err != nil {
					t.Fatal(err)
				}
			}
			for _, policy := range []CorruptionPolicy{CorruptionSkip, CorruptionReject} {
				o.OnCorruption = policy
				s := openUnaudited(t, dir, o, "its log is corrupt")
				if n := len(s.Snapshot().Recovery.Skipped); n != len(bad) {
					t.Errorf("%s: %d ranges are skipped, want %d", policy, n, len(bad))
				}
				for i, r := range records {
					want := 1
					if bad[i] {
						want = 0
					}
					if got := hasRecordAt(s, r.offset); got == bad[i] {
						t.Errorf("%s: record %d is present: %v", policy, i, got)
					}
					if bad[i] {
						if _, err := tryGet(s, "t", 0, int64(i), 1, nil); i > 0 && missedBy(err) == 0 {
							t.Errorf("%s: queue offset %d gives %v, want a MissedError", policy, i, err)
						}
					} else if _, at := get(t, s, "t", 0, int64(i), 1, nil); !slices.Equal(at, []int64{int64(i)}) {
						t.Errorf("%s: queue offset %d gives %v", policy, i, at)
					}
					if found := queryAll(t, s, "t", fmt.Sprint("key", i)); len(found) != want {
						t.Errorf("%s: key %d is found %d times, want %d", policy, i, len(found), want)
					}
				}
				if err := s.Close(); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}
