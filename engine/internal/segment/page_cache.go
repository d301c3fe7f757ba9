package segment

import (
	"os"

	"commitlab/engine/fsutil"
	"commitlab/engine/mmap"
)

// LoadPages reads the pages of [pos, pos+n) into memory with one blocking system call. It fails if
// the kernel does not support the call (errors.ErrUnsupported) or cannot read a page; the caller can
// then still fault the pages in.
func (f *File) LoadPages(pos, n int64) error {
	return f.whileMapped(func() error { return f.region.Populate(pos, n, mmap.PopulateRead) })
}

// Resident reports whether the pages of [pos, pos+n) are in the page cache.
func (f *File) Resident(pos, n int64) (resident bool, err error) {
	err = f.whileMapped(func() (err error) {
		resident, err = f.region.Resident(pos, n)
		return err
	})
	return resident, err
}

// StartWriteback starts writing [pos, pos+n) to the disk without waiting for it. On overlayfs it
// does nothing.
func (f *File) StartWriteback(pos, n int64) error {
	startWriteback := func(*os.File) error { return f.region.StartWriteback(pos, n) }
	return f.whileMapped(func() error { return f.withDescriptor(startWriteback) })
}

// DropPages removes the pages of [pos, pos+n) from the page cache, except those that are dirty or
// locked. Views of them remain valid, and fault the pages in again.
func (f *File) DropPages(pos, n int64) error {
	return f.whileMapped(func() error {
		// Mapped pages cannot be evicted, so remove them from the page tables first.
		if err := f.region.Advise(pos, n, mmap.DontNeed); err != nil {
			return err
		}
		return f.withDescriptor(func(file *os.File) error { return fsutil.Evict(file, pos, n) })
	})
}

// WriteProtect makes the next write to each page of [pos, pos+n) take a page fault. Writeback
// otherwise does that itself, but interrupts the other CPUs once per page to flush their TLBs. Here,
// one flush covers the range. It fails for locked pages. Before Linux 5.14, it also fails to map the
// pages again, so that the next read faults too.
func (f *File) WriteProtect(pos, n int64) error {
	return f.WithRegion(func(r mmap.Region) error {
		// This only clears the page table entries. The pages stay cached and dirty.
		if err := r.Advise(pos, n, mmap.DontNeed); err != nil {
			return err
		}
		return r.Populate(pos, n, mmap.PopulateRead)
	})
}
