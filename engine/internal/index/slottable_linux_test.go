package index

import (
	"errors"
	"os"
	"syscall"
	"testing"

	"commitlab/engine/internal/segment"
)

type diskWithoutFallocate struct{ segment.OSDisk }

func (diskWithoutFallocate) Fallocate(*os.File, int64) error { return errors.ErrUnsupported }

// A store must recover on a full disk.
func TestRecover_LeavesTheHolesAmongTheSlots(t *testing.T) {
	b := newRealBed(t)
	o := b.options(Layout{Slots: DefaultSlots, Items: 1000})
	o.Files.Allocate, o.Files.Disk = segment.Incremental, diskWithoutFallocate{}
	s := b.openWith(o)
	const keys = 200
	for i := range keys {
		if err := s.Put(int32(5000+20011*i), int64(100+i), 1001); err != nil {
			t.Fatal(err)
		}
	}
	path := s.Files()[0].Path()
	usedPages := func() int64 {
		var st syscall.Stat_t
		if err := syscall.Stat(path, &st); err != nil {
			t.Fatal(err)
		}
		return st.Blocks * 512 / tablePageBytes
	}
	o.Unclean = true
	for range 2 {
		abandon(s)
		before := usedPages()
		s = b.openWith(o)
		if grown := usedPages() - before; grown > keys/10 { // the file system may add a few of its own
			t.Errorf("recovery has taken %d more pages of the disk", grown)
		}
	}
}
