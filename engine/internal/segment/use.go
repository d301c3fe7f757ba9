package segment

import (
	"errors"
	"fmt"
	"io"
	"os"

	"commitlab/engine/fsutil"
	"commitlab/engine/mmap"
)

// A file of a queue with Options.Late is known by name, size and positions, until
// its bytes are used:
//
//	OpenQueue ─► known ─► Peek, positions, Destroy: no descriptor, no mapping
//	               └► View, Reserve, Sync, … ─► use ─► opened and mapped, to the end
//
// The first use may fail, for want of descriptors or mappings, or because the file
// was changed from outside meanwhile. The caller that wanted the bytes gets the
// error, and the next one tries again.

// known is a file that is there in its full size, all positions at its end.
func known(path string, base int64, o *Options) *File {
	f := newFile(path, base, o)
	f.name.pending.Store(o.SyncLater && o.Unclean)
	f.setPositions(f.size)
	return f
}

// Opened reports whether the file is open and mapped. It stays so until the file is
// taken down.
func (f *File) Opened() bool { return f.opened.Load() }

// Use opens and maps the file unless it is. It fails with ErrClosed if that was not
// done before the file was shut down.
func (f *File) Use() error {
	if f.opened.Load() {
		return nil
	}
	if !f.life.hold() {
		return ErrClosed
	}
	defer f.life.release()
	return f.firstUse()
}

// use is Use for a caller that holds a reference, or is alone with the file.
func (f *File) use() error {
	if f.opened.Load() {
		return nil
	}
	return f.firstUse()
}

func (f *File) firstUse() error {
	f.end.mu.Lock()
	defer f.end.mu.Unlock()
	switch {
	case f.opened.Load():
		return nil
	case f.end.state == closed:
		return ErrClosed
	}
	return f.open()
}

// open opens and maps the file. Until it returns no other goroutine may use it.
func (f *File) open() error {
	if f.missing {
		return f.standIn()
	}
	file, err := openFile(f.path, os.O_RDWR)
	if f.Doomed() { // after the call: by then another file may have had the name
		if err == nil {
			_ = file.Close() // nothing was written
		}
		return ErrClosed
	}
	if err != nil {
		return fmt.Errorf("open log file: %w", err)
	}
	if f.short {
		if err := file.Truncate(f.size); err != nil {
			return errors.Join(fmt.Errorf("give a log file its length: %w", err), file.Close())
		}
		f.short = false
	}
	if err := f.attach(file); err != nil {
		return err
	}
	f.advise(f.opt.Advise, f.opt)
	return nil
}

// attach maps an open file that has its size. It takes it over, also on failure.
func (f *File) attach(file *os.File) error {
	region, err := f.opt.Mapper.Map(file, f.size, mmap.ReadWrite)
	if err != nil {
		return errors.Join(fmt.Errorf("map %s (%d bytes): %w", f.path, f.size, err), file.Close())
	}
	f.adopt(file, region)
	return nil
}

// adopt takes over an open file and its mapping.
func (f *File) adopt(file *os.File, region mmap.Region) {
	f.region, f.data = region, region.Bytes()
	f.file.Store(file)
	f.opened.Store(true)
}

// Peek copies len(p) bytes at pos, whatever the positions are. A file that is not open is
// opened for the call only, and not mapped. Fewer bytes come with an error, but for a file that
// is too short: the rest of p is then zeros. For recovery.
func (f *File) Peek(p []byte, pos int64) (int, error) {
	if f.opened.Load() {
		return f.ReadAt(p, pos)
	}
	if f.missing {
		clear(p)
		return len(p), nil
	}
	n, err := fsutil.Peek(f.path, p, pos)
	if f.short && errors.Is(err, io.EOF) {
		clear(p[n:])
		return n, nil
	}
	return n, err
}

// Short reports whether the file is shorter on disk than it should be, and was not used yet.
func (f *File) Short() bool {
	if f.opened.Load() {
		return false
	}
	f.end.mu.Lock()
	defer f.end.mu.Unlock()
	return f.short
}

// Use opens and maps all files of the queue that are not open yet. Those that are
// shut down are passed over.
func (q *Queue) Use() error {
	for _, f := range q.Files() {
		if err := f.Use(); err != nil && !errors.Is(err, ErrClosed) {
			return err
		}
	}
	return nil
}
