package consumequeue

import (
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"syscall"
	"testing"
	"time"

	"commitlab/engine/fsutil/dirtest"
	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap/mmaptest"
)

// A crowd is a table with more queues than may be mapped. Record n of its log belongs to queue
// n % len(queues), and is described by entryAt(n).
type crowd struct {
	*Table
	t       *testing.T
	heap    *mmaptest.Heap
	flusher *Flusher
	queues  []*Queue
	records int64
}

func newCrowd(t *testing.T, queues, maxMapped int, perFile int64) *crowd {
	o, heap := onHeap(perFile)
	heap.LoseNames = true
	o.Files.DeferMetadataSync, o.Files.Allocate, o.MaxMapped = true, segment.Incremental, maxMapped
	table, err := OpenTable(dirtest.Scratch(t), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(table.Close)
	c := &crowd{Table: table, t: t, heap: heap}
	for id := range int32(queues) {
		q, err := table.GetOrCreate("t", id)
		if err != nil {
			t.Fatal(err)
		}
		c.queues = append(c.queues, q)
	}
	c.flusher = NewFlusher(table, FlusherOptions{
		Interval: time.Hour, LogFileBytes: 1 << 40, OnSynced: func() {}, OnTruncated: func(NamedQueue, error) {},
		Appended:   table.MaxPhysical,
		Dispatched: func() Dispatched { return Dispatched{Offset: table.MaxPhysical()} },
	})
	return c
}

func (c *crowd) put(records int) {
	for range records {
		n := int64(len(c.queues))
		if err := c.queues[c.records%n].Put(c.records/n, entryAt(c.records)); err != nil {
			c.t.Error(err)
		}
		c.records++
	}
}

// step runs the flusher as if the given number of hours had passed since the start.
func (c *crowd) step(hours int) {
	if _, err := c.flusher.Step(time.Now().Add(time.Duration(hours) * 2 * time.Hour)); err != nil {
		c.t.Error(err)
	}
}

// holds checks that the queues of a table have the entries of the first records of the log.
func (c *crowd) holds(table *Table, records int64) {
	c.t.Helper()
	n := int64(len(c.queues))
	for i := range records {
		q := table.Get("t", int32(i%n))
		if q == nil {
			c.t.Fatalf("queue %d is missing", i%n)
		}
		if e, ok := q.Read(i / n); !ok || e != entryAt(i) {
			c.t.Fatalf("queue %d, offset %d: %+v, %v", i%n, i/n, e, ok)
		}
	}
}

func (c *crowd) calls(op mmaptest.Op) (n int) {
	for _, e := range c.heap.Trace() {
		if e.Op == op {
			n++
		}
	}
	return n
}

func (c *crowd) mappings() int { return c.calls(mmaptest.OpMap) - c.calls(mmaptest.OpUnmap) }

func TestBuffered_NewQueuesMakeNoSystemCalls(t *testing.T) {
	c := newCrowd(t, 20, 1, 10)
	c.put(1)
	before := len(c.heap.Trace())
	c.put(59)
	c.holds(c.Table, 60)
	dirs, err := os.ReadDir(filepath.Join(c.root, "t"))
	if calls := c.heap.Trace()[before:]; len(calls) > 0 || err != nil || len(dirs) != 1 {
		t.Errorf("calls %v and %d directories (%v), want only the directory of the mapped queue", calls, len(dirs), err)
	}
}

func TestBuffered_SyncedEntriesSurviveAPowerCut(t *testing.T) {
	for name, want := range map[string]struct {
		queues, syncs int
		fail          error
	}{
		"one by one":     {queues: 4},
		"together":       {queues: 9, syncs: 2},
		"without syncfs": {queues: 9, syncs: 2, fail: errors.ErrUnsupported},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCrowd(t, want.queues, 2, 30) // a file is longer than a sector
			c.heap.Fail(want.fail, 2, mmaptest.OpSyncFS)
			for hour := range 2 {
				c.put(25 * want.queues)
				c.step(hour + 1)
			}
			durable := c.flusher.Durable()
			if got := c.calls(mmaptest.OpSyncFS); got != want.syncs || c.mappings() != 4 {
				t.Errorf("%d syncs of the file system and %d mappings, want %d and 4", got, c.mappings(), want.syncs)
			}
			c.put(8 * want.queues)
			for _, q := range c.queues {
				if err := q.writeBuffer(); err != nil {
					t.Fatal(err)
				}
			}
			for _, rng := range []*rand.Rand{nil, rand.New(rand.NewPCG(1, 1)), rand.New(rand.NewPCG(2, 2))} {
				root, o := filepath.Join(dirtest.Scratch(t), "clone"), *c.opt
				if err := c.heap.CrashClone(c.root, root, rng); err != nil {
					t.Fatal(err)
				}
				o.CleanShutdown, o.DurableLogEnd = false, durable.Offset
				after, err := OpenTable(root, o)
				if err != nil {
					t.Fatal(err)
				}
				c.holds(after, int64(50*want.queues))
				if after.Sum(durable.Offset) != durable.Sum {
					t.Error("the digest differs after the power cut")
				}
				after.Close()
			}
		})
	}
}

func TestBuffered_FailedWriteIsRetriedAndFailedSyncIsPermanent(t *testing.T) {
	c := newCrowd(t, 6, 1, 10)
	c.put(12)
	c.heap.Fail(syscall.ENOSPC, 1, mmaptest.OpWrite)
	if err := c.flusher.SyncAll(); !errors.Is(err, syscall.ENOSPC) || c.flusher.Durable() != nil {
		t.Fatalf("got %v and %+v, want ENOSPC and nothing durable", err, c.flusher.Durable())
	}
	c.holds(c.Table, 12)
	c.step(1)
	c.put(12)
	c.heap.Fail(syscall.EIO, 3, mmaptest.OpSyncFS, mmaptest.OpSync) // the error is in a queue's file
	for range 2 {
		if err := c.flusher.SyncAll(); !errors.Is(err, errSyncFailed) || c.flusher.Durable().Offset != 12*recordBytes {
			t.Fatalf("got %v and %+v, want a failed sync and the previous offset", err, c.flusher.Durable())
		}
	}
}

func TestBuffered_EntriesContinueFromTheFileIntoTheBuffer(t *testing.T) {
	c := newCrowd(t, 2, 1, 10)
	c.put(2 * 4)
	c.step(1)
	c.put(2 * 9)
	for id, q := range c.queues { // one is mapped
		entries, err := q.Entries(2, 32)
		if err != nil || entries.Len() != 8 || entries.At(7) != entryAt(int64(2*9+id)) {
			t.Errorf("queue %d: %d entries, %v; want the 8 up to the end of the file", id, entries.Len(), err)
		}
		entries.Release()
	}
}

func TestBuffered_ReplaceNeedsNoMappingAndIsSeenByPut(t *testing.T) {
	c := newCrowd(t, 2, 1, 10)
	c.put(2 * 8)
	q, other := c.queues[1], entryAt(100)
	if err := errors.Join(q.writeBuffer(), q.Put(0, entryAt(1))); err != nil {
		t.Fatal(err)
	}
	maps := c.calls(mmaptest.OpMap)
	err := errors.Join(q.Replace(1, other), q.Put(1, other), q.Put(2, entryAt(5)))
	if err != nil || c.calls(mmaptest.OpMap) != maps {
		t.Errorf("got %v and %d new mappings", err, c.calls(mmaptest.OpMap)-maps)
	}
}

func TestBuffered_PutLimitsTheBuffer(t *testing.T) {
	const limit = maxQueueBufferBytes/EntryBytes + 1
	c := newCrowd(t, 2, 1, 2*limit)
	c.put(2 * limit)
	c.heap.Fail(syscall.ENOSPC, 1, mmaptest.OpWrite)
	if q := c.queues[1]; !errors.Is(q.Put(limit, entryAt(2*limit+1)), syscall.ENOSPC) || q.Max() != limit {
		t.Fatalf("a full buffer that cannot be written has grown to %d entries", q.Max())
	}
	c.put(2)
	if got := c.opt.usage.bufferBytes.Load(); got != EntryBytes {
		t.Errorf("%d bytes in the buffers, want one entry", got)
	}
	c.holds(c.Table, c.records)
}

func TestIdleQueue_GivesItsMappingToAnother(t *testing.T) {
	c := newCrowd(t, 2, 1, 10)
	c.put(4)
	held, err := c.queues[0].Entries(0, 2)
	if err != nil {
		t.Fatal(err)
	}
	c.step(1)
	c.step(2)
	if c.mappings() != 1 || held.At(1) != entryAt(2) {
		t.Fatal("a file was unmapped under its reader")
	}
	held.Release()
	c.step(3)
	if c.holds(c.Table, 4); c.mappings() != 0 {
		t.Fatalf("idle queues have %d mappings", c.mappings())
	}
	for offset := int64(2); offset < 4; offset++ {
		if err := c.queues[1].Put(offset, entryAt(2*offset+1)); err != nil {
			t.Fatal(err)
		}
		c.step(3)
	}
	if c.queues[1].buffered.Load() || c.mappings() != 1 {
		t.Errorf("the queue in use was not mapped; %d mappings", c.mappings())
	}
}

// Readers see every entry while it moves to the files and its queue is mapped and unmapped.
func TestBuffered_ReadersRaceWithWritesAndUnmapping(t *testing.T) {
	const queues, records = 4, 600
	c := newCrowd(t, queues, 1, 40)
	var group sync.WaitGroup
	for id, q := range c.queues {
		group.Go(func() {
			for next := int64(0); next < records/queues; runtime.Gosched() {
				if next >= q.Max() {
					continue
				}
				entries, err := q.Entries(next/2, 50)
				for offset, e := range entries.All() {
					if e != entryAt(offset*queues+int64(id)) {
						t.Errorf("queue %d, offset %d: %+v", id, offset, e)
					}
				}
				entries.Release()
				if e, ok := q.Read(next); err != nil || !ok || e != entryAt(next*queues+int64(id)) {
					t.Errorf("queue %d, offset %d: %+v, %v, %v", id, next, e, ok, err)
				}
				next++
			}
		})
	}
	for hour := 0; c.records < records; hour += 3 {
		var flushing sync.WaitGroup
		flushing.Go(func() { c.step(hour) })
		c.put(30)
		flushing.Wait()
		c.step(hour + 1)
		c.step(hour + 2)
	}
	group.Wait()
	c.step(1000)
	c.holds(c.Table, records)
}
