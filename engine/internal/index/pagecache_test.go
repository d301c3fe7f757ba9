package index

import (
	"os"
	"slices"
	"testing"
	"time"

	"commitlab/engine/mmap"
)

// A readCounter is a mapper that counts the calls of ReadAt.
type readCounter struct {
	mmap.Mapper
	reads int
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

// Searches find old items, and the slots of old files, with point reads. Recent items need none.
func TestStep_DropsOldItemsFromThePageCache(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for -short")
	}
	const items, perFile = 600_000, 350_000 // 12 MB in all
	b := newFixture(t)
	o := b.options(Layout{Slots: items, Items: perFile + 1}) // one item per chain
	counter := &readCounter{Mapper: o.Files.Mapper}
	o.CachedBytes, o.Files.Mapper = 1<<20, counter
	s := b.openWith(o)
	for i := range int32(items) {
		if err := s.Put(i, int64(i), 1); err != nil {
			t.Fatal(err)
		}
	}
	for range 2 { // the first step makes the data clean
		if _, err := s.Step(time.Time{}); err != nil {
			t.Fatal(err)
		}
	}
	// Every search also reads a slot of the older file.
	for hash, want := range map[int32]int{0: 2, perFile - 1: 2, perFile + 150_000: 2, items - 1: 1} {
		counter.reads = 0
		if got := search(t, s, hash, 0, forever); !slices.Equal(got, []int64{int64(hash)}) || counter.reads != want {
			t.Errorf("item %d: found %v with %d point reads, want it with %d", hash, got, counter.reads, want)
		}
	}
}

// The index borrows memory for the keys of retained records, and keeps slots longer than items.
func TestStep_CachesWhatSearchesNeedMost(t *testing.T) {
	const files, perFile = 8, 1000
	layout := Layout{Slots: perFile, Items: perFile + 1} // one item per chain
	size := layout.FileBytes()
	for name, c := range map[string]struct {
		loan  int64
		reads int
	}{
		"everything fits":              {2 * files * size, 0},
		"all slots and some items fit": {files*int64(layout.itemPosition(0)) + 3*perFile*ItemBytes, files - 3},
		"nothing fits":                 {0, 2*files - 1},
	} {
		t.Run(name, func(t *testing.T) {
			b := newFixture(t)
			o := b.options(layout)
			counter := &readCounter{Mapper: o.Files.Mapper}
			o.CachedBytes, o.MaxBorrowedBytes, o.Files.Mapper = 1, max(c.loan-1, 0), counter
			s := b.openWith(o)
			for i := range int32(files * perFile) {
				if err := s.Put(i, int64(i), 1); err != nil {
					t.Fatal(err)
				}
			}
			for range files + 1 { // each step syncs one file
				if _, err := s.Step(time.Time{}); err != nil {
					t.Fatal(err)
				}
			}
			counter.reads = 0
			got := search(t, s, 7, 0, forever)
			if !slices.Equal(got, []int64{7}) || counter.reads != c.reads {
				t.Errorf("found %v with %d point reads, want [7] with %d", got, counter.reads, c.reads)
			}

			if _, err := s.DeleteBefore(files*perFile-perFile/10, time.Time{}, 0); err != nil {
				t.Fatal(err)
			}
			if borrowed := s.BorrowedBytes(); borrowed > size/2 {
				t.Errorf("borrows %d bytes for a tenth of a file of %d bytes", borrowed, size)
			}
		})
	}
}
