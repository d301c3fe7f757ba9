package scenario

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	. "commitlab/engine"
	"commitlab/engine/internal/consumequeue"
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

// dispatchHours is the virtual time of dispatchByHand.
var dispatchHours atomic.Int64

// dispatchByHand does the work of a stopped dispatcher, including one attempt to repair everything
// in quarantine. It returns the number of records read.
func dispatchByHand(t *testing.T, s *Store) (records int) {
	t.Helper()
	for now := time.Now().Add(time.Duration(dispatchHours.Add(1)) * time.Hour); ; {
		n, err := partsOf(s).Dispatcher.Step(now)
		if err != nil {
			t.Error(err)
		}
		records += n
		if n == 0 {
			return records
		}
	}
}

func loseIndex(s *Store) {
	partsOf(s).Dispatcher.QuarantineIndex(0, errors.New("lost"))
	partsOf(s).Index.Clear()
}

// Compare apache/rocketmq#8041.
func TestQuery_ReportsAQuarantinedIndex(t *testing.T) {
	s := openUnaudited(t, scratch(t), small(Options{IndexSlots: 10, IndexItems: 5}), "its index is broken")
	for i := range 6 {
		put(t, s, keyedMessage("t", "", "all", body(i)))
		dispatched(t, s)
		if i == 0 {
			if err := indexFailures["directory replaced by a file"].begin(layoutOf(s).IndexDir()); err != nil {
				t.Fatal(err)
			}
		}
	}
	if n, err := countKey(s, "all"); n != 4 || !errors.Is(err, ErrDispatchBehind) {
		t.Errorf("got %d messages and %v, want 4 and ErrDispatchBehind", n, err)
	}
}

func TestQuery_IsCompleteOrFailsWhileQuarantinesBeginAndEnd(t *testing.T) {
	s := newOldStore(t, Options{}, 20).open(t)
	stopService(s, "dispatch")
	var done atomic.Bool
	go func() {
		defer done.Store(true)
		for range 20 {
			loseIndex(s)
			dispatchByHand(t, s)
		}
	}()
	queries := make([]Query, 500) // long enough to span a whole quarantine
	for i := range queries {
		queries[i] = Query{Topic: "t", Key: "all", Limit: 20}
	}
	var r QueryResult
	defer r.Release()
	for !done.Load() {
		if err := s.Query(&r, queries...); err == nil && len(r.Messages) != 20*len(queries) && !t.Failed() {
			t.Errorf("got %d of %d messages and no error", len(r.Messages), 20*len(queries))
		}
	}
	if n, err := countKey(s, "all"); n != 20 || err != nil {
		t.Errorf("after the repair: got %d messages and %v, want 20", n, err)
	}
}

// Compare facebook/rocksdb#3001.
func TestQuery_LosesOnlyTheKeysOfACorruptRecord(t *testing.T) {
	for corrupt, header := range map[int][]byte{10: make([]byte, 200), 1: {0, 0x7f}} {
		u := newOldStore(t, Options{}, 500)
		u.overwriteLog(t, u.all[corrupt].offset, header)
		u.o.Replicated = true // the log is ahead of the dispatcher, as it is under load
		s := u.open(t)
		stopService(s, "dispatch")
		s.Confirm(logOf(s).Committed())
		put(t, s, newMessage("t", 0, "unconfirmed"))
		loseIndex(s)
		dispatchByHand(t, s)
		for range 2 {
			for i := range u.all {
				if n, err := countKey(s, fmt.Sprint("key", i)); i == corrupt {
					asCorruption(t, err)
				} else if n != 1 || err != nil {
					t.Fatalf("key%d: got %d messages and %v, want 1", i, n, err)
				}
			}
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			s = u.open(t)
		}
	}
}

func TestRead_ReportsWhatOpenCouldNotRebuild(t *testing.T) {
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
		stopService(s, "dispatch")
		if n, err := countKey(s, "all"); errors.Is(err, ErrDispatchBehind) != full {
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
		dispatchByHand(t, s)
		u.checkGet(t, s, 0, nil)
		if n, err := countKey(s, "all"); n != 20 || err != nil {
			t.Errorf("full %v: after the repair: got %d messages and %v, want 20", full, n, err)
		}
	}
}

func TestOffsetByTime_ReportsAPlaceholderAtTheAnswer(t *testing.T) {
	u := &oldStore{dir: scratch(t), o: small(Options{})}
	s := u.open(t)
	stopService(s, "dispatch")
	put(t, s, newMessage("t", 0, "first"))
	lost := put(t, s, newMessage("t", 0, "lost"))
	eventually(t, "a later store time", func() bool {
		return put(t, s, newMessage("other", 0, "")).StoreTimestamp > lost.StoreTimestamp
	})
	last := put(t, s, newMessage("t", 0, "last"))
	dispatchByHand(t, s)
	u.overwriteLog(t, lost.PhysicalOffset, make([]byte, 8))
	u.overwriteEntries(t, 1, make([]byte, consumequeue.EntryBytes))
	partsOf(s).Dispatcher.QuarantineQueue("t", 0, errors.New("lost"))
	dispatchByHand(t, s)
	dispatchByHand(t, s) // searches the whole log
	_, err := s.OffsetByTime("t", 0, last.StoreTimestamp, Lower)
	asCorruption(t, err)
	_, err = s.OffsetByTime("t", 0, lost.StoreTimestamp, Upper)
	asCorruption(t, err)
}
