package index

import (
	"errors"
	"fmt"
	"os"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap/mmaptest"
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

// apache/rocketmq#472: after a kill, repair read all slots of the newest file and so allocated a
// page for each, although a short log uses few.
func TestRepair_DoesNotTouchUnusedSlots(t *testing.T) {
	b := newRealBed(t)
	l := Layout{Slots: DefaultSlots, Items: 1000}
	o := b.options(l)
	o.Files.Advise = segment.AdviseRandom // otherwise readahead loads neighboring pages
	var fs unix.Statfs_t
	if err := unix.Statfs(b.dir, &fs); err != nil {
		t.Fatal(err)
	}
	if fs.Type == unix.TMPFS_MAGIC { // there, a second fallocate makes the pages of the first one count as cached
		o.Files.Allocate = segment.Sparse
	}
	s := b.openWith(o)
	for i := range 100 {
		add(t, s, int64(i), 1000, fmt.Sprint("key", i))
	}
	f := s.Files()[0]
	before := mmaptest.CachedPages(t, f.seg.Resident, f.seg.Size())
	abandon(s)
	o.Unclean = true
	again, err := Open(b.dir, o)
	if err != nil {
		t.Fatal(err)
	}
	defer again.Close()
	if made := mmaptest.CachedPages(t, f.seg.Resident, f.seg.Size()) - before; made > 500 {
		t.Errorf("repair made %d pages", made)
	}
	f.close()
	if found := find(t, again, "key7", 0, forever); len(found) != 1 || found[0] != 7 {
		t.Errorf("the key leads to %v", found)
	}
}
