package segment

import (
	"errors"
	"os"
	"syscall"

	"commitlab/engine/fsutil"
)

// A process may have far fewer descriptors than mappings, and the mapping of a file needs
// none. A file that is full and durable gives its own back, so that a long log leaves
// descriptors for queues, index and connections:
//
//	created, opened ─► has a descriptor ── all durable ─► shelve ─► withFile opens it for a moment

// withFile calls do with the open file, which system calls of the mapping use as well. If
// the file has no descriptor, because it was shelved or is not open yet, it is opened for
// the call.
func (f *File) withFile(do func(*os.File) error) error { return f.withFileAs(os.O_RDWR, do) }

// withFileAs is withFile with other flags for opening the file.
func (f *File) withFileAs(flags int, do func(*os.File) error) error {
	if file := f.file.Load(); file != nil {
		if err := do(file); !errors.Is(err, os.ErrClosed) { // else it was just shelved
			return err
		}
	}
	f.lending.Lock()
	defer f.lending.Unlock()
	file, err := openFile(f.path, flags)
	if err != nil {
		return err
	}
	if f.Opened() {
		f.region.SetFile(file)
	}
	return errors.Join(do(file), file.Close())
}

// shelve closes the descriptor of a file that is full and durable; the mapping stays.
func (f *File) shelve() {
	if !f.opt.Shelve || f.flushed.Load() < f.size {
		return
	}
	if file := f.file.Swap(nil); file != nil {
		_ = file.Close() // all is durable
	}
}

// unshelve gives a shelved file a descriptor of its own again, because the log goes on in it.
func (f *File) unshelve() error {
	if !f.Opened() || f.file.Load() != nil {
		return nil
	}
	file, err := openFile(f.path, os.O_RDWR)
	if err != nil {
		return err
	}
	f.region.SetFile(file)
	f.file.Store(file)
	return nil
}

// openFile is fsutil.OpenFile. Of a regular file O_NONBLOCK means nothing to the system. It spares
// the four calls that the os package needs to find out that there is nothing to poll.
func openFile(path string, flags int) (*os.File, error) {
	return fsutil.OpenFile(path, flags|syscall.O_NONBLOCK)
}
