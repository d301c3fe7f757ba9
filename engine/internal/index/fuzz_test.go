package index

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"commitlab/engine/message"
)

// For any file contents, Load, Search and Put must not panic, a search must take no more steps than
// there are items, and added keys must be found. After an unclean shutdown the recovered file must
// also pass Audit.
func FuzzFile(f *testing.F) {
	if testing.Short() {
		f.Skip("too slow for -short")
	}
	l := Layout{Slots: 5, Items: 40}
	b := newFixture(f)
	s := b.open(l)
	for i := range int64(30) {
		add(f, s, i*100, 1_000_000+i*800, fmt.Sprint("k", i%7))
	}
	recoverable := bytes.Clone(s.Files()[0].mapped)
	for _, unclean := range []bool{false, true} {
		f.Add(recoverable, unclean)
		f.Add([]byte{}, unclean)
		f.Add(recoverable[:300], unclean)
		fields := []int{
			countAt,
			l.slotPosition(2),
			l.itemPosition(5) + previousAt,
			l.itemPosition(9) + hashAt,
			endPhysicalAt,
			beginTimeAt,
			l.itemPosition(1) + secondsAt,
		}
		for _, at := range fields {
			for _, v := range []int32{0, -1, 9, 1 << 30} {
				bad := bytes.Clone(recoverable)
				copy(bad[at:], word(v))
				f.Add(bad, unclean)
			}
		}
	}
	random := rand.New(rand.NewPCG(1, 0))
	for range 300 {
		bad := bytes.Clone(recoverable)
		for range 1 + random.IntN(4) {
			copy(bad[4*random.IntN(len(bad)/4):], word(int32(random.Uint32())>>random.IntN(32)))
		}
		f.Add(bad, random.IntN(2) == 0)
	}
	f.Fuzz(func(t *testing.T, content []byte, unclean bool) {
		b := newFixture(t)
		file := make([]byte, l.FileBytes())
		copy(file, content)
		if err := os.WriteFile(filepath.Join(b.dir, "20261129225216638"), file, 0o644); err != nil {
			t.Fatal(err)
		}
		o := b.options(l)
		o.Unclean = unclean
		s, err := Open(b.dir, o)
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		if unclean {
			for _, f := range s.Files() {
				l.Audit(f.contents(), false, func(what string) { t.Fatal(what) })
			}
		}
		for slot := range int32(l.Slots) {
			for _, hash := range []int32{slot, message.KeyHash("T", fmt.Sprint("k", slot))} {
				steps := 0
				for c := s.Search(hash, 0, forever); c.Next(); {
					if steps++; steps > l.Items {
						t.Fatalf("more than %d candidates", l.Items)
					}
				}
			}
		}
		from := s.EndPhysical()
		if from > 1<<62 {
			return // the file is full
		}
		for i := range int64(50) {
			if err := s.Put(int32(i), max(from, 0)+1+i, 2_000_000); err != nil {
				t.Fatal(err)
			}
			if got := search(t, s, int32(i), 0, forever); len(got) == 0 || got[0] != max(from, 0)+1+i {
				t.Fatalf("hash %d: candidates %v, the newest was put at %d", i, got, max(from, 0)+1+i)
			}
		}
		if err := s.Truncate(max(from, 0)); err != nil {
			t.Fatal(err)
		}
		if end := s.EndPhysical(); end >= max(from, 0) && end != -1 {
			t.Fatalf("end is %d after truncation at %d", end, from)
		}
	})
}

// Any bytes must decode to a header, slots and items that encode to the same bytes. A file that
// passes Audit must have its items in log order.
func FuzzLayout(f *testing.F) {
	l := Layout{Slots: 3, Items: 5}
	b := newFixture(f)
	s := b.open(l)
	for i := range int64(4) {
		add(f, s, i*100, 1_000_000+i*800, fmt.Sprint("k", i%2))
	}
	f.Add(bytes.Clone(s.Files()[0].mapped), byte(3), byte(5))
	f.Add(make([]byte, 200), byte(1), byte(2))
	f.Add(bytes.Repeat([]byte{0xFF}, 300), byte(4), byte(6))
	f.Fuzz(func(t *testing.T, content []byte, slots, items byte) {
		l := Layout{Slots: int(slots), Items: int(items)}
		if l.Check() != nil {
			return
		}
		b := make([]byte, l.FileBytes())
		copy(b, content)
		again := make([]byte, len(b))
		encodeHeader(again, DecodeHeader(b))
		for slot := range l.Slots {
			copy(again[l.slotPosition(slot):], word(l.Slot(b, slot)))
		}
		for n := range l.Items {
			encodeItem(again[l.itemPosition(n):], l.Item(b, n))
		}
		if !bytes.Equal(again, b) {
			t.Fatalf("%x\nencodes to %x", b, again)
		}
		if len(faultsOf(l, b)) > 0 {
			return
		}
		before := int64(-1)
		for n := 1; n < int(DecodeHeader(b).Count); n++ {
			item := l.Item(b, n)
			if item.Physical < before || item.Hash < 0 || item.Previous >= int32(n) {
				t.Fatalf("item %d passes: %+v after one at %d", n, item, before)
			}
			before = item.Physical
		}
	})
}
