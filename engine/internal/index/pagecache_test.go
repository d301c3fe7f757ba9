package index

import (
	"os"
	"slices"
	"testing"
	"time"

	"commitlab/engine/mmap"
)

// A readCounter is a mapper that counts the calls of ReadAt and Resident.
type readCounter struct {
	mmap.Mapper
	reads, asks  int
	evictedBelow int64 // the position before which its files seem to be uncached
}

type countedRegion struct {
	mmap.Region
	counter *readCounter
}

func (c *readCounter) Map(f *os.File, length int64, p mmap.Prot) (mmap.Region, error) {
	region, err := c.Mapper.Map(f, length, p)
	return countedRegion{region, c}, err
}

func (r countedRegion) ReadAt(p []byte, off int64) (int, error) {
	r.counter.reads++
	return r.Region.ReadAt(p, off)
}

func (r countedRegion) Resident(off, _ int64) (bool, error) {
	r.counter.asks++
	return off >= r.counter.evictedBelow, nil
}

// Searches use the mapping until the kernel has evicted a part of the file. They then read that part
// with system calls.
func TestStep_NoticesWhatTheKernelHasEvicted(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for -short")
	}
	const items = 300_000 // 6 MB
	b := newFixture(t)
	layout := Layout{Slots: items, Items: items + 1} // one item per chain
	o := b.options(layout)
	counter := &readCounter{Mapper: o.Files.Mapper}
	o.WatchPageCache, o.Files.Mapper = true, counter
	s := b.openWith(o)
	for i := range int32(items) {
		if err := s.Put(i, int64(i), 1); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		evictedBelow           int64
		oldestReads, lastReads int // for the slot and the item
	}{{0, 0, 0}, {layout.slotsEnd() + 1, 2, 1}, {layout.FileBytes(), 2, 2}} {
		counter.evictedBelow = c.evictedBelow
		if _, err := s.Step(time.Time{}); err != nil {
			t.Fatal(err)
		}
		for hash, want := range map[int32]int{1: c.oldestReads, items - 1: c.lastReads} {
			counter.reads = 0
			if got := search(t, s, hash, 0, forever); !slices.Equal(got, []int64{int64(hash)}) || counter.reads != want {
				t.Errorf("evicted below %d: found %v with %d point reads, want %d with %d",
					c.evictedBelow, got, counter.reads, hash, want)
			}
		}
	}
}

func TestStep_WatchesManyFilesInTurn(t *testing.T) {
	const files = 5 * maxWatchedFiles
	b := newFixture(t)
	layout := Layout{Slots: 1, Items: 2} // one item in each file
	o := b.options(layout)
	counter := &readCounter{Mapper: o.Files.Mapper}
	o.WatchPageCache, o.Files.Mapper = true, counter
	s := b.openWith(o)
	step := func() {
		counter.asks = 0
		if _, err := s.Step(time.Time{}); err != nil {
			t.Fatal(err)
		}
		if limit := 3 * (maxWatchedFiles + 1); counter.asks > limit {
			t.Fatalf("a step asked %d times about %d files, want at most %d", counter.asks, len(s.Files()), limit)
		}
	}
	for i := range int64(files) {
		if err := s.Put(1, i, i+1); err != nil {
			t.Fatal(err)
		}
		step()
	}
	counter.evictedBelow = layout.FileBytes()
	for range files / maxWatchedFiles {
		step()
	}
	for i, f := range s.Files() {
		if !f.slotsAreCold.Load() {
			t.Errorf("the eviction of file %d was not noticed", i)
		}
	}
}
