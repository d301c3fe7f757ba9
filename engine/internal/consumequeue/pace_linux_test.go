package consumequeue

import (
	"os"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// newWrittenQueues returns a table in service whose mapped queues each have a few pages of unsynced
// entries in a real file. Its log does not grow.
func newWrittenQueues(t *testing.T, count int32) (*Table, []*NamedQueue) {
	o := onDisk(1000)
	o.WriteBack = true
	o.Files.DeferMetadataSync = true
	table, err := OpenTable(t.TempDir(), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(table.Close)
	NewFlusher(table, FlusherOptions{Appended: func() int64 { return 0 }})
	var queues []*NamedQueue
	for id := range count {
		q, err := table.GetOrCreate("t", id)
		if err != nil {
			t.Fatal(err)
		}
		put(t, q, 0, 500)
		queues = append(queues, &NamedQueue{Topic: "t", ID: id, Queue: q})
	}
	return table, queues
}

// unwrittenPages returns how many pages of the queues' last files have not reached the disk.
func unwrittenPages(t *testing.T, queues []*NamedQueue) (pages uint64) {
	for _, q := range queues {
		f, err := os.Open(q.files.Last().Path())
		if err != nil {
			t.Fatal(err)
		}
		var counts unix.Cachestat_t
		err = unix.Cachestat(uint(f.Fd()), &unix.CachestatRange{}, &counts, 0)
		f.Close()
		if err != nil {
			t.Skipf("the kernel or the file system does not count dirty pages: %v", err)
		}
		pages += counts.Dirty + counts.Writeback
	}
	return pages
}

// Sync asks for the end of the log just before its first batch of syncs, which lets the test count
// the dirty pages at that moment.
func TestSync_WritesQueuesBackBeforeTheFirstSync(t *testing.T) {
	table, queues := newWrittenQueues(t, 2*minBatch)
	unwritten := unwrittenPages(t, queues)
	isSynced := func(q *NamedQueue) bool { return !q.hasUnsynced() }
	began := time.Now()
	table.logEnd = func() int64 {
		if slices.ContainsFunc(queues, isSynced) {
			return 0
		}
		expected := queues
		if time.Since(began) > maxWriteBackTime { // on a busy disk, only one batch is certain
			expected = queues[:minBatch]
		}
		unwritten = unwrittenPages(t, expected)
		return 0
	}
	if _, err := table.Sync(Everything, nil); err != nil {
		t.Fatal(err)
	}
	if unwritten != 0 {
		t.Errorf("%d pages were not written before the first sync", unwritten)
	}
}

// openedFiles returns how many of the queues' last files are opened during a call of f.
func openedFiles(t *testing.T, queues []*NamedQueue, f func()) int {
	watcher, err := unix.InotifyInit1(unix.IN_NONBLOCK | unix.IN_CLOEXEC)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(watcher)
	for _, q := range queues {
		if _, err := unix.InotifyAddWatch(watcher, q.files.Last().Path(), unix.IN_OPEN); err != nil {
			t.Fatal(err)
		}
	}
	f()
	n, err := unix.Read(watcher, make([]byte, pageBytes))
	if err == unix.EAGAIN {
		return 0
	}
	if err != nil {
		t.Fatal(err)
	}
	return n / unix.SizeofInotifyEvent
}

// The kernel may clean a page at any time, so this test counts the files that writeBack opens.
func TestWriteBack_IsSkippedOrEndsEarly(t *testing.T) {
	outgrowAfterOneBatch := func(table *Table) {
		calls := 0
		table.logEnd = func() int64 {
			calls++
			if calls <= 2 { // for the deadline, and before the first batch
				return 0
			}
			return table.LogBytesPerSync()
		}
	}
	for name, c := range map[string]struct {
		queues  int32
		change  func(*Table)
		written int
	}{
		"a single batch":         {minBatch, func(*Table) {}, 0},
		"the store is closing":   {minBatch + 1, (*Table).StopPacing, 0},
		"the cache is unmanaged": {minBatch + 1, func(table *Table) { table.opt.WriteBack = false }, 0},
		"the log grows too fast": {minBatch + 1, outgrowAfterOneBatch, minBatch},
	} {
		t.Run(name, func(t *testing.T) {
			table, queues := newWrittenQueues(t, c.queues)
			c.change(table)
			written := openedFiles(t, queues, func() { table.writeBack(queues) })
			if written != c.written {
				t.Errorf("%d queues were written back, want %d", written, c.written)
			}
		})
	}
}
