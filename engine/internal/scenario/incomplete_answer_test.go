package scenario

import (
	"context"
	"errors"
	"math"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	. "commitlab/engine"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/mmap"
	"commitlab/engine/mmap/mmaptest"
)

// countKey returns the number of messages of topic t that Query finds for a key, and its error.
func countKey(s *Store, key string) (int, error) {
	r, err := tryQuery(s, Query{Topic: "t", Key: key, Limit: math.MaxInt})
	defer r.Release()
	return len(r.Messages), err
}

func TestRead_ReportsWhatOpenCouldNotRebuild(t *testing.T) {
	t.Parallel()
	for _, full := range []bool{true, false} {
		disk := mmaptest.NewFaults(segment.OSDisk{}, mmap.OS)
		u := newOldStore(t, withSystem(Options{}, disk), 20)
		queue := filepath.Join(storedir.Layout(u.dir).ConsumeQueueDir(), "t")
		remove(t, queue)
		remove(t, storedir.Layout(u.dir).IndexDir())
		if full {
			disk.SetRule(func(op mmaptest.Op, path string) error {
				if op == mmaptest.OpAllocate && filepath.Base(filepath.Dir(path)) == "0" {
					return syscall.ENOSPC
				}
				return nil
			})
		} else if err := os.WriteFile(queue, nil, 0o644); err != nil {
			t.Fatal(err)
		}
		s := u.open(t)
		if n, err := countKey(s, "all"); !errors.Is(err, ErrDispatchBehind) || errors.Is(err, ErrDispatchStopped) == full {
			t.Errorf("full %v: Query: got %d messages and %v", full, n, err)
		}
		if r, err := tryGet(s, "t", 0, 10, 1, nil); !errors.Is(err, ErrDispatchBehind) || r.Next != 10 {
			t.Errorf("full %v: Get: got next offset %d and %v, want 10 and ErrDispatchBehind", full, r.Next, err)
		}
		for _, bound := range []Bound{Lower, Upper} {
			if _, err := s.OffsetByTime("t", 0, math.MaxInt64, bound); !errors.Is(err, ErrDispatchBehind) {
				t.Errorf("full %v: OffsetByTime: got %v, want ErrDispatchBehind", full, err)
			}
		}
		if _, err := tryGet(s, "other", 0, 0, 1, nil); err != nil {
			t.Errorf("full %v: Get from another queue: %v", full, err)
		}
		disk.SetRule(nil)
		if !full {
			remove(t, queue)
		}
		eventually(t, "dispatch", func() bool { return s.Dispatched() == logOf(s).Appended() })
		u.checkGet(t, s, 0, nil)
		if n, err := countKey(s, "all"); n != 20 || err != nil {
			t.Errorf("full %v: after the repair: got %d messages and %v, want 20", full, n, err)
		}
	}
}

func TestOffsetByTime_ReportsAPlaceholderAtTheAnswer(t *testing.T) {
	u := &oldStore{dir: scratch(t), o: small(Options{DisableAppendCRC: true})}
	s := u.open(t)
	put(t, s, newMessage("t", 0, "first"))
	lost := put(t, s, newMessage("t", 0, "lost"))
	eventually(t, "a later store time", func() bool {
		return put(t, s, newMessage("other", 0, "")).StoreTimestamp > lost.StoreTimestamp
	})
	last := put(t, s, newMessage("t", 0, "last"))
	noErrors(t, s.Close())
	const queueIDAt = 12
	u.overwriteLog(t, lost.PhysicalOffset+queueIDAt, []byte{0xff})
	remove(t, layoutOf(s).ConsumeQueueDir())
	s = u.open(t)
	_, err := s.OffsetByTime("t", 0, last.StoreTimestamp, Lower)
	asCorruption(t, err)
	_, err = s.OffsetByTime("t", 0, lost.StoreTimestamp, Upper)
	asCorruption(t, err)
}

func TestWait_ReportsTheShortageThatHoldsUpDispatch(t *testing.T) {
	t.Parallel()
	disk := mmaptest.NewFaults(segment.OSDisk{}, mmap.OS)
	s := openUnaudited(t, scratch(t), small(withSystem(Options{}, disk)), "dispatch fails")
	newQueue := filepath.Join(layoutOf(s).ConsumeQueueDir(), "new", "0")
	disk.SetRule(func(_ mmaptest.Op, path string) error {
		if filepath.Dir(path) == newQueue {
			return syscall.ENOSPC
		}
		return nil
	})
	defer disk.SetRule(nil)
	put(t, s, newMessage("new", 0, "body"))
	eventually(t, "dispatch fails", func() bool {
		_, err := countKey(s, "any")
		return errors.Is(err, ErrDispatchBehind)
	})
	ctx, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	err := s.Wait(ctx, "other", 0, 0)
	for _, want := range []error{context.DeadlineExceeded, ErrDispatchBehind, syscall.ENOSPC} {
		if !errors.Is(err, want) {
			t.Errorf("got %v, want it to wrap %v", err, want)
		}
	}
}
