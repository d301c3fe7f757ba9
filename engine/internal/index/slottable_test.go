package index

import (
	"bytes"
	"testing"
)

// Repair clears every slot that has no items, whether or not nearby slots are in use.
func TestRepair_ClearsSlotsWithoutItems(t *testing.T) {
	const slots = 10_000 // ten pages
	l := Layout{Slots: slots, Items: 100}
	for _, used := range [][]int32{{5}, {5, 2000, 9999}, {1023, 1024}} {
		for _, stale := range []int{0, 6, 1022, 1025, 4095, 7000, 9998} {
			b := newRealBed(t)
			s := b.open(l)
			for i, slot := range used {
				if err := s.Put(slot, int64(i), 1000); err != nil {
					t.Fatal(err)
				}
			}
			name := s.Files()[0].Name()
			closeSet(t, s)
			b.patch(name, l.slotPosition(stale), word(1))
			s = b.openUnclean(l, 0)
			for i, slot := range used[:s.Files()[0].Len()] {
				if got := search(t, s, slot, 0, forever); len(got) != 1 || got[0] != int64(i) {
					t.Errorf("slots %v, stale %d: slot %d leads to %v", used, stale, slot, got)
				}
			}
			if err := s.Sync(); err != nil {
				t.Fatal(err)
			}
			if got := l.Slot(s.Files()[0].mapped, stale); got != 0 {
				t.Errorf("slots %v: slot %d still leads to item %d", used, stale, got)
			}
			closeSet(t, s)
		}
	}
}

func TestRepair_WritesNothingIfOnlyTheSlotsAreLost(t *testing.T) {
	b := newRealBed(t)
	l := Layout{Slots: 10_000, Items: 100}
	s := b.open(l)
	add(t, s, 7, 1000, "key")
	killed := s.Files()[0]
	defer killed.close()
	before := bytes.Clone(killed.mapped)
	abandon(s)
	s = b.openUnclean(l, 0)
	if !bytes.Equal(s.Files()[0].mapped, before) {
		t.Error("the file has changed")
	}
	if found := find(t, s, "key", 0, forever); len(found) != 1 || found[0] != 7 {
		t.Errorf("the key leads to %v", found)
	}
}
