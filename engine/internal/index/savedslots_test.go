package index

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"commitlab/engine/mmap/mmaptest"
)

// The slots are saved while the writer adds items. Whatever a power cut leaves, recovery starts
// from them unless they have been changed since, and every key is found once.
func TestRecover_ContinuesFromSavedSlots(t *testing.T) {
	const early, all = 100, 600
	l := Layout{Slots: 300, Items: 1000}
	for seed := range uint64(30) {
		b := newFixture(t)
		s := b.open(l)
		addRange := func(from, to int64) {
			for i := from; i < to; i++ {
				add(t, s, i, 1_000_000+100*i, fmt.Sprint("key", i))
			}
		}
		addRange(0, early)
		f := s.Files()[0]
		// The simulated disk cannot sync memory that is being written, so the two take turns.
		b.heap.SetRule(func(op mmaptest.Op, _ string) error {
			if op == mmaptest.OpSyncData && f.Len() == early {
				addRange(early, all/2)
			}
			return nil
		})
		err := s.saveSlots(f)
		if err != nil {
			t.Fatal(err)
		}
		b.heap.SetRule(nil)
		addRange(all/2, all)
		o := b.options(l)
		o.Unclean, o.SlotsSum = true, s.SlotsSum()
		abandon(s)
		b.powerCut(rand.New(rand.NewPCG(seed, 0)))
		changed := seed%3 == 0
		if changed {
			b.patch(f.Name(), l.slotPosition(7), word(all))
		}

		s, err = Load(b.dir, o)
		if err != nil {
			t.Fatal(err)
		}
		kept, err := s.planRecovery()
		if err != nil {
			t.Fatal(err)
		}
		if omitted := kept[0].savedItems == early; omitted == changed {
			t.Errorf("seed %d: recovery omits %d items; slots changed: %v", seed, kept[0].savedItems, changed)
		}
		if err := s.Recover(); err != nil {
			t.Fatal(err)
		}
		addRange(s.EndPhysical(), all)
		for i := range int64(all) {
			if got := find(t, s, fmt.Sprint("key", i), 0, forever); !slices.Equal(got, []int64{i}) {
				t.Fatalf("seed %d: key%d has the candidates %v", seed, i, got)
			}
		}
		audit(t, s)
		closeSet(t, s)
	}
}
