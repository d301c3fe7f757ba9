// The race detector performs atomic stores in C, where Go cannot recover from a memory fault.

//go:build !race

package index

import (
	"bytes"
	"os"
	"testing"

	"golang.org/x/sys/unix"

	"commitlab/engine/fsutil"
)

// On a full disk, the item, the header or the slot can fault. The last item of a file is the one
// whose slot is written through the mapping.
func TestAdd_ResumesAfterAFaultInAnyWrite(t *testing.T) {
	page := os.Getpagesize()
	layout := Layout{Slots: page, Items: 5} // the slots take four pages
	build := func(t *testing.T, faultAt func(*Record) int) []byte {
		s := newRealBed(t).open(layout)
		add := func(r *Record) {
			if _, err := s.Add(r); err != nil {
				t.Fatal(err)
			}
		}
		add(&Record{Topic: []byte("t"), Keys: []byte("a b"), Physical: 100, StoreMs: 1000})
		last := &Record{Topic: []byte("t"), Keys: []byte("c"), Physical: 200, StoreMs: 3000}
		add(last)
		for key := "k"; len(last.hashes) < 2 || layout.slotPosition(layout.SlotOf(last.hashes[1])) < page; key += "k" {
			last.Keys = []byte("c " + key)
			s.HashKeys(last)
		}
		f := s.Files()[0]
		if faultAt != nil {
			from := faultAt(last) / page * page
			protect := func(protection int) {
				if err := unix.Mprotect(f.mapped[from:from+1], protection); err != nil {
					t.Fatal(err)
				}
			}
			protect(unix.PROT_READ)
			for range 2 {
				if _, err := s.Add(last); !fsutil.IsDiskFull(err) || f.Len() != 3 {
					t.Errorf("got %v and %d items, want a full disk and 3", err, f.Len())
				}
			}
			if s.Sync() == nil {
				t.Error("Sync accepts a file with an incomplete item")
			}
			protect(unix.PROT_READ | unix.PROT_WRITE)
		}
		add(last)
		return bytes.Clone(f.contents())
	}
	want := build(t, nil)
	for name, faultAt := range map[string]func(*Record) int{
		"header": func(*Record) int { return 0 },
		"slot":   func(r *Record) int { return layout.slotPosition(layout.SlotOf(r.hashes[1])) },
		"item":   func(*Record) int { return layout.itemPosition(4) },
	} {
		t.Run(name, func(t *testing.T) {
			if !bytes.Equal(build(t, faultAt), want) {
				t.Error("the file differs from one that was written without a fault")
			}
		})
	}
}
