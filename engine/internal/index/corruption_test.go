package index

import (
	"encoding/binary"
	"fmt"
	"slices"
	"testing"
	"time"

	"commitlab/engine/message"
)

// chained returns a fixture with one closed file whose n keys all hash to slot 0, and the name of
// that file.
func chained(t *testing.T, l Layout, n int) (*fixture, string) {
	t.Helper()
	b := newFixture(t)
	s := b.open(l)
	for i := range n {
		if err := s.Put(int32(i*l.Slots), int64(i)*100, 1000); err != nil {
			t.Fatal(err)
		}
	}
	name := s.Files()[0].Name()
	closeSet(t, s)
	return b, name
}

func word(v int32) []byte { return binary.BigEndian.AppendUint32(nil, uint32(v)) }

// apache/rocketmq#8018: corrupt links in an index file can make a lookup loop forever. The file
// is full, because Recover would repair the slots of any other.
func TestSearch_StopsAtACorruptLink(t *testing.T) {
	l := Layout{Slots: 4, Items: 21}
	previousOf := func(n int) int { return l.itemPosition(n) + previousAt }
	type patch struct {
		at   int
		link int32
	}
	for _, c := range []struct {
		name    string
		patches []patch
	}{
		{"two items lead to each other", []patch{{previousOf(5), 9}, {previousOf(9), 5}}},
		{"an item leads to itself", []patch{{previousOf(7), 7}}},
		{"an item leads to a newer one", []patch{{previousOf(7), 12}}},
		{"an item leads beyond the items", []patch{{previousOf(7), 1 << 30}}},
		{"an item has a negative link", []patch{{previousOf(7), -1}}},
		{"the slot leads beyond the items", []patch{{l.slotPosition(0), 21}}},
		{"the slot leads beyond the file", []patch{{l.slotPosition(0), 1 << 30}}},
		{"the slot has a negative link", []patch{{l.slotPosition(0), -5}}},
	} {
		t.Run(c.name, func(t *testing.T) {
			b, name := chained(t, l, 20)
			for _, p := range c.patches {
				b.patch(name, p.at, word(p.link))
			}
			s := b.open(l)
			nobody := int32(l.Slots * 1000)
			for range 3 {
				cursor := s.Search(nobody, 0, forever)
				// Next cannot be interrupted, so only a panic ends an endless loop.
				watchdog := time.AfterFunc(time.Minute, func() { panic(t.Name() + ": the search does not end") })
				if cursor.Next() {
					t.Errorf("candidate %d of a key that nobody has", cursor.Physical())
				}
				watchdog.Stop()
				cursor.Release()
				if !cursor.Corrupt() {
					t.Error("the cursor does not say that the chain is corrupt")
				}
			}
			if n := b.log.warnings("corrupt link"); n != 1 {
				t.Errorf("%d warnings, want 1", n)
			}
			if n := s.Snapshot().CorruptFiles; n != 1 {
				t.Errorf("%d corrupt files, want 1", n)
			}
		})
	}
}

// Items before the corrupt link, and items in other files, are still found.
func TestSearch_FindsItemsBeforeACorruptLink(t *testing.T) {
	l := Layout{Slots: 4, Items: 30}
	b, name := chained(t, l, 20)
	b.patch(name, l.itemPosition(10)+previousAt, word(15))
	s := b.open(l)
	for _, i := range []int{19, 10, 9} {
		s.corruptFiles.Store(0)
		got := search(t, s, int32(i*l.Slots), 0, forever)
		if found := slices.Equal(got, []int64{int64(i) * 100}); found != (i >= 9) {
			t.Errorf("key %d: candidates %v", i, got)
		}
	}
}

// New items must not copy a corrupt slot value into their link.
func TestPut_DoesNotCopyACorruptSlot(t *testing.T) {
	l := Layout{Slots: 4, Items: 30}
	b, name := chained(t, l, 20)
	b.patch(name, l.slotPosition(0), word(-77))
	s := b.open(l)
	if err := s.Put(4000, 5000, 1000); err != nil {
		t.Fatal(err)
	}
	if it := l.Item(s.Files()[0].mapped, 21); it.Previous != 0 {
		t.Errorf("previous is %d, want 0", it.Previous)
	}
	s.Files()[0].corruptionReported.Store(true) // the final audit would report the lost chain
}

// After an unclean shutdown, recovery keeps the items before the first one that a lost sector may
// have corrupted. Each case loses a different part of a file with 40 keys. No key may be missing
// after the records from EndPhysical on have been added again.
func TestRecover_RepairsAnyLostSector(t *testing.T) {
	l := small
	zero := func(from, to int) func(b *fixture, name string) {
		return func(b *fixture, name string) { b.patch(name, from, make([]byte, to-from)) }
	}
	set := func(at int, v int32) func(b *fixture, name string) {
		return func(b *fixture, name string) { b.patch(name, at, word(v)) }
	}
	cases := map[string]func(b *fixture, name string){
		"nothing":                     func(*fixture, string) {},
		"all slots":                   zero(HeaderBytes, l.itemPosition(0)),
		"one slot":                    set(l.slotPosition(3), 0),
		"a slot ahead of the count":   set(l.slotPosition(3), 41),
		"a slot in another chain":     set(l.slotPosition(3), 7),
		"a link":                      set(l.itemPosition(20)+previousAt, 0),
		"a link into another chain":   set(l.itemPosition(20)+previousAt, 11),
		"an item":                     zero(l.itemPosition(20), l.itemPosition(21)),
		"the last item":               zero(l.itemPosition(40), l.itemPosition(41)),
		"the first item":              zero(l.itemPosition(1), l.itemPosition(2)),
		"a count that is older":       set(countAt, 17),
		"a count that is newer":       set(countAt, 45),
		"a count beyond the file":     set(countAt, 1<<30),
		"a count below zero":          set(countAt, -3),
		"the end":                     zero(endPhysicalAt, endPhysicalAt+8),
		"the begin time":              zero(beginTimeAt, beginTimeAt+8),
		"the header":                  zero(0, HeaderBytes),
		"everything":                  zero(0, int(l.FileBytes())),
		"all items":                   zero(l.itemPosition(0), int(l.FileBytes())),
		"stale items after the count": set(l.itemPosition(50)+hashAt, 12345),
	}
	for at := 0; at < int(l.FileBytes()); at += sectorBytes {
		cases[fmt.Sprintf("the sector at %d", at)] = zero(at, min(at+sectorBytes, int(l.FileBytes())))
		// Lose one part of an item that spans two sectors.
		if n := (at - l.itemPosition(0)) / ItemBytes; at > l.itemPosition(1) && n <= 40 && l.itemPosition(n) < at {
			cases[fmt.Sprintf("the first part of item %d", n)] = zero(l.itemPosition(n), at)
			cases[fmt.Sprintf("the second part of item %d and the next", n)] = zero(at, l.itemPosition(n+2))
		}
	}
	for name, harm := range cases {
		t.Run(name, func(t *testing.T) {
			b := newFixture(t)
			s := b.open(l)
			records := func(from int64) {
				for i := range int64(20) {
					if r := record(i*100, 1_000_000+i*700, fmt.Sprint("a", i), fmt.Sprint("b", i)); r.Physical >= from {
						if _, err := s.Add(r); err != nil {
							t.Fatal(err)
						}
					}
				}
			}
			records(0)
			file := s.Files()[0].Name()
			closeSet(t, s)
			harm(b, file)
			s = b.openUnclean(l, 0)
			audit(t, s)
			records(s.EndPhysical())
			if n := s.Snapshot().Items; n != 40 {
				t.Errorf("%d items, want 40", n)
			}
			for i := range int64(20) {
				at := 1_000_000 + i*700
				for _, key := range []string{fmt.Sprint("a", i), fmt.Sprint("b", i)} {
					if got := search(t, s, message.KeyHash("T", key), at, at); !slices.Equal(got, []int64{i * 100}) {
						t.Errorf("%s: candidates %v, want %d", key, got, i*100)
					}
				}
			}
			for n := s.Files()[0].Len() + 1; n < l.Items; n++ {
				if it := l.Item(s.Files()[0].mapped, n); it != (Item{}) {
					t.Errorf("item %d after the end is not erased: %+v", n, it)
				}
			}
		})
	}
}

// Recovery after a crash does not scan the files that the checkpoint records as durable, so a fault
// in one of them remains.
func TestRecover_TrustsTheCheckpoint(t *testing.T) {
	l := Layout{Slots: 4, Items: 5}
	b := newFixture(t)
	s := b.open(l)
	for i := range int64(24) {
		add(t, s, i*10, 1_000_000+i*1000, fmt.Sprint("k", i))
	}
	durableMs := s.Files()[2].Header().EndMs
	closeSet(t, s)
	b.patch(b.names()[1], l.itemPosition(2)+previousAt, word(2))
	s = b.openUnclean(l, durableMs)
	f := s.Files()[1]
	if l.Item(f.mapped, 2).Previous != 2 {
		t.Error("the durable file was repaired")
	}
	if got := s.DurableMs(); got != s.Files()[len(s.Files())-1].Header().EndMs {
		t.Errorf("durable to %d, want the end of the last full file, which was checked and synced", got)
	}
	f.corruptionReported.Store(true)
}

// The index must have no gap, so files after one that lost items or its header are deleted.
func TestRecover_DeletesFilesAfterAGap(t *testing.T) {
	l := Layout{Slots: 4, Items: 5}
	for _, c := range []struct {
		name      string
		durable   int // number of files the checkpoint covers
		harmed    int // index of the file to corrupt
		at        int
		wantItems int64 // items kept; may be one less
	}{
		{"an item", 1, 2, l.itemPosition(2), 9},
		{"the header", 1, 2, 0, 8},
		{"no checkpoint", 0, 0, l.itemPosition(2), 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := newFixture(t)
			s := b.open(l)
			for i := range int64(24) {
				add(t, s, i*10, 1_000_000+i*1000, fmt.Sprint("k", i))
			}
			durableMs := int64(0)
			if c.durable > 0 {
				durableMs = s.Files()[c.durable-1].Header().EndMs
			}
			names := b.names()
			closeSet(t, s)
			b.patch(names[c.harmed], c.at, make([]byte, min(HeaderBytes, int(l.FileBytes())-c.at)))
			s = b.openUnclean(l, durableMs)
			if n := s.Snapshot().Items; n > c.wantItems || n < c.wantItems-1 {
				t.Errorf("%d items are kept, want %d or one less", n, c.wantItems)
			}
			for i := range int64(24) {
				if i*10 >= s.EndPhysical() {
					add(t, s, i*10, 1_000_000+i*1000, fmt.Sprint("k", i))
				}
			}
			if n := s.Snapshot().Items; n != 24 {
				t.Errorf("%d items, want 24", n)
			}
			for i := range int64(24) {
				if got := find(t, s, fmt.Sprint("k", i), 0, forever); !slices.Equal(got, []int64{i * 10}) {
					t.Errorf("k%d: candidates %v", i, got)
				}
			}
		})
	}
}

// A header that contradicts the items is repaired even after a clean shutdown.
func TestRecover_RepairsInconsistentHeaderAfterCleanShutdown(t *testing.T) {
	for name, harm := range map[string][2]int32{
		"end":         {endPhysicalAt + 4, 7},
		"begin":       {beginPhysicalAt + 4, 7},
		"large count": {countAt, 1 << 20},
		"negative":    {countAt, -1},
	} {
		t.Run(name, func(t *testing.T) {
			b, file := chained(t, small, 20)
			b.patch(file, int(harm[0]), word(harm[1]))
			s := b.open(small)
			if n := b.log.warnings("contradicts"); n != 1 {
				t.Errorf("%d warnings, want 1", n)
			}
			audit(t, s)
			for i := range 20 {
				if int64(i)*100 >= s.EndPhysical() {
					if err := s.Put(int32(i*small.Slots), int64(i)*100, 1000); err != nil {
						t.Fatal(err)
					}
				}
			}
			for i := range 20 {
				if got := search(t, s, int32(i*small.Slots), 0, forever); !slices.Equal(got, []int64{int64(i) * 100}) {
					t.Errorf("key %d: candidates %v", i, got)
				}
			}
		})
	}
}
