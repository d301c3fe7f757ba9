package segment

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"commitlab/engine/fsutil"
	"commitlab/engine/mmap"
)

// ErrClosed is returned when a file that has been shut down or destroyed is accessed.
var ErrClosed = errors.New("segment: file is closed")

// A File is one memory-mapped file of a List. A store can have hundreds of thousands, so the
// struct is kept within Go's size class of 320 bytes.
type File struct {
	location string   // immutable; the file's path, or its directory if locationIsDir is set
	base     int64    // immutable; log offset of the first byte
	size     int64    // immutable
	opt      *Options // immutable

	locationIsDir bool // immutable; see shareDir
	// missing is true if the file did not exist when the log was opened. Only recovery, which has
	// exclusive access, changes it.
	missing bool

	shortOnDisk    atomic.Bool // cleared by lengthen
	noReadAhead    atomic.Bool // see DisableReadAhead
	hasWriteAdvice atomic.Bool // Options.WriteAdvice is in effect
	modTimeStale   atomic.Bool // see AdvanceModTime
	zeroFills      atomic.Bool // see ZeroFills

	unsyncedRemoval atomic.Bool  // see syncRemoval
	willNeedLimit   atomic.Int32 // see willNeedBytes

	// opened is true once the file is open and mapped. The region and data fields then do not
	// change while a reference is held; see Unmap.
	opened atomic.Bool
	region mmap.Region
	data   []byte // region.Bytes()

	descriptor atomic.Pointer[os.File] // nil before opening and after closeDescriptor
	reopenMu   sync.Mutex              // held while withDescriptor has the file open temporarily

	placeholder *fsutil.NewFile // stands in for a missing file, once opened; changed only by recovery

	metadata nameState
	refs     lifetime

	// allocatedPos is the file position up to which disk blocks are allocated. trimmedFrom is the
	// position from which FreeUnusedBlocks last freed blocks. Only the appending goroutine uses
	// these two fields, except that AllocateAhead raises allocatedPos.
	allocatedPos atomic.Int64
	trimmedFrom  int64

	writePos   atomic.Int64 // written by the appender only
	flushedPos atomic.Int64 // written by Sync, MarkSynced and recovery

	teardown teardown
}

// newFile returns a File that is not yet open or mapped. Its contents must not be accessed until it
// has been opened.
func newFile(path string, base int64, o *Options) *File {
	f := &File{location: path, base: base, size: o.FileBytes, opt: o}
	if o.Allocate == Sparse {
		f.allocatedPos.Store(f.size) // so that appends never allocate blocks
	}
	f.refs.init()
	return f
}

// Path returns the path under which the file was opened.
func (f *File) Path() string {
	if f.locationIsDir {
		return filepath.Join(f.location, FileName(f.base))
	}
	return f.location
}

// dir returns the directory that holds the file.
func (f *File) dir() string { return filepath.Dir(f.Path()) }

// shareDir saves memory by replacing f's path with the directory string that all files of the list
// share. It must be called before f is added to the list.
func (f *File) shareDir(dir string) {
	if f.opt.LazyOpen {
		f.location = dir
		f.locationIsDir = true
	}
}

// Base returns the log offset of the file's first byte.
func (f *File) Base() int64 { return f.base }

// Size returns the length of the file in bytes.
func (f *File) Size() int64 { return f.size }

// End returns the log offset just past the file's last byte.
func (f *File) End() int64 { return f.base + f.size }

// WritePosition returns the position in the file at which the next append will start. The data
// before it may be read.
func (f *File) WritePosition() int64 { return f.writePos.Load() }

// FlushedPosition returns the position in the file up to which data is known to be durable.
func (f *File) FlushedPosition() int64 { return f.flushedPos.Load() }

// Full reports whether the file has no room for further appends.
func (f *File) Full() bool { return f.writePos.Load() >= f.size }

// Available reports whether the file still accepts new references.
func (f *File) Available() bool { return f.refs.available() }

// Unwritten returns the mapping of an open file from the write position on. Only the appending
// goroutine may use it, and may write only the bytes for which it has called Allocate.
func (f *File) Unwritten() []byte { return f.data[f.writePos.Load():] }

// Reserve returns the next n bytes of the mapping, and allocates their disk blocks. The caller fills
// them and then calls Publish. Only the appending goroutine may call it.
func (f *File) Reserve(n int64) ([]byte, error) {
	pos := f.writePos.Load()
	if pos+n > f.size {
		return nil, fmt.Errorf("segment: cannot reserve %d bytes at position %d of %s: the file size is %d bytes",
			n, pos, f.Path(), f.size)
	}
	if err := f.ensureOpen(); err != nil {
		return nil, err
	}
	if err := f.Allocate(pos, pos+n); err != nil {
		return nil, err
	}
	return f.Unwritten()[:n:n], nil
}

// Publish moves the write position past the n bytes that have been written there, which makes them
// visible to readers. Only the appending goroutine may call it.
func (f *File) Publish(n int64) { f.writePos.Store(f.writePos.Load() + n) }

// Seal marks the file as full by moving the write position to its end. The skipped bytes are not
// modified. Only the appending goroutine may call it.
func (f *File) Seal() { f.writePos.Store(f.size) }

// View returns a view of [pos, pos+n) that holds a reference to the file until it is released. It
// fails if the range extends past the write position, or the file is closed or cannot be opened.
func (f *File) View(pos, n int64) (View, error) {
	if err := f.checkReadable(pos, n); err != nil {
		return View{}, err
	}
	if !f.refs.tryAcquire() {
		return View{}, ErrClosed
	}
	if err := f.ensureOpen(); err != nil {
		f.release()
		return View{}, err
	}
	return View{file: f, bytes: f.data[pos : pos+n : pos+n]}, nil
}

// PrefetchLines asks the CPU to load the cache lines of [pos, pos+n) for an upcoming read. It never
// blocks and needs no reference to the file. It stops at the end of the file. It does nothing if
// pos is outside the file, or if the file is not mapped yet.
func (f *File) PrefetchLines(pos, n int64) {
	end := min(pos+n, f.size)
	inFile := 0 <= pos && pos < end
	if inFile && f.opened.Load() {
		mmap.Prefetch(f.data[pos:end])
	}
}

// checkReadable returns an error unless [pos, pos+n) lies before the write position.
func (f *File) checkReadable(pos, n int64) error {
	end := f.WritePosition()
	negative := pos < 0 || n < 0
	pastEnd := n > end || pos > end-n // avoids pos+n, which could overflow
	if negative || pastEnd {
		return fmt.Errorf("segment: cannot read at byte %d (length %d) of %s: the readable data ends at byte %d",
			pos, n, f.Path(), end)
	}
	return nil
}

// ReadAt reads from the file with pread instead of through the mapping. The contents of bytes past
// WritePosition are undefined.
func (f *File) ReadAt(p []byte, pos int64) (n int, err error) {
	read := func(*os.File) (err error) { // the region needs an open descriptor
		n, err = f.region.ReadAt(p, pos)
		return err
	}
	err = f.whileMapped(func() error { return f.withDescriptor(read) })
	return n, err
}

// setPositions marks the file as written and flushed up to byte pos. It is used only
// while a file is being opened or recovered.
func (f *File) setPositions(pos int64) {
	f.writePos.Store(pos)
	f.flushedPos.Store(pos)
}
