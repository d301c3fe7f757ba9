package segment

import (
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
)

// FileName is the name of the file whose first byte has the given log offset:
// 20 decimal digits.
func FileName(base int64) string {
	return fmt.Sprintf("%0*d", fileNameDigits, base)
}

const fileNameDigits = 20

// ParseFileName is the inverse of FileName.
func ParseFileName(name string) (base int64, ok bool) {
	if len(name) != fileNameDigits || name[0] < '0' { // no sign
		return 0, false
	}
	base, err := strconv.ParseInt(name, 10, 64)
	return base, err == nil
}

// naming is what remains to be synced of a file created with Options.SyncLater.
type naming struct {
	pending atomic.Bool // blocks, length and name are not durable yet
	first   bool        // immutable; the name of the file's directory may not be, either

	mu   sync.Mutex            // held during the syncs
	lost atomic.Pointer[error] // stored under mu, before pending is cleared
}

// SyncName makes the blocks, the length and the name of a file durable that was created
// with Options.SyncLater, unless a sync of its bytes has done so. The file behind it in
// a log must not be created before: a crash could leave a gap. A file that was taken down
// needs no name. It may run beside a sync of the bytes.
func (f *File) SyncName() error {
	if err := f.syncName(); err != nil && !errors.Is(err, ErrClosed) {
		return fmt.Errorf("sync name of %s: %w", f.path, err)
	}
	return nil
}

func (f *File) syncName() error {
	if !f.name.pending.Load() {
		return nil
	}
	f.name.mu.Lock()
	defer f.name.mu.Unlock()
	if !f.name.pending.Load() {
		return nil
	}
	if !f.life.hold() {
		return ErrClosed
	}
	defer f.life.release()
	if err := f.use(); err != nil {
		return err
	}
	if err := f.withFile(f.disk.SyncFile); err != nil {
		f.name.lost.CompareAndSwap(nil, &err)
		return err
	}
	dir := filepath.Dir(f.path)
	err := f.disk.SyncDir(dir)
	if err == nil && f.name.first {
		err = f.disk.SyncDir(filepath.Dir(dir))
	}
	if err != nil {
		if !f.Available() { // and the directory with it, perhaps
			return ErrClosed
		}
		return err
	}
	f.name.pending.Store(false)
	return nil
}

// endSync is the end of a sync of bytes: it makes the name durable and returns nil if no
// sync for that has failed. The kernel reports bytes that were lost once, perhaps to
// that sync.
func (f *File) endSync() error {
	if err := f.syncName(); err != nil {
		return err
	}
	if lost := f.name.lost.Load(); lost != nil {
		return fmt.Errorf("an earlier sync of the name failed: %w", *lost)
	}
	return nil
}
