package torture

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"commitlab/engine/enginetest"
	"commitlab/engine/mmap"
)

// A recorder forwards disk calls to the operating system and keeps a separate copy of all data that
// they sync. A later simulated power failure uses that copy to decide what survives. Data is copied
// before the sync returns, so the copy has everything that the store has reported as durable.
type recorder struct {
	enginetest.OSDisk
	image image
	mu    sync.Mutex // serializes writes to the image
}

// Map implements mmap.Mapper. The returned region records each range that it syncs.
func (r *recorder) Map(f *os.File, length int64, p mmap.Prot) (mmap.Region, error) {
	copyPath, err := r.image.syncedCopyPath(f)
	if err != nil {
		return nil, err
	}
	region, err := mmap.OS.Map(f, length, p)
	if err != nil {
		return nil, err
	}
	return &recordedRegion{Region: region, recorder: r, copyPath: copyPath}, nil
}

// SyncFile implements enginetest.Disk. It also records the content of f as durable.
func (r *recorder) SyncFile(f *os.File) error {
	if err := r.OSDisk.SyncFile(f); err != nil {
		return err
	}
	return r.recordFile(f)
}

// recordFile adds the whole file f to the copy of the store's durable data.
func (r *recorder) recordFile(f *os.File) error {
	info, err := f.Stat()
	if err != nil {
		return err
	}
	copyPath, err := r.image.syncedCopyPath(f)
	data, readErr := io.ReadAll(io.NewSectionReader(f, 0, info.Size()))
	return errors.Join(err, readErr, r.writeSyncedCopy(copyPath, data, 0, info.Size()))
}

// SyncDir implements enginetest.Disk. It also records that the name of each file in dir is now
// durable, by creating an empty marker file for it in the copy of the synced data.
func (r *recorder) SyncDir(dir string) error {
	if err := r.OSDisk.SyncDir(dir); err != nil {
		return err
	}
	entries, readErr := os.ReadDir(dir)
	errs := []error{readErr} // the entries read before an error are still recorded
	for _, e := range entries {
		if !e.IsDir() {
			marker := r.image.nameMarkerPath(filepath.Join(dir, e.Name()))
			errs = append(errs, writeFile(marker, nil))
		}
	}
	return errors.Join(errs...)
}

// SyncFileSystem implements enginetest.Disk. It records everything under dir as durable. It does
// not call syncfs, which would also sync the files of all other processes.
func (r *recorder) SyncFileSystem(dir *os.File) error {
	ignoreDeleted := func(err error) error { // the store may delete files during the walk
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	}
	return filepath.WalkDir(dir.Name(), func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			return ignoreDeleted(err)
		}
		return ignoreDeleted(r.recordEntry(path, e))
	})
}

// recordEntry records a file or directory as durable.
func (r *recorder) recordEntry(path string, e fs.DirEntry) error {
	if e.IsDir() {
		return r.SyncDir(path)
	}
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(r.recordFile(f), f.Close())
}

// Remove implements enginetest.Disk. It also removes the file from the copy of the synced data,
// because a new file may reuse the inode number.
func (r *recorder) Remove(path string) error {
	f, err := os.Open(path) // only to find the copy, which is named by inode number
	if err != nil {
		return err
	}
	copyPath, statErr := r.image.syncedCopyPath(f)
	closeErr := f.Close()
	removeErr := r.OSDisk.Remove(path)
	if err := errors.Join(statErr, closeErr, removeErr); err != nil {
		return err
	}
	return errors.Join(os.RemoveAll(r.image.nameMarkerPath(path)), os.RemoveAll(copyPath))
}

// writeSyncedCopy updates one file in the copy of the store's durable data. It writes p at offset
// off and sets the file's size.
func (r *recorder) writeSyncedCopy(path string, p []byte, off, size int64) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o644)
	if err != nil {
		return err
	}
	_, err = f.WriteAt(p, off)
	return errors.Join(err, f.Truncate(size), f.Close())
}

// A recordedRegion is a memory mapping that records what is durable. After each successful sync, it
// adds exactly the synced range to the copy of the store's durable data.
type recordedRegion struct {
	mmap.Region
	recorder *recorder
	copyPath string // the file that holds the synced data
}

func (r *recordedRegion) Sync(off, n int64) error {
	if err := r.Region.Sync(off, n); err != nil {
		return err
	}
	return r.recordRange(off, n)
}

func (r *recordedRegion) SyncData(off, n int64) error {
	if err := r.Region.SyncData(off, n); err != nil {
		return err
	}
	return r.recordRange(off, n)
}

func (r *recordedRegion) recordRange(off, n int64) error {
	all := r.Bytes()
	return r.recorder.writeSyncedCopy(r.copyPath, all[off:off+n], off, int64(len(all)))
}

var (
	_ mmap.Mapper     = (*recorder)(nil)
	_ enginetest.Disk = (*recorder)(nil)
)
