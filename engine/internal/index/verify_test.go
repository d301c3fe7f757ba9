package index

import (
	"bytes"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// A sample is the content of an index file, with the records that each hash must find.
type sample struct {
	layout  Layout
	content []byte
	offsets map[int32][]int64 // newest first
}

const sampleRecordBytes = 1000

func sampleTime(offset int64) int64 { return 1_000_000 + 3*offset }

// newSample returns a file with the given number of items. Each key has several of them.
func newSample(t *testing.T, l Layout, items int) sample {
	b := newFixture(t)
	s := b.open(l)
	random := rand.New(rand.NewPCG(1, 2))
	hashes := []int32{int32(5 * l.Slots)} // a zeroed hash belongs to the same slot as this one
	for range items / 3 {
		hashes = append(hashes, random.Int32())
	}
	u := sample{layout: l, offsets: make(map[int32][]int64)}
	for i := range int64(items) {
		hash, offset := hashes[random.IntN(len(hashes))], i*sampleRecordBytes
		if err := s.Put(hash, offset, sampleTime(offset)); err != nil {
			t.Fatal(err)
		}
		u.offsets[hash] = slices.Insert(u.offsets[hash], 0, offset)
	}
	u.content = bytes.Clone(s.Files()[0].contents())
	closeSet(t, s)
	return u
}

// open opens a copy of the sample with a changed content, as after a clean shutdown.
func (u sample) open(b *fixture, change func(content []byte)) *Set {
	content := bytes.Clone(u.content)
	change(content)
	for _, name := range b.names() {
		if err := os.Remove(filepath.Join(b.dir, name)); err != nil {
			b.t.Fatal(err)
		}
	}
	if err := os.WriteFile(filepath.Join(b.dir, "20261129225216638"), content, 0o600); err != nil {
		b.t.Fatal(err)
	}
	s, err := Open(b.dir, b.options(u.layout))
	if err != nil {
		b.t.Fatal(err)
	}
	return s
}

// missesSilently reports whether a search misses a record without a sign of corruption. A wrong
// candidate is such a sign, because the caller reads its record. The records that recovery has
// dropped do not count, because they are indexed again.
func (u sample) missesSilently(s *Set, byTime bool) bool {
	for hash, offsets := range u.offsets {
		for _, offset := range offsets {
			c := s.Search(hash, 0, forever)
			if byTime {
				c = s.Search(hash, sampleTime(offset), sampleTime(offset))
			}
			noticed := offset > s.EndPhysical()
			for c.Next() {
				noticed = noticed || c.Physical() == offset || !slices.Contains(offsets, c.Physical())
			}
			if !noticed && c.Fault() == nil {
				return true
			}
		}
	}
	return false
}

// The layouts put the boundaries of the sectors at every field of an item, and of the last item.
func TestSearch_NoticesAnyZeroedSector(t *testing.T) {
	b := newFixture(t)
	for slots := 301; slots <= 305; slots++ {
		for _, items := range []int{91, 142} {
			for _, room := range []int{0, 10} {
				u := newSample(t, Layout{Slots: slots, Items: 1 + items + room}, items)
				for from := 0; from < len(u.content); from += sectorBytes {
					s := u.open(b, func(b []byte) { clear(b[from:min(from+sectorBytes, len(b))]) })
					if u.missesSilently(s, false) {
						t.Errorf("%+v with %d items: the sector at %d is not noticed", u.layout, items, from)
					}
					s.Close()
				}
			}
		}
	}
}

// A changed link cannot be noticed if it is still a possible one: if it ends its chain, or skips
// items within it.
func TestSearch_NoticesAChangedBitUnlessALinkStaysPossible(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for -short")
	}
	l := Layout{Slots: 7, Items: 16}
	u, b := newSample(t, l, l.capacity()), newFixture(t)
	slotOfItem := func(n int32) int { return l.SlotOf(l.Item(u.content, int(n)).Hash) }
	for bit := range 8 * len(u.content) {
		at, mask := bit/8, byte(1)<<(bit%8)
		isSlot := at >= HeaderBytes && at < l.itemPosition(0)
		isLink := at >= l.itemPosition(0) && (at-l.itemPosition(0))%ItemBytes >= previousAt
		if (isSlot || isLink) && at%4 == 3 {
			was, is := int32(u.content[at]), int32(u.content[at]^mask)
			if is == noItem || is < was && slotOfItem(is) == slotOfItem(was) {
				continue
			}
		}
		s := u.open(b, func(b []byte) { b[at] ^= mask })
		if u.missesSilently(s, false) {
			t.Errorf("bit %d of byte %d is not noticed", bit%8, at)
		}
		s.Close()
	}
}

func TestSearch_FindsAnItemWhoseTimeIsOutOfOrder(t *testing.T) {
	l := Layout{Slots: 7, Items: 31}
	u, b := newSample(t, l, l.capacity()), newFixture(t)
	for bit := 2; bit < 32; bit++ { // the items are three seconds apart
		s := u.open(b, func(b []byte) { b[l.itemPosition(20)+secondsAt+3-bit/8] ^= 1 << (bit % 8) })
		if u.missesSilently(s, true) {
			t.Errorf("bit %d: a search by time misses a record", bit)
		}
		s.Close()
	}
}

// RocketMQ before 4.7.1 counts items instead of used slots. A later writer continues from that number.
func TestSearch_AcceptsAnyNumberOfUsedSlotsInTheHeader(t *testing.T) {
	const items = 30
	for _, room := range []int{0, 10} {
		for _, usedSlots := range []int32{items, items - 5} {
			u, b := newSample(t, Layout{Slots: 2000, Items: 1 + items + room}, items), newFixture(t)
			s := u.open(b, func(b []byte) { copy(b[usedSlotsAt:], word(usedSlots)) })
			for hash := range int32(u.layout.Slots) {
				search(t, s, hash, 0, forever)
			}
			if n := b.log.warnings(""); n > 0 || s.Snapshot().Items != items {
				t.Errorf("room %d, %d used slots: %d warnings and %d items", room, usedSlots, n, s.Snapshot().Items)
			}
			s.Close()
		}
	}
}

func TestFrom_ReportsAnOffsetThatOnlyLooksDeleted(t *testing.T) {
	l := Layout{Slots: 1, Items: 31}
	u, b := newSample(t, l, l.capacity()), newFixture(t)
	s := u.open(b, func(b []byte) { copy(b[l.itemPosition(20)+physicalAt+4:], word(2*sampleRecordBytes)) })
	defer s.Close()
	older := l.Item(u.content, 15)
	c := s.Search(older.Hash, 0, forever)
	c.From(10 * sampleRecordBytes)
	var got []int64
	for c.Next() {
		got = append(got, c.Physical())
	}
	if c.Fault() == nil || !slices.Contains(got, older.Physical) {
		t.Errorf("got %v and the fault %v; want %d among them, and a fault", got, c.Fault(), older.Physical)
	}
}
