// Reads take their state from a sync.Pool, which drops a random quarter of its items under the race
// detector.

//go:build !race

package scenario

import (
	"fmt"
	"math"
	"slices"
	"testing"

	. "commitlab/engine"
)

// Reads that reuse the caller's result allocate no memory.
func TestReads_DoNotAllocate(t *testing.T) {
	s := openStore(t, scratch(t), small(Options{CommitLogFileBytes: 1 << 20}))
	for i := range 90 {
		m := keyedMessage("topic", fmt.Sprintf("U%d", i), "hot other", body(i))
		m.Properties = append(m.Properties, "TAGS\x01tag\x02"...)
		put(t, s, m)
	}
	dispatched(t, s)
	failed := 0
	var result GetResult
	var filter Filter = Tags("tag")
	var found QueryResult
	batch := slices.Repeat([]Query{{Topic: "topic", Key: "U40", Limit: 1}}, queryGroupSize+1)
	query := func(want int, queries ...Query) {
		if err := s.Query(&found, queries...); err != nil || len(found.Messages) != want {
			failed++
		}
	}
	defer found.Release()
	for name, read := range map[string]func(){
		"Get": func() {
			if err := s.Get(&result, "topic", 0, 10, 32, nil); err != nil || len(result.Messages) != 32 {
				failed++
			}
			result.Release()
		},
		"Get with a filter": func() {
			if err := s.Get(&result, "topic", 0, 10, 32, filter); err != nil || len(result.Messages) != 32 {
				failed++
			}
			result.Release()
		},
		"Query, one hit":   func() { query(1, Query{Topic: "topic", Key: "U40", Limit: 32}) },
		"Query, many hits": func() { query(32, Query{Topic: "topic", Key: "hot", Limit: 32}) },
		"Query, miss":      func() { query(0, Query{Topic: "topic", Key: "missing", Limit: 32}) },
		"Query, batch":     func() { query(len(batch), batch...) },
		"OffsetByTime": func() {
			if _, err := s.OffsetByTime("topic", 0, 1, Lower); err != nil {
				failed++
			}
		},
	} {
		if n := allocationsOf(read); n != 0 {
			t.Errorf("%s: %v allocations, want none", name, n)
		}
	}
	if failed > 0 {
		t.Errorf("%d reads failed", failed)
	}
}

func TestAt_AllocatesOnlyItsMessage(t *testing.T) {
	for _, how := range coldReads {
		o := small(newPageCache().neverCached(Options{ColdRead: how, ColdAfterBytes: 1}))
		s := openStore(t, scratch(t), o)
		p := put(t, s, newMessage("t", 0, text("long", 9000)))
		if n := allocationsOf(func() {
			v, err := s.At(p.PhysicalOffset)
			if err != nil {
				t.Error(err)
			}
			v.Release()
		}); n != 1 {
			t.Errorf("%s: %v allocations per read, want 1", how, n)
		}
	}
}

// allocationsOf returns the allocations of one call of f. AllocsPerRun also counts those of the
// store's background loops, so the lowest of several rounds is used.
func allocationsOf(f func()) float64 {
	lowest := math.Inf(1)
	for round := 0; round < 10 && lowest > 0; round++ {
		lowest = min(lowest, testing.AllocsPerRun(100, f))
	}
	return lowest
}
