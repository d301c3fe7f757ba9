package segment

import (
	"fmt"
	"os"

	"commitlab/engine/fsutil"
	"commitlab/engine/mmap"
)

// LoadPages reads the pages of [pos, pos+n) into memory with one blocking system call. The caller
// must hold a View of the file. It fails if the kernel does not support the call
// (errors.ErrUnsupported) or cannot read a page; the caller can then still fault the pages in.
func (f *File) LoadPages(pos, n int64) error {
	return f.region.Populate(pos, n, mmap.PopulateRead)
}

// Copy reads [pos, pos+n) with pread and returns a View of the copy. The View holds no reference to
// the file and remains valid after the file is closed. Copy fails in the same cases as View, and on
// a read error.
func (f *File) Copy(pos, n int64) (View, error) {
	var v View
	if err := f.Extend(&v, pos, n); err != nil {
		return View{}, err
	}
	return v, nil
}

// Extend grows v, a copy of the file's data starting at byte pos, to a length of n bytes. It reads
// only the additional bytes. v must have been returned by Copy.
func (f *File) Extend(v *View, pos, n int64) error {
	if err := f.readable(pos, n); err != nil {
		return err
	}
	have := min(int64(len(v.bytes)), n)
	b := make([]byte, n)
	copy(b, v.bytes[:have])
	if _, err := f.ReadAt(b[have:], pos+have); err != nil { // io.EOF if the file was truncated
		return fmt.Errorf("segment: read at byte %d (length %d) of %s: %w", pos, n, f.path, err)
	}
	v.bytes = b
	return nil
}

// Evict syncs the file, unlocks its pages and asks the kernel to drop them from the page cache.
// Pages in use may remain cached, which CacheStat shows. Benchmarks use Evict to measure cold
// reads.
func (f *File) Evict() error {
	if !f.life.hold() {
		return ErrClosed
	}
	defer f.life.release()
	if err := f.SyncAll(); err != nil { // dirty pages cannot be evicted
		return err
	}
	// Mapped pages cannot be evicted either, so remove them from the page tables first.
	if err := f.region.Unlock(0, f.size); err != nil {
		return fmt.Errorf("unlock pages of %s: %w", f.path, err)
	}
	if err := f.region.Advise(0, f.size, mmap.DontNeed); err != nil {
		return fmt.Errorf("unmap pages of %s: %w", f.path, err)
	}
	if err := f.withFile(func(file *os.File) error { return fsutil.Evict(file, 0, f.size) }); err != nil {
		return fmt.Errorf("evict %s: %w", f.path, err)
	}
	return nil
}

// CacheStat returns page cache statistics for the whole file.
func (f *File) CacheStat() (stat mmap.CacheStat, err error) {
	if !f.life.hold() {
		return mmap.CacheStat{}, ErrClosed
	}
	defer f.life.release()
	if err := f.ensureOpen(); err != nil {
		return mmap.CacheStat{}, err
	}
	err = f.withFile(func(*os.File) (err error) {
		stat, err = f.region.CacheStat(0, f.size)
		return err
	})
	return stat, err
}
