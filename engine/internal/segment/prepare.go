package segment

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"commitlab/engine/fsutil"
	"commitlab/engine/mmap"
)

// Create creates a new file at path that is ready for the appender: blocks, name
// and length durable, mapped, populated, warmed and locked as the options ask. The
// file appears at path in full length: RocketMQ before 5.1.4 does not open a
// directory with a file of another.
// On failure nothing is left behind. The path must not exist.
func Create(path string, base int64, o *Options) (*File, error) {
	return CreateWith(path, base, nil, o)
}

// CreateWith is Create for a file that begins with the bytes of head: a process
// that finds the file finds these.
func CreateWith(path string, base int64, head []byte, o *Options) (*File, error) {
	f, err := fsutil.CreateNew(path)
	if err != nil {
		return nil, fmt.Errorf("create log file: %w", err)
	}
	fail := func(err error) (*File, error) {
		if f.Named() {
			err = errors.Join(err, o.Disk.Remove(path))
		}
		return nil, err
	}
	if err := publish(f, head, o); err != nil {
		return fail(errors.Join(fmt.Errorf("create log file %s: %w", path, err), f.Close()))
	}
	file := newFile(path, base, o)
	if err := file.attach(f.File); err != nil {
		return fail(err)
	}
	file.origin = created
	file.name.pending.Store(o.SyncLater)
	if o.Allocate == Stepwise {
		file.backed = o.blocks(1)
	}
	file.adviseWriting(o)
	if err := file.warm(o); err != nil {
		file.Shutdown()
		return fail(err)
	}
	return file, nil
}

// publish allocates the blocks of a new file, writes its first bytes and creates its
// name, all durable unless that is left to its first sync.
func publish(f *fsutil.NewFile, head []byte, o *Options) error {
	if err := allocate(f.File, o); err != nil {
		return fmt.Errorf("allocate %d bytes: %w", o.FileBytes, err)
	}
	if _, err := f.WriteAt(head, 0); err != nil {
		return fmt.Errorf("write the first %d bytes: %w", len(head), err)
	}
	if o.SyncLater {
		return f.Publish()
	}
	if err := o.Disk.SyncFile(f.File); err != nil {
		return fmt.Errorf("sync: %w", err)
	}
	if err := f.Publish(); err != nil {
		return err
	}
	return o.Disk.SyncDir(filepath.Dir(f.Name()))
}

// Next creates the file at path for a log that goes on there: one that is recycled if the
// Recycler has one, else a new one, as Create.
func Next(path string, base int64, o *Options) (*File, error) {
	if o.Reaper == nil || o.Reaper.opt.Recycler == nil {
		return Create(path, base, o)
	}
	taken, ok, err := o.Reaper.opt.Recycler.take(path)
	if err == nil && ok {
		var file *File
		if file, err = again(taken, base, o); err == nil {
			return file, nil
		}
		err = errors.Join(err, o.Disk.Remove(path))
	}
	if err != nil {
		o.Optional.Record("recycle a file", err, "a new one is made")
	}
	return Create(path, base, o)
}

// again makes a recycled file ready for the appender. It takes over the rest of the
// earlier file, also on failure.
func again(s recycledFile, base int64, o *Options) (file *File, err error) {
	file = newFile(s.path, base, o)
	file.adopt(s.file, s.region)
	file.origin = recycled
	file.setPositions(0)
	file.adviseWriting(o)
	if err := file.warm(o); err != nil {
		file.Shutdown()
		return nil, err
	}
	return file, nil
}

// Open maps an existing file of o.FileBytes bytes, all positions at its end.
func Open(path string, base int64, o *Options) (*File, error) {
	f := known(path, base, o)
	if err := f.open(); err != nil {
		return nil, err
	}
	return f, nil
}

// allocate sets the length of f and reserves its blocks, with Stepwise the first of them. The
// length is set first: a crash in between leaves an empty file or one of full size, never a
// third kind.
func allocate(f *os.File, o *Options) error {
	if err := f.Truncate(o.FileBytes); err != nil {
		return err
	}
	switch o.Allocate {
	case Sparse:
		return nil
	case Fallocate, Stepwise:
		n := o.FileBytes
		if o.Allocate == Stepwise {
			n = o.blocks(1)
		}
		err := o.Disk.Fallocate(f, n)
		if !errors.Is(err, errors.ErrUnsupported) {
			return err
		}
		o.Optional.Record("fallocate", err, "the file is filled with zeros")
	}
	return o.Disk.ZeroFill(f, o.FileBytes)
}

// warm populates, touches and locks the pages of a new file.
func (f *File) warm(o *Options) error {
	switch o.Populate {
	case PopulateFile:
		f.populate(0, f.size, o)
	case PopulateWindow:
		f.populate(0, min(o.PopulateWindowBytes, f.size), o)
	}
	if o.WarmUp == WarmUpTouch {
		if err := f.touchPages(); err != nil {
			return fmt.Errorf("warm up %s: %w", f.path, errors.Join(err, f.Backed(f.size)))
		}
	}
	if o.MemoryLock != LockNone {
		o.Optional.Record("mlock", f.lock(o), "pages stay unlocked")
	}
	return nil
}

// lock keeps the pages in memory, unless this file and the next would take nearly all of it:
// the kernel then kills a privileged process, and does not refuse.
func (f *File) lock(o *Options) error {
	if memory, limit := mmap.Memory(); memory > 0 && 2*f.size > memory/10*9 {
		return fmt.Errorf("two files of %d bytes do not fit into the memory, %d bytes (%s); use smaller files", f.size, memory, limit)
	}
	return f.region.Lock(0, f.size, o.MemoryLock == LockOnFault)
}

// populate loads the pages of [off, off+n) and reports whether it could.
//
// Note: large pages are mapped for reading first. Newer kernels (seen on 7.3, not on 6.18)
// count each page that a fault creates as a miss of read-ahead, and only faults that read as
// hits. After 100 misses they create pages of 4 KiB, one fault for each.
func (f *File) populate(off, n int64, o *Options) bool {
	for end := off + n; off < end; off += WindowStepBytes {
		step := min(WindowStepBytes, end-off)
		if o.Writing == AdviseHugePage {
			_ = f.region.Populate(off, step, mmap.PopulateRead) // the next call reports a failure
		}
		if !o.Optional.Record("populate", f.region.Populate(off, step, mmap.PopulateWrite), "the writer makes pages as it goes") {
			return false
		}
	}
	return true
}

// touchPages stores a zero to every page. The file is new: it holds zeros.
func (f *File) touchPages() (err error) {
	defer mmap.Recover(&err, mmap.GuardFaults())
	for off := int64(0); off < f.size; off += pageBytes {
		f.data[off] = 0
	}
	return nil
}

// unlock lets the pages be paged out again, once the file is full.
func (f *File) unlock(o *Options) {
	if o.MemoryLock != LockNone && f.life.hold() { // else it is on its way out, and its locks with it
		defer f.life.release()
		o.Optional.Record("munlock", f.region.Unlock(0, f.size), "pages stay locked until the file is unmapped")
	}
}
