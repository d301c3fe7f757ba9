package consumequeue

import (
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"commitlab/engine/fsutil/dirtest"
)

// These tests run all operations that may be concurrent, on heap memory that the race detector can
// observe.

// together calls each function repeatedly in its own goroutine until the first function returns.
func together(t *testing.T, writer func(), others ...func()) {
	t.Helper()
	var done atomic.Bool
	var group sync.WaitGroup
	for _, f := range others {
		group.Go(func() {
			for !done.Load() {
				f()
			}
		})
	}
	writer()
	done.Store(true)
	group.Wait()
}

func TestQueue_ConcurrentReadersSeeCompleteEntries(t *testing.T) {
	const n = 3000
	o, _ := onHeap(64)
	q := openQueue(t, dirtest.Scratch(t), o)
	read := func() {
		lo, hi := q.Min(), q.Max()
		if lo > hi {
			hi = q.Max() // Min may have advanced in the meantime
		}
		if lo > hi {
			t.Errorf("Min %d, Max %d", lo, hi)
		}
		for _, at := range []int64{lo, (lo + hi) / 2, hi - 1} {
			if u, ok := q.Read(at); ok && u != entryAt(at) {
				t.Errorf("offset %d: %+v", at, u)
			} else if !ok && at >= q.Min() && at < hi {
				t.Errorf("offset %d of [%d, %d) is missing", at, lo, hi)
			}
		}
		if entries, err := q.Entries(lo, 50); err == nil {
			for offset, u := range entries.All() {
				if u != entryAt(offset) {
					t.Errorf("offset %d: %+v", offset, u)
				}
			}
			entries.Release()
		}
	}
	together(t,
		func() { put(t, q, 0, n) },
		read, read,
		func() {
			hi := q.Max()
			if physical := q.MaxPhysical(); physical < hi*recordBytes {
				t.Errorf("Max %d, but MaxPhysical %d", hi, physical)
			}
			if offset, u, ok := q.LastEntry(); ok && u != entryAt(offset) {
				t.Errorf("last entry %d: %+v", offset, u)
			}
			storeTime := func(_ int64, u Entry) (int64, error) { return u.PhysicalOffset, nil }
			at, err := q.SearchByTime(TimeSearch{Ms: (q.Min() + hi) / 2 * recordBytes, StoreTime: storeTime})
			if at > q.Max() || err != nil {
				t.Errorf("search went to %d of %d (%v)", at, q.Max(), err)
			}
		},
		func() {
			if _, err := q.Sync(0); err != nil {
				t.Error(err)
			}
		},
		func() {
			if _, err := q.DeleteBefore((q.Max() - 200) * recordBytes); err != nil {
				t.Error(err)
			}
			if _, err := q.Reap(); err != nil {
				t.Error(err)
			}
		},
	)
	wantRange(t, q, q.Min(), n)
}

// apache/rocketmq#8405: repeatedly deleting and creating a topic crashed RocketMQ, because dispatch
// wrote to a file that had just been unmapped.
func TestTable_ConcurrentDeleteCreateAndPut(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for -short")
	}
	o, _ := onHeap(16)
	table := openTable(t, dirtest.Scratch(t), o)
	read := func() {
		if q := table.Get("T", 0); q != nil {
			lo := q.Min()
			if u, ok := q.Read(lo); ok && u != entryAt(lo) {
				t.Errorf("offset %d: %+v", lo, u)
			}
			if entries, err := q.Entries(lo, 16); err == nil {
				for offset, u := range entries.All() {
					if u != entryAt(offset) && !u.IsPrefill() {
						t.Errorf("offset %d: %+v", offset, u)
					}
				}
				entries.Release()
			}
		}
	}
	together(t,
		func() {
			for n := int64(0); n < 3000; n++ {
				for { // the queue was deleted between lookup and Put
					q, err := table.GetOrCreate("T", 0)
					if err == nil {
						err = q.Put(n, entryAt(n))
					}
					if err == nil {
						break
					}
					if !errors.Is(err, ErrClosed) && !errors.Is(err, ErrDeleting) {
						t.Errorf("put %d: %v", n, err)
						return
					}
				}
			}
		},
		read, read,
		func() {
			if err := deleteTopic(table, "T"); err != nil {
				t.Error(err)
			}
			if _, err := table.Reap(); err != nil {
				t.Error(err)
			}
			time.Sleep(time.Millisecond)
		},
		func() {
			if _, err := table.Sync(0, nil); err != nil {
				t.Error(err)
			}
			for _, e := range table.All() {
				if _, err := e.DeleteBefore(e.MaxPhysical()); err != nil && !errors.Is(err, ErrClosed) {
					t.Error(err)
				}
			}
		},
	)
	if _, err := table.Reap(); err != nil {
		t.Error(err)
	}
}

func TestExt_ConcurrentReadersSeeCompleteEntries(t *testing.T) {
	x := openExt(t, dirtest.Scratch(t), extOptions(512))
	var last atomic.Int64
	together(t,
		func() {
			for i := range 2000 {
				entry := ExtEntry{TagsCode: int64(i), StoreTimestamp: int64(-i), Filter: []byte{byte(i), byte(i)}}
				address, err := x.Put(entry)
				if err != nil {
					t.Error(err)
				}
				last.Store(address)
			}
		},
		func() {
			u, ok := x.Get(last.Load(), nil)
			if ok && (u.StoreTimestamp != -u.TagsCode || len(u.Filter) != 2 || u.Filter[0] != byte(u.TagsCode)) {
				t.Errorf("%+v", u)
			}
		},
		func() {
			if err := x.Sync(); err != nil {
				t.Error(err)
			}
			if _, err := x.DeleteBefore(last.Load() - 2000); err != nil {
				t.Error(err)
			}
		},
	)
}

// Replacing an entry while the queue is synced must not deadlock.
func TestReplace_DoesNotDeadlockWithSync(t *testing.T) {
	const n = 64
	o, _ := onHeap(n)
	q := openQueue(t, dirtest.Scratch(t), o)
	put(t, q, 0, n)
	together(t,
		func() {
			for i := range int64(5_000) {
				if err := q.Replace(i%n, entryAt(i%n)); err != nil {
					t.Error(err)
				}
			}
		},
		func() {
			if _, err := q.Sync(0); err != nil {
				t.Error(err)
			}
		},
	)
}
