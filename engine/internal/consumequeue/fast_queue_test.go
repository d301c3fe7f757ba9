package consumequeue

import (
	"os"
	"testing"

	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap"
)

// A populateCounter counts the ranges that are prefaulted for writing.
type populateCounter struct {
	mmap.Region
	count *int
}

func (r populateCounter) Map(f *os.File, length int64, p mmap.Prot) (_ mmap.Region, err error) {
	r.Region, err = mmap.OS.Map(f, length, p)
	return r, err
}

func (r populateCounter) Populate(pos, n int64, mode mmap.PopulateMode) error {
	if mode == mmap.PopulateWrite {
		*r.count++
	}
	return r.Region.Populate(pos, n, mode)
}

func TestPut_PrefaultsOnlyAQueueThatGrowsFast(t *testing.T) {
	const entries = 5 * groupBytes / EntryBytes
	for name, c := range map[string]struct {
		syncEvery int64
		groups    int
	}{
		"fast": {entries, 3}, // all but the first group of the file and the last
		"slow": {fastBytes / EntryBytes / 2, 0},
	} {
		t.Run(name, func(t *testing.T) {
			var groups int
			o := onDisk(entries)
			o.WriteBack, o.Files.Allocate = true, segment.Incremental
			o.Files.Mapper = populateCounter{count: &groups}
			q := openQueue(t, t.TempDir(), o)
			put(t, q, 0, 1)
			for n := int64(1); n < entries; n++ {
				put(t, q, n, n+1)
				if n%1000 == 0 {
					q.writeProtect()
				}
				if n%c.syncEvery == 0 {
					if _, err := q.Sync(Everything); err != nil {
						t.Fatal(err)
					}
				}
			}
			if groups != c.groups {
				t.Errorf("%d groups of pages were prefaulted, want %d", groups, c.groups)
			}
			wantRange(t, reopen(t, q, o), 0, entries)
		})
	}
}
