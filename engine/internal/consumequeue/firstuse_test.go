package consumequeue

import (
	"errors"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"commitlab/engine/fsutil/dirtest"
	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap/mmaptest"
)

// Queue files are opened and mapped on first use. These tests cover the errors and races of that
// first use.

// unused loads a queue from directly written files without opening them.
func unused(t *testing.T, dir string, o Options) *Queue {
	t.Helper()
	q, err := Open(dir, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(q.Close)
	return q
}

func mappings(heap *mmaptest.Heap) (n int) {
	for _, e := range heap.Trace() {
		if e.Op == mmaptest.OpMap {
			n++
		}
	}
	return n
}

// Readers, the writer, Sync and the cleaner race to use each file first. Each file must be mapped
// exactly once.
func TestFirstUse_MapsEachFileOnce(t *testing.T) {
	for round := range int64(20) {
		bothWays(t, func(t *testing.T, clean bool) {
			o, heap := onHeap(8)
			end := 17 + round%8
			o.CleanShutdown, o.DurableLogEnd = clean, entryAt(end).End()
			q := unused(t, writeFiles(t, 8, 0, 3, entriesOf(0, end)), o)
			before := mappings(heap)
			begin := make(chan struct{})
			var group sync.WaitGroup
			for _, use := range []func(){
				func() { put(t, q, end, end+1) },
				func() {
					for n := range end {
						if u, ok := q.Read(n); n >= 4 && (!ok || u != entryAt(n)) {
							t.Errorf("offset %d: %+v, %v", n, u, ok)
						}
					}
				},
				func() {
					if entries, err := q.Entries(end-1, 1); err != nil || entries.At(0) != entryAt(end-1) {
						t.Errorf("entries: %v", err)
					} else {
						entries.Release()
					}
				},
				func() {
					storeTime := func(u Entry) (int64, bool) { return u.PhysicalOffset, true }
					if at := searched(t, q, entryAt(9).PhysicalOffset, Lower, storeTime); at != 9 {
						t.Errorf("search: %d", at)
					}
				},
				func() {
					if _, err := q.Sync(0); err != nil {
						t.Errorf("sync: %v", err)
					}
				},
				func() {
					if n, err := q.DeleteBefore(entryAt(4).PhysicalOffset); n != 0 || err != nil {
						t.Errorf("%d deleted (%v)", n, err)
					}
				},
			} {
				group.Go(func() {
					<-begin
					use()
				})
			}
			close(begin)
			group.Wait()
			wantRange(t, q, 4, end+1)
			if got, want := mappings(heap)-before, q.Files(); got != want {
				t.Errorf("%d mappings of %d files", got, want)
			}
		})
	}
}

// A file that cannot be opened must cause an error, not a shorter queue. The first mapping fails
// for each kind of call in turn, and no entry may be lost.
func TestFirstUse_CanBeRetried(t *testing.T) {
	const end = 11
	full := errors.New("out of mappings")
	for name, use := range map[string]func(q *Queue) error{
		"entries": func(q *Queue) error { _, err := q.Entries(1, 3); return err },
		"put":     func(q *Queue) error { return q.Put(end, entryAt(end)) },
		"skip":    func(q *Queue) error { return q.SkipTo(end + 1) },
		"min":     func(q *Queue) error { _, err := q.CorrectMin(entryAt(5).PhysicalOffset); return err },
		"delete":  func(q *Queue) error { _, err := q.DeleteBefore(entryAt(9).PhysicalOffset); return err },
		"time": func(q *Queue) error {
			storeTime := func(_ int64, u Entry) (int64, error) { return u.TagsCode, nil }
			_, err := q.SearchByTime(TimeSearch{Ms: 5, StoreTime: storeTime})
			return err
		},
		"addresses":   func(q *Queue) error { _, _, _, err := q.extAddressBounds(); return err },
		"truncate":    func(q *Queue) error { return q.TruncateToLogEnd(entryAt(9).End()) },
		"truncate at": func(q *Queue) error { return q.TruncateAt(9) },
	} {
		t.Run(name, func(t *testing.T) {
			o, heap := onHeap(4)
			q := unused(t, writeFiles(t, 4, 0, 3, entriesOf(0, end)), o)
			heap.Fail(full, 1, mmaptest.OpMap)
			if err := use(q); !errors.Is(err, full) || errors.Is(err, ErrNotFound) {
				t.Errorf("got %v", err)
			}
			wantRange(t, q, 0, end)
			put(t, q, end, end+2)
			wantRange(t, q, 0, end+2)
		})
	}
	o, heap := onHeap(4)
	q := unused(t, writeFiles(t, 4, 0, 3, entriesOf(0, end)), o)
	heap.Fail(full, 2, mmaptest.OpMap)
	if _, ok := q.Read(5); ok {
		t.Error("read from a file that cannot be opened")
	}
	if got := q.LengthAtLogEnd(entryAt(5).End()); got != 0 {
		t.Errorf("got %d although the file cannot be read", got)
	}
	wantRange(t, q, 0, end)
}

// A file is changed between loading and its first use.
func TestFirstUse_DetectsChangedFiles(t *testing.T) {
	for name, corrupt := range map[string]func(path string) error{
		"removed":  os.Remove,
		"truncate": func(path string) error { return os.Truncate(path, 3*EntryBytes) },
	} {
		t.Run(name, func(t *testing.T) {
			o := onDisk(4)
			q := unused(t, writeFiles(t, 4, 0, 3, entriesOf(0, 11)), o)
			if err := corrupt(filepath.Join(q.Dir(), segment.FileName(4*EntryBytes))); err != nil {
				t.Fatal(err)
			}
			if _, err := q.Entries(5, 1); err == nil || errors.Is(err, ErrNotFound) {
				t.Errorf("entries: %v", err)
			}
			if _, err := q.CorrectMin(entryAt(6).PhysicalOffset); err == nil || q.Min() != 0 {
				t.Errorf("the minimum became %d (%v)", q.Min(), err)
			}
			if u, ok := q.Read(9); !ok || u != entryAt(9) {
				t.Errorf("another file: %+v, %v", u, ok)
			}
		})
	}
}

// A truncated entry is invalid even if its offset and size fields are intact. It stays so after the
// file has been extended with zeros, although no put overwrites it.
func TestOpen_DropsATruncatedEntry(t *testing.T) {
	bothWays(t, func(t *testing.T, clean bool) {
		for _, file := range []int64{0, 2} {
			for left := range int64(EntryBytes) {
				dir := writeFiles(t, 4, 0, 3, entriesOf(0, 12))
				path := filepath.Join(dir, segment.FileName(file*4*EntryBytes))
				if err := os.Truncate(path, 2*EntryBytes+left); err != nil {
					t.Fatal(err)
				}
				o, _ := onHeap(4)
				o.CleanShutdown = clean
				q := openQueue(t, dir, o)
				wantRange(t, q, 0, file*4+2)
				wantRange(t, reopen(t, q, o), 0, file*4+2)
			}
		}
	})
}

// The first and last entries are cached, so reading them opens no file.
func TestCachedEnds_NeedNoOpenFile(t *testing.T) {
	bothWays(t, func(t *testing.T, clean bool) {
		for _, files := range []int64{1, 3} {
			for lead := range int64(3) {
				o, heap := onHeap(4)
				o.CleanShutdown = clean
				end := files*4 - 1
				entries := append(make([]Entry, 0), entriesOf(0, end)...)
				for i := range lead {
					entries[i] = prefillEntry
				}
				q := unused(t, writeFiles(t, 4, 0, int(files), entries), o)
				before := mappings(heap)
				at, u, ok := q.LastEntry()
				boundsRight := q.Min() == lead && q.Max() == end && q.MaxPhysical() == entryAt(end-1).End()
				lastRight := ok && at == end-1 && u == entryAt(end-1)
				if !boundsRight || !lastRight {
					t.Errorf("[%d, %d) up to %d, last %d %+v %v", q.Min(), q.Max(), q.MaxPhysical(), at, u, ok)
				}
				if got := q.LengthAtLogEnd(entryAt(end).End()); got != end {
					t.Errorf("below: %d", got)
				}
				if mappings(heap) != before && (files == 1 || lead == 0) {
					t.Error("a file was mapped")
				}
			}
		}
	})
}

// The cached first and last entries must not be returned after they have been truncated.
func TestCachedEnds_AreInvalidatedByTruncation(t *testing.T) {
	o, _ := onHeap(4)
	q := unused(t, writeFiles(t, 4, 0, 2, entriesOf(0, 8)), o)
	if err := q.TruncateAt(4); err != nil {
		t.Fatal(err)
	}
	if at, u, ok := q.LastEntry(); !ok || at != 3 || u != entryAt(3) {
		t.Errorf("last entry %d %+v %v", at, u, ok)
	}
	if err := q.Reset(0); err != nil {
		t.Fatal(err)
	}
	late := Entry{PhysicalOffset: 5000, Size: 7}
	if err := q.Put(0, late); err != nil {
		t.Fatal(err)
	}
	if u, ok := q.Read(0); !ok || u != late {
		t.Errorf("offset 0: %+v, %v", u, ok)
	}
}

// Unused queue files are deleted without being mapped.
func TestDeleteBefore_DoesNotMapUnusedFiles(t *testing.T) {
	o, heap := onHeap(4)
	root := dirtest.Scratch(t)
	table := openTable(t, root, o)
	put(t, create(t, table, "T", 0), 0, 11)
	put(t, create(t, table, "U", 0), 0, 11)
	table.Close()
	table = openTable(t, root, o)
	before := mappings(heap)
	if err := deleteTopic(table, "T"); err != nil {
		t.Fatal(err)
	}
	// The last file is kept even though all its records have expired.
	if n, err := table.Get("U", 0).DeleteBefore(entryAt(11).End()); n != 2 || err != nil {
		t.Errorf("%d deleted (%v)", n, err)
	}
	if held, err := table.Reap(); held != 0 || err != nil {
		t.Errorf("%d held (%v)", held, err)
	}
	if got := names(t, root); len(got) != 1 || mappings(heap) != before {
		t.Errorf("left: %v, %d mappings", got, mappings(heap)-before)
	}
}

// stale creates a queue in which a power failure has left a hole before the last entry.
func stale(t *testing.T, perFile int64) string {
	t.Helper()
	return writeFiles(t, perFile, 0, 1, append(entriesOf(0, 3), Entry{}, Entry{}, entryAt(5)))
}

// entryOnDisk reads the entry at an offset directly from the file.
func entryOnDisk(t *testing.T, dir string, offset int64) Entry {
	t.Helper()
	b, err := os.ReadFile(filepath.Join(dir, segment.FileName(0)))
	if err != nil {
		t.Fatal(err)
	}
	return DecodeEntry(b[offset*EntryBytes:])
}

// Stale entries from an unclean shutdown are erased before the next Put or full Sync, but not at
// startup.
func TestErase_RunsBeforePutOrSync(t *testing.T) {
	for name, use := range map[string]func(q *Queue) error{
		"put":      func(q *Queue) error { return q.Put(3, entryAt(3)) },
		"sync":     func(q *Queue) error { _, err := q.Sync(0); return err },
		"truncate": func(q *Queue) error { return q.TruncateAt(2) },
		"reset":    func(q *Queue) error { return q.Reset(0) },
	} {
		t.Run(name, func(t *testing.T) {
			o, _ := onHeap(5000) // beyond the first read of the scan
			o.CleanShutdown = false
			q := unused(t, stale(t, 5000), o)
			if _, err := q.Sync(4); err != nil || entryOnDisk(t, q.Dir(), 5) != entryAt(5) {
				t.Errorf("before: %+v (%v)", entryOnDisk(t, q.Dir(), 5), err)
			}
			if err := use(q); err != nil {
				t.Fatal(err)
			}
			q.Close()
			if got := entryOnDisk(t, q.Dir(), 5); got != (Entry{}) {
				t.Errorf("left: %+v", got)
			}
		})
	}
}

// Erasing syncs the file. If that fails, the earlier entries can no longer be assumed durable. A
// failure before that sync loses nothing.
func TestErase_FailsForGoodOnlyInItsSync(t *testing.T) {
	broken := errors.New("input/output error")
	for _, op := range []mmaptest.Op{mmaptest.OpSyncData, mmaptest.OpWrite} {
		for name, use := range map[string]func(q *Queue) error{
			"put":  func(q *Queue) error { return q.Put(3, entryAt(3)) },
			"sync": func(q *Queue) error { _, err := q.Sync(0); return err },
		} {
			t.Run(name+" "+string(op), func(t *testing.T) {
				o, heap := onHeap(5000)
				o.CleanShutdown = false
				q := unused(t, stale(t, 5000), o)
				heap.Fail(broken, 1, op)
				if err := use(q); !errors.Is(err, broken) {
					t.Errorf("got %v", err)
				}
				if _, err := q.Sync(0); op == mmaptest.OpWrite && err != nil ||
					op == mmaptest.OpSyncData && !(errors.Is(err, errSyncFailed) && errors.Is(err, broken)) {
					t.Errorf("sync: %v", err)
				}
				put(t, q, 3, 9)
				wantRange(t, q, 0, 9)
			})
		}
	}
	o, heap := onHeap(5000)
	o.CleanShutdown, o.DurableLogEnd = false, entryAt(2).End()
	q := unused(t, stale(t, 5000), o)
	heap.Fail(broken, 1, mmaptest.OpMap)
	if _, err := q.Sync(0); !errors.Is(err, broken) || errors.Is(err, errSyncFailed) {
		t.Errorf("a file that cannot be opened now: %v", err)
	}
	if _, err := q.Sync(0); err != nil {
		t.Errorf("once it can: %v", err)
	}
}
