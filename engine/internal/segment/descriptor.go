package segment

import (
	"errors"
	"fmt"
	"os"

	"commitlab/engine/fsutil"
)

// A process can usually have many more mappings than file descriptors, and a mapping remains valid
// after its descriptor is closed. With Options.CloseFullFiles, a file therefore closes its
// descriptor once it is full. This keeps a long commit log or queue from using up the descriptors
// needed for other queues, the index and connections.

// withDescriptor calls the given function with an open descriptor for the file. If the file's
// descriptor has been closed, the file is reopened for the duration of the call. Region methods
// that need a descriptor also work during the call. If the descriptor is closed during the call, do
// may run a second time.
func (f *File) withDescriptor(do func(*os.File) error) error {
	if file := f.descriptor.Load(); file != nil {
		// If closeDescriptor ran concurrently, fall through and reopen the file.
		if err := do(file); !errors.Is(err, os.ErrClosed) {
			return err
		}
	}
	f.reopenMu.Lock()
	defer f.reopenMu.Unlock()
	file, err := fsutil.OpenFile(f.Path(), os.O_RDWR)
	if err != nil {
		return err
	}
	if f.opt.CloseFullFiles && f.Opened() {
		f.region.SetFile(file) // the region still refers to a closed descriptor
	}
	return errors.Join(do(file), file.Close())
}

// closeDescriptor closes the descriptor of a full file if Options.CloseFullFiles is set. The
// mapping stays valid. The file's data must either be durable already, or be synced later through
// the mapping.
func (f *File) closeDescriptor() {
	if !f.opt.CloseFullFiles {
		return
	}
	file := f.descriptor.Swap(nil)
	if file != nil {
		_ = file.Close() // the mapping keeps the file open, so no write error is missed
	}
}

// reopenDescriptor undoes closeDescriptor for a file that will be appended to again.
func (f *File) reopenDescriptor() error {
	if !f.Opened() || f.descriptor.Load() != nil {
		return nil
	}
	file, err := fsutil.OpenFile(f.Path(), os.O_RDWR)
	if err != nil {
		return err
	}
	f.region.SetFile(file)
	f.descriptor.Store(file)
	return nil
}

// ErrRemoved means that the path of a file that is in use no longer leads to that file.
var ErrRemoved = errors.New("removed or replaced by another process")

// CheckPath returns an error that wraps ErrRemoved if another process has deleted, renamed or
// replaced the file. Writes and syncs of such a file succeed, but the next Open does not find the
// data. A file without an open descriptor is not being written, and is not checked.
func (f *File) CheckPath() error {
	file := f.descriptor.Load()
	if file != nil && !f.missing && fsutil.Removed(file, f.Path()) && !f.Destroying() {
		return fmt.Errorf("%s was %w", f.Path(), ErrRemoved)
	}
	return nil
}
