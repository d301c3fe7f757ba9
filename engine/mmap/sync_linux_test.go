package mmap

import (
	"errors"
	"testing"

	"golang.org/x/sys/unix"
)

func TestSync_CleansDirtyPages(t *testing.T) {
	r, f := newRegion(t, 8*pageSize)
	for page := range int64(8) {
		r.Bytes()[page*pageSize] = 1
	}
	var counts unix.Cachestat_t
	count := func(off, n int64) error {
		return unix.Cachestat(uint(f.Fd()), &unix.CachestatRange{Off: uint64(off), Len: uint64(n)}, &counts, 0)
	}
	if err := count(0, 8*pageSize); err != nil || counts.Dirty != 8 {
		t.Skipf("the kernel or the file system does not count dirty pages: %+v, %v", counts, err)
	}
	// A large folio is written back as a whole, so only the requested page is checked.
	syncErr := errors.Join(r.Sync(pageSize+100, 1), count(pageSize, 1))
	if syncErr != nil || counts.Dirty+counts.Writeback != 0 {
		t.Errorf("the page is not clean after Sync: %+v, %v", counts, syncErr)
	}
	if err := errors.Join(r.SyncData(0, 1), count(0, 8*pageSize)); err != nil || counts.Dirty != 0 {
		t.Errorf("SyncData left %d dirty pages in the file: %v", counts.Dirty, err)
	}
}
