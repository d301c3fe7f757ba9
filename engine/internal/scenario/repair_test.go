package scenario

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	. "commitlab/engine"
	"commitlab/engine/audit"
	"commitlab/engine/fsutil/dirtest"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
	"commitlab/engine/mmap/mmaptest"
)

func noErrors(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

type closedStore struct {
	Dir     string
	Options Options
}

func (f closedStore) repair(t *testing.T) error {
	_, err := Repair(t.Context(), f.Dir, f.Options)
	return err
}

// expire removes all log files but the last, and with them all records of topic "old".
func (f closedStore) expire(t *testing.T) {
	files, _ := filepath.Glob(filepath.Join(f.Dir, "commitlog", "0*"))
	for _, file := range files[:len(files)-1] {
		noErrors(t, os.Remove(file))
	}
}

// toRepair returns a store with 250 messages in topic "old", followed by 250 in topic "new".
func toRepair(t *testing.T) closedStore {
	f := closedStore{Dir: scratch(t), Options: small(Options{})}
	s := openUnaudited(t, f.Dir, f.Options, "the test corrupts the store")
	for i := range 500 {
		m := newMessage([]string{"old", "new"}[i/250], 0, "body")
		m.Properties, _ = m.Properties.Set(message.PropertyKeys, fmt.Sprint("key", i))
		put(t, s, m)
	}
	noErrors(t, s.Close())
	return f
}

// corruptAt overwrites bytes of the file that holds an offset of a log or queue.
func corruptAt(t *testing.T, dir string, fileBytes, offset int64, b []byte) {
	t.Helper()
	f, err := os.OpenFile(filepath.Join(dir, segment.FileName(offset-offset%fileBytes)), os.O_WRONLY, 0)
	noErrors(t, err)
	_, err = f.WriteAt(b, offset%fileBytes)
	noErrors(t, err, f.Close())
}

// wantRepaired checks that the audit is clean and that both queues continue at offset 250.
func wantRepaired(t *testing.T, f closedStore) {
	t.Helper()
	if r, err := audit.Verify(t.Context(), f.Dir, audit.Options{}); err != nil || !r.Clean() {
		t.Fatalf("audit: %+v, %v", r, err)
	}
	s := openStore(t, f.Dir, f.Options)
	for _, topic := range []string{"old", "new"} {
		if _, next := s.QueueBounds(topic, 0); next != 250 {
			t.Errorf("next offset of topic %s: got %d, want 250", topic, next)
		}
	}
}

// Plain recovery would end the queue of topic "old" at the corrupt entry, and the log no longer
// shows where that queue ended. In topic "new" it would keep a corrupt entry of an expired message,
// which the audit rejects.
func TestRepair_KeepsTheNextOffsetOfAnExpiredQueue(t *testing.T) {
	f := toRepair(t)
	dir := storedir.Layout(f.Dir)
	f.expire(t)
	for topic, entry := range map[string]int64{"old": 220, "new": 20} {
		queueDir := filepath.Join(dir.ConsumeQueueDir(), topic, "0")
		corruptAt(t, queueDir, f.Options.ConsumeQueueFileBytes, entry*consumequeue.EntryBytes, []byte("\xffcorrupt"))
	}
	noErrors(t, f.repair(t))
	wantRepaired(t, f)
}

func TestRepair_RejectsAQueueOffsetThatWouldHideEarlierMessages(t *testing.T) {
	t.Parallel()
	o := small(Options{})
	dir, records := written(t, o, false, fiveFiles()...)
	const queueOffsetAt = 20
	patch(t, dir, o.CommitLogFileBytes, records[6].offset+queueOffsetAt, func(b []byte) { clear(b[:8]) })
	dirtest.Unchanged(t, dir, func() {
		if _, err := Repair(t.Context(), dir, o); err == nil {
			t.Error("the repair succeeded")
		}
	})
}

func TestRepair_DeletesNoLogFileOnAFullDisk(t *testing.T) {
	f := toRepair(t)
	f.Options = thresholds(f.Options, &fakeDisk{percent: 99})
	f.Options.FileReserved = time.Millisecond
	expire(t)
	dirtest.Unchanged(t, filepath.Join(f.Dir, "commitlog"), func() { noErrors(t, f.repair(t)) })
}

// The disk fails from each call on in turn, until the repair is done before that call.
func TestRepair_LeavesAStoreThatOpensAfterAFailure(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for from := int64(1); ; from += 3 {
		f := toRepair(t)
		f.expire(t)
		var calls atomic.Int64
		faults := mmaptest.NewFaults(segment.OSDisk{}, mmap.OS)
		faults.SetRule(func(mmaptest.Op, string) error {
			if calls.Add(1) >= from {
				return syscall.ENOSPC
			}
			return nil
		})
		_, err := Repair(t.Context(), f.Dir, withSystem(f.Options, faults))
		if err != nil {
			noErrors(t, openUnaudited(t, f.Dir, f.Options, "audited below").Close())
		}
		wantRepaired(t, f)
		if calls.Load() < from {
			noErrors(t, err)
			return
		}
	}
}

func TestOpen_IgnoresTheFilesOfARepairByAnOlderRelease(t *testing.T) {
	t.Parallel()
	f := toRepair(t)
	old := filepath.Join(f.Dir, "commitlab-repair")
	noErrors(t, os.Mkdir(old, 0o755), os.WriteFile(filepath.Join(old, "commit.json"), []byte("{}"), 0o644))
	noErrors(t, openUnaudited(t, f.Dir, f.Options, "audited below").Close(), os.RemoveAll(old))
	wantRepaired(t, f)
}

// The rebuilt queue has no later record that would show its next offset.
func TestRepair_KeepsTheNextOffsetOfAQueueWhoseLastMessagesAreSkipped(t *testing.T) {
	t.Parallel()
	const count = 5
	for _, lost := range []int64{1, 3, count} {
		o := small(Options{OnCorruption: CorruptionSkip})
		messages := slices.Repeat([]*message.Message{keyedMessage("t", "paid", "key", "body")}, count)
		dir, records := written(t, o, false, append(messages, newMessage("other", 0, "body"))...)
		for _, r := range records[count-lost : count] {
			patch(t, dir, o.CommitLogFileBytes, r.offset, func(b []byte) { b[int(r.size)-message.RecordCRCBytes] ^= 1 })
		}
		f := closedStore{dir, o}
		noErrors(t, f.repair(t), f.repair(t))

		s := openUnaudited(t, dir, o, "the test corrupts the store")
		_, err := tryGet(s, "t", 0, count-1, 1, Tags("paid"))
		if missed, ok := errors.AsType[*MissedError](err); !ok || missed.Next != count {
			t.Errorf("%d lost: got %v, want a MissedError that continues at %d", lost, err, count)
		}
		if got := put(t, s, messages[0]).QueueOffset; got != count {
			t.Errorf("%d lost: the next message got offset %d, want %d", lost, got, count)
		}
	}
}
