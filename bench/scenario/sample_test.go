package scenario

import (
	"testing"

	"pgregory.net/rapid"
)

func TestSample_SpansTheRunEvenly(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := rapid.IntRange(0, 20*sampleSize).Draw(t, "operations")
		s := newSample[int]()
		for i := range n {
			s.offer(i)
		}
		if n == 0 {
			if len(s.kept) != 0 {
				t.Fatalf("%d items kept from an empty stream", len(s.kept))
			}
			return
		}
		if len(s.kept) < min(n, sampleSize/2) || len(s.kept) > sampleSize {
			t.Fatalf("kept %d of %d items, want %d to %d", len(s.kept), n, min(n, sampleSize/2), sampleSize)
		}
		for i, kept := range s.kept {
			if kept != i*int(s.stride) {
				t.Fatalf("sample item %d is operation %d, want %d with stride %d", i, kept, i*int(s.stride), s.stride)
			}
		}
		if last := s.kept[len(s.kept)-1]; n-last > int(s.stride) {
			t.Fatalf("the last sampled operation is %d of %d, want one of the last %d", last, n, s.stride)
		}
	})
}

func TestSample_DoesNotAllocate(t *testing.T) {
	s := newSample[int]()
	if allocs := testing.AllocsPerRun(10_000, func() { s.offer(0) }); allocs != 0 {
		t.Errorf("%v allocations per operation, want 0", allocs)
	}
}
