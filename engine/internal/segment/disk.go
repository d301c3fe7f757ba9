package segment

import (
	"os"

	"commitlab/engine/fsutil"
)

// Disk is the set of file system operations that this package uses in addition to mapping. Tests
// replace it to trace calls and inject failures.
type Disk interface {
	// Fallocate allocates blocks for the first size bytes of f. The error wraps
	// errors.ErrUnsupported if the file system or kernel does not support that.
	Fallocate(f *os.File, size int64) error
	// SyncFile makes the contents and length of f durable.
	SyncFile(f *os.File) error
	// SyncDir makes the directory entries of dir durable.
	SyncDir(dir string) error
	// SyncFileSystem makes all files and directories below dir durable, as far as they are on the
	// same file system as dir. The error wraps errors.ErrUnsupported if the system cannot do that.
	SyncFileSystem(dir *os.File) error
	// WriteAt writes p at offset off of f, which need not be mapped.
	WriteAt(f *os.File, p []byte, off int64) error
	// PunchHole frees the blocks of [off, off+n), which then read as zeros. The error wraps
	// errors.ErrUnsupported if the file system does not support that.
	PunchHole(f *os.File, off, n int64) error
	// NextData and NextHole return the first offset at or after off where f has data or a hole,
	// respectively. They return size, the length of the file, if there is none.
	NextData(f *os.File, off, size int64) (int64, error)
	NextHole(f *os.File, off, size int64) (int64, error)
	// Remove unlinks path.
	Remove(path string) error
}

// OSDisk implements Disk with real system calls.
type OSDisk struct{}

func (OSDisk) Fallocate(f *os.File, size int64) error   { return fsutil.Fallocate(f, size) }
func (OSDisk) SyncFile(f *os.File) error                { return f.Sync() }
func (OSDisk) SyncDir(dir string) error                 { return fsutil.SyncDir(dir) }
func (OSDisk) PunchHole(f *os.File, off, n int64) error { return fsutil.PunchHole(f, off, n) }
func (OSDisk) NextData(f *os.File, off, size int64) (int64, error) {
	return fsutil.NextData(f, off, size)
}
func (OSDisk) NextHole(f *os.File, off, size int64) (int64, error) {
	return fsutil.NextHole(f, off, size)
}
func (OSDisk) Remove(path string) error          { return fsutil.Unlink(path) }
func (OSDisk) SyncFileSystem(dir *os.File) error { return fsutil.SyncFileSystem(dir) }
func (OSDisk) WriteAt(f *os.File, p []byte, off int64) error {
	_, err := f.WriteAt(p, off)
	return err
}
