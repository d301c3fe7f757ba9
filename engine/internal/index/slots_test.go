package index

import (
	"fmt"
	"slices"
	"testing"
)

// slotsInFile reports whether the newest file, as another process would see it, has valid slots.
func slotsInFile(s *Set) bool { return faultsOf(s.layout, s.lastNonEmptyFile().mapped) == nil }

func TestPut_WritesSlotsOnlyWhenTheFileIsFullOrSynced(t *testing.T) {
	b := newFixture(t)
	s := b.open(small)
	for i := range small.Items - 1 {
		if i == 20 { // the slots of an existing file are kept in memory too
			closeSet(t, s)
			if s = b.open(small); !slotsInFile(s) {
				t.Error("Close did not write the slots")
			}
		}
		var before []byte
		if i > 0 {
			before = slices.Clone(s.lastNonEmptyFile().mapped[HeaderBytes:small.itemPosition(0)])
		}
		add(t, s, int64(i), 1000, fmt.Sprint("key", i))
		if f := s.lastNonEmptyFile(); i > 0 && !f.full.Load() &&
			!slices.Equal(before, f.mapped[HeaderBytes:small.itemPosition(0)]) {
			t.Fatalf("key %d changed the slots in the file", i)
		}
		if got := find(t, s, "key0", 0, forever); !slices.Equal(got, []int64{0}) {
			t.Fatalf("after key %d, the first key leads to %v", i, got)
		}
	}
	if !s.lastNonEmptyFile().full.Load() || !slotsInFile(s) {
		t.Error("the full file does not have its slots")
	}
}

// After a crash, RocketMQ discards only the files that end after the last durable one.
func TestPut_WritesSlotsOfAFileThatRocketMQWouldKeep(t *testing.T) {
	s := newFixture(t).open(small)
	for i := range small.Items - 1 {
		add(t, s, int64(i), 1000, fmt.Sprint("key", i))
	}
	for i, storeMs := range []int64{1000, 1001, 999, 1002} {
		add(t, s, int64(small.Items+i), storeMs, fmt.Sprint("later", i))
		if got := slotsInFile(s); got != (storeMs <= 1000) {
			t.Errorf("the file ends at %d, and has current slots: %v", storeMs, got)
		}
	}
}

func TestRecover_RestoresSlotsEvenIfTheKillWentUnnoticed(t *testing.T) {
	b := newRealBed(t)
	s := b.open(small)
	for i := range 5 {
		add(t, s, int64(i), 1000, fmt.Sprint("key", i))
	}
	killed := s.lastNonEmptyFile()
	abandon(s)
	killed.close()
	if got := find(t, b.open(small), "key2", 0, forever); !slices.Equal(got, []int64{2}) {
		t.Errorf("the key leads to %v", got)
	}
}

func TestLayout_IsFoundWhileTheSlotsAreInMemory(t *testing.T) {
	for _, l := range []Layout{small, {Slots: 50, Items: 200}, {Slots: 101, Items: 40}} {
		for _, first := range []int64{0, 700} {
			b := newRealBed(t)
			s := b.open(l)
			for i := range int64(5) {
				add(t, s, first+i*100, 1000, fmt.Sprint("a", i), fmt.Sprint("b", i), fmt.Sprint("c", i))
				listed, _, err := List(b.dir)
				if err != nil {
					t.Fatal(err)
				}
				if got, ok, err := listed[0].Layout(Layout{}); got != l || !ok || err != nil {
					t.Errorf("%d records from offset %d: got %+v, %v, %v; want %+v", i+1, first, got, ok, err, l)
				}
			}
		}
	}
}
