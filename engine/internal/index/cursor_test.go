package index

import (
	"slices"
	"sort"
	"testing"

	"commitlab/engine/message"
)

// SizeHint is the distance to the next record that has a key. The records are 100, 250 and 1000
// bytes apart, have one to five keys, and fill two files of eleven items.
func TestSizeHint_IsDistanceToNextRecord(t *testing.T) {
	s := newFixture(t).open(Layout{Slots: 3, Items: 12})
	add(t, s, 0, 1000, "k", "a")
	add(t, s, 100, 1000, "k")
	add(t, s, 350, 1000, "k", "b", "c", "d", "e")  // as many keys after k as SizeHint examines
	add(t, s, 1350, 1000, "b", "c", "d", "e", "k") // the first file ends with d
	add(t, s, 2350, 1000, "k")
	for key, want := range map[string][][2]int64{
		"k": {{2350, 0}, {1350, 1000}, {350, 0}, {100, 250}, {0, 100}},
		"d": {{1350, 0}, {350, 1000}},
	} {
		c := s.Search(message.KeyHash("T", key), 0, forever)
		var got [][2]int64
		for c.Next() {
			got = append(got, [2]int64{c.Physical(), c.SizeHint()})
		}
		if err := c.Err(); err != nil {
			t.Fatal(err)
		}
		c.Release()
		if !slices.Equal(got, want) {
			t.Errorf("candidates of %s with their size hints %v, want %v", key, got, want)
		}
	}
}

// page returns up to limit candidates of the key "k" below a log offset, and the number of newer
// items that the cursor had to visit.
func page(t *testing.T, s *Set, below int64, limit int) (offsets []int64, passed int) {
	t.Helper()
	c := s.Search(message.KeyHash("T", "k"), 0, forever)
	defer c.Release()
	c.Below(below)
	for len(offsets) < limit && c.Next() {
		offsets = append(offsets, c.Physical())
	}
	if c.Err() != nil || c.Fault() != nil {
		t.Fatal(c.Err(), c.Fault())
	}
	return offsets, c.passed
}

// The key shares its slot with others, is missing from some records and occurs twice in others.
// Some records span two files.
func TestBelow_MakesPagingLinear(t *testing.T) {
	s := newRealBed(t).open(Layout{Slots: 2, Items: 1001})
	var want []int64 // newest first
	for i := range int64(2000) {
		keys := [][]string{{"k"}, {"a", "b", "k"}, {"c"}, {"k", "d", "k"}, {"k", "e"}}[i%5]
		add(t, s, 10*i, 1000+i, keys...)
		if slices.Contains(keys, "k") {
			want = slices.Insert(want, 0, 10*i)
		}
	}
	for below := int64(-5); below <= 20_000; below += 5 {
		first := sort.Search(len(want), func(i int) bool { return want[i] < below })
		got, passed := page(t, s, below, 3)
		if !slices.Equal(got, want[first:min(first+3, len(want))]) {
			t.Fatalf("below %d: got %v", below, got)
		}
		if endsAPage := first > 0 && want[first-1] == below; endsAPage && passed > 2*seekAfterItems {
			t.Fatalf("below %d: the cursor passed over %d items", below, passed)
		}
	}
}
