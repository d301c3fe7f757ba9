package scenario

import (
	"testing"

	"commitlab/bench/measure"
)

// Each round reads every block once, and the commit log is evicted from the page cache between
// rounds.
func TestColdLookup_EvictsTheLogEveryRound(t *testing.T) {
	s, err := Find("lookup_cold")
	if err != nil {
		t.Fatal(err)
	}
	instance := s.New(small(t, s, func(p *Spec) { p.MaxBytes = 3 << 20 }))
	if err := instance.Setup(t.Context()); err != nil {
		t.Fatal(err)
	}
	c := instance.(*coldLookup)
	if got, want := c.cache.Blocks, 3<<20/coldBlockBytes+1; got < want-1 || got > want {
		t.Errorf("%d blocks, want %d or one less", got, want)
	}
	w := measure.NewWorker(0, 1, s.Ops[0], s.Ops[1:]...)
	const rounds = 3
	for range rounds {
		read := make(map[int]bool)
		for range c.cache.Blocks {
			if err := c.Op(w); err != nil {
				t.Fatal(err)
			}
			read[c.order[c.next.Load()-1]] = true
		}
		if len(read) != c.cache.Blocks {
			t.Errorf("%d of %d blocks were read in a round", len(read), c.cache.Blocks)
		}
	}
	stats := c.cache
	if stats.Rounds != rounds {
		t.Errorf("evicted %d times, want %d", stats.Rounds, rounds)
	}
	if err := c.Close(); err != nil {
		t.Fatal(err)
	}
	switch {
	case stats.Unknown != "":
		t.Skipf("the kernel cannot report cached pages: %s", stats.Unknown)
	case stats.LeftBytes >= stats.FilledBytes:
		t.Skip("the temporary directory is on a file system that cannot evict pages, such as tmpfs")
	case stats.FilledBytes < stats.LogBytes || stats.LeftBytes > stats.LogBytes/4:
		t.Errorf("the commit log was not evicted from the page cache: %+v", stats)
	}
}
