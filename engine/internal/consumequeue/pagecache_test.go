package consumequeue

import (
	"os"
	"testing"

	"commitlab/engine/mmap"
)

// A dropCounter is a mapper that counts the bytes that are removed from its mappings.
type dropCounter struct {
	mmap.Mapper
	bytes int64
}

type dropCountedRegion struct {
	mmap.Region
	counter *dropCounter
}

func (c *dropCounter) Map(f *os.File, length int64, p mmap.Prot) (mmap.Region, error) {
	region, err := c.Mapper.Map(f, length, p)
	return dropCountedRegion{region, c}, err
}

func (r dropCountedRegion) Advise(off, n int64, a mmap.Advice) error {
	if a == mmap.DontNeed {
		r.counter.bytes += n
	}
	return r.Region.Advise(off, n, a)
}

func TestSync_DropsOldEntriesFromThePageCache(t *testing.T) {
	const entries, cached = 50_000, 10_000
	o, heap := onHeap(15_000)
	counter := &dropCounter{Mapper: heap}
	o.Files.Mapper, o.CachedLogBytes = counter, cached*recordBytes
	q := openQueue(t, t.TempDir(), o)
	for from := int64(0); from < entries; from += cached {
		put(t, q, from, from+cached)
		if _, err := q.Sync(1); err != nil {
			t.Fatal(err)
		}
	}
	const old = (entries - cached) * EntryBytes
	if counter.bytes > old || counter.bytes < old-2*evictChunkBytes {
		t.Errorf("%d bytes were dropped, want nearly all of the %d old ones", counter.bytes, old)
	}
}
