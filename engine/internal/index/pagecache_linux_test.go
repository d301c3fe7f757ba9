package index

import (
	"os"
	"testing"
	"time"
)

func TestSearch_DoesNotGrowThePageCacheBeyondItsBudget(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for -short")
	}
	const files, perFile, budget = 4, 50_000, 256 << 10
	b := newRealBed(t)
	o := b.options(Layout{Slots: perFile, Items: perFile + 1})
	woken := false
	o.CachedBytes, o.Wake = budget, func() { woken = true }
	s := b.openWith(o)
	step := func() {
		woken = false
		if _, err := s.Step(time.Time{}); err != nil {
			t.Fatal(err)
		}
	}
	// The newest files may stay cached, because items are dropped only in whole huge pages.
	cachedOfOldest := func() (bytes int64) {
		f, page := s.Files()[0], int64(os.Getpagesize())
		for position := int64(0); position < f.seg.Size(); position += page {
			if resident, err := f.seg.Resident(position, 1); err != nil {
				t.Fatal(err)
			} else if resident {
				bytes += page
			}
		}
		return bytes
	}
	for i := range int32(files * perFile) {
		if err := s.Put(i, int64(i), 1); err != nil {
			t.Fatal(err)
		}
	}
	for range files + 1 { // each step syncs one file
		step()
	}
	if err := s.Files()[0].seg.Evict(); err != nil || cachedOfOldest() > budget {
		t.Skipf("needs a temporary directory on a disk; error %v", err)
	}

	for i := range int32(500) {
		search(t, s, i*7919%perFile, 0, forever)
		if woken {
			step()
		}
	}

	if cached := cachedOfOldest(); cached > budget {
		t.Errorf("%d bytes of the oldest file are cached, want at most %d", cached, budget)
	}
}
