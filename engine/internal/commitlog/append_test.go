package commitlog

import (
	"errors"
	"fmt"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"commitlab/engine/internal/putwait"
	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
	"commitlab/engine/mmap/mmaptest"
)

// In apache/rocketmq#285, a failed append left the lock timestamp set, and all later writes were
// rejected as busy.
func TestAppend_LeavesNoStateAfterFailure(t *testing.T) {
	l, heap := newLog(t, nil)
	for name, fail := range map[string]func() error{
		"too large": func() error {
			_, err := tryAppend(t, l, testFileBytes)
			return err
		},
		"no file": func() error {
			heap.Fail(errInjected, 1, mmaptest.OpMap)
			for range 100 { // one of them must roll
				if _, err := tryAppend(t, l, testFileBytes/2); err != nil {
					return err
				}
			}
			return nil
		},
		"message changed under its plan": func() (err error) {
			m := newMessage(100)
			plan, _ := message.Prepare(m, message.Limits{})
			m.Body = m.Body[:50]
			defer func() { err = fmt.Errorf("panic: %v", recover()) }()
			_, err = l.Append([]message.Message{*m}, []message.Plan{plan}, nil)
			return err
		},
		"batch too large": func() error {
			batch := []message.Message{*newMessage(testFileBytes / 2), *newMessage(testFileBytes / 2)}
			plans := make([]message.Plan, len(batch))
			for i := range batch {
				plans[i], _ = message.Prepare(&batch[i], message.Limits{})
			}
			_, err := l.Append(batch, plans, nil)
			return err
		},
	} {
		before := l.Snapshot()
		if err := fail(); err == nil {
			t.Fatalf("%s: no error", name)
		}
		if !lockIsFree(l) {
			t.Fatalf("%s: append lock is held", name)
		}
		after := mustAppend(t, l, 10)
		if want := before.Appends; after.QueueOffset < want {
			t.Errorf("%s: queue offset %d is given twice", name, after.QueueOffset)
		}
	}
}

// A record that does not fit in the current file goes to the next one, and a blank record fills the
// gap. A record that fits exactly stays in the current file.
func TestAppend_FillsAFileExactly(t *testing.T) {
	l, _ := newLog(t, nil)
	empty := int(mustAppend(t, l, 0).Size)
	left := testFileBytes - empty - message.BlankBytes
	p := mustAppend(t, l, left-empty)
	if p.End() != testFileBytes-message.BlankBytes {
		t.Fatalf("record ends at %d, want exactly enough room after it for the blank record", p.End())
	}
	if p := mustAppend(t, l, 0); p.PhysicalOffset != testFileBytes {
		t.Errorf("next record at %d, want the start of the next file", p.PhysicalOffset)
	}
	view, _, err := l.ViewRange(p.End(), testFileBytes)
	if err != nil {
		t.Fatal(err)
	}
	defer view.Release()
	checks := message.CheckOptions{BlankSize: message.BlankBytes}
	if _, kind, err := message.Check(view.Bytes(), checks); kind != message.KindBlank {
		t.Errorf("after the last record: kind %v, %v, want a blank record", kind, err)
	}
}

// A failed rollover leaves the current file unchanged, so smaller messages can still be appended.
func TestRoll_KeepsTheCurrentFileOnFailure(t *testing.T) {
	l, heap := newLog(t, nil)
	mustAppend(t, l, testFileBytes/2)
	heap.Fail(errInjected, 1, mmaptest.OpMap)
	if _, err := tryAppend(t, l, testFileBytes*3/4); !errors.Is(err, errInjected) {
		t.Fatalf("got %v", err)
	}
	if p := mustAppend(t, l, 100); p.PhysicalOffset >= testFileBytes {
		t.Errorf("small message at %d, want it in the first file", p.PhysicalOffset)
	}
	if p := mustAppend(t, l, testFileBytes*3/4); p.PhysicalOffset != testFileBytes {
		t.Errorf("large message at %d, want the second file", p.PhysicalOffset)
	}
	if s := l.Snapshot(); s.Rolls != 2 || s.Files != 2 {
		t.Errorf("%d rolls, %d files, want 2 and 2", s.Rolls, s.Files)
	}
}

// If the blank record cannot be written after the next file was created, that file must be deleted.
// Otherwise every later attempt to create it would fail.
func TestRoll_DeletesTheNextFileIfSealingFails(t *testing.T) {
	const record = testFileBytes / 4
	l, heap := newLog(t, func(o *Options) {
		o.SyncPath, o.TransientBuffers, o.TransientBufferBytes = segment.SyncPwrite, 3, record
	})
	empty, err := message.Prepare(newMessage(0), message.Limits{})
	if err != nil {
		t.Fatal(err)
	}
	for range 3 { // each fills a buffer to the last byte
		mustAppend(t, l, record-empty.Size)
	}
	heap.Fail(errInjected, 1, mmaptest.OpWrite)
	defer run(l.services.Commit).Stop() // commits when the pool is starved
	if _, err := tryAppend(t, l, record-empty.Size); !errors.Is(err, errInjected) {
		t.Fatalf("got %v", err)
	}
	if files, err := os.ReadDir(l.files.Dir()); err != nil || len(files) != 1 {
		t.Errorf("directory holds %v, %v, want the first file alone", files, err)
	}
	if p := mustAppend(t, l, record-empty.Size); p.PhysicalOffset != testFileBytes || p.QueueOffset != 3 {
		t.Errorf("after the disk took writes again: %+v, want the next file and queue offset 3", p)
	}
}

// appendWhileLocked returns the error of an append that may wait for a millisecond, and whether it did.
func appendWhileLocked(t *testing.T, l *Log) (waited bool, err error) {
	t.Helper()
	m, began := newMessage(10), time.Now()
	plan, err := message.Prepare(m, message.Limits{})
	if err != nil {
		t.Fatal(err)
	}
	_, err = l.Append([]message.Message{*m}, []message.Plan{plan}, &putwait.Deadline{Timeout: time.Millisecond})
	return time.Since(began) > 0, err
}

// An append is rejected at once only while another one has held the lock for too long. That needs no
// background service, and no earlier append that has waited.
func TestBusy_LastsAsLongAsASlowAppend(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, _ := newLog(t, nil)
		for held, wantWait := range map[time.Duration]bool{0: true, time.Second: true, time.Second + 1: false} {
			time.Sleep(time.Hour) // neither a pause nor the previous stall counts
			if err := l.lockForAppend(nil); err != nil {
				t.Fatal(err)
			}
			time.Sleep(held)
			if waited, err := appendWhileLocked(t, l); waited != wantWait || !errors.Is(err, ErrOverloaded) {
				t.Errorf("after %v: waited %v and got %v, want %v and ErrOverloaded", held, waited, err, wantWait)
			}
			l.unlockAndWake()
			mustAppend(t, l, 10)
		}
	})
}

// The flusher also takes the lock, and an append takes it before it reads the clock. The time of the
// previous append must not count then.
func TestBusy_IgnoresEarlierAppends(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, _ := newLog(t, nil)
		mustAppend(t, l, 10)
		time.Sleep(time.Hour)
		l.lock.Lock()
		defer l.lock.Unlock()
		if waited, err := appendWhileLocked(t, l); !waited {
			t.Errorf("rejected at once: %v", err)
		}
	})
}

// No background service provides the time, because a busy program would delay it; compare
// scylladb/seastar#1568.
func TestAppend_ReadsTheClockItself(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, _ := newLog(t, nil)
		for range 3 {
			time.Sleep(time.Millisecond)
			if got, want := mustAppend(t, l, 1).StoreTimestamp, time.Now().UnixMilli(); got != want {
				t.Errorf("store time %d, want %d", got, want)
			}
		}
	})
}

// The flusher also takes the append lock, and may be descheduled while it holds it.
func TestSnapshot_CountsEveryAppendWhileTheLockIsHeld(t *testing.T) {
	l, _ := newLog(t, nil)
	p := mustAppend(t, l, 100)
	l.lock.Lock()
	defer l.lock.Unlock()
	if s := l.Snapshot(); s.Appends != 1 || s.AppendBytes != int64(p.Size) || s.Rolls != 1 {
		t.Errorf("got %+v, want one append of %d bytes and one roll", s, p.Size)
	}
}
