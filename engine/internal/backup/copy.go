package backup

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"

	"commitlab/engine/fsutil"
)

const (
	// chunkBytes is how much is copied and written to the disk at a time. A sync of the store then never
	// waits for more than that.
	chunkBytes = 2 << 20
	// Smaller chunks stay in the page cache until the final sync. They are the files of quiet queues, and
	// waiting for each one would be slow.
	minWriteBackBytes = 256 << 10

	wholeFile = math.MaxInt64
)

// copyTree copies a file or a directory, and follows symbolic links. It leaves out what is missing,
// because retention may have deleted it.
func (j *job) copyTree(from, to string) error {
	info, err := fsutil.Stat(from)
	switch {
	case err != nil:
		return fsutil.IgnoreMissing(err)
	case info.Mode().IsRegular():
		return fsutil.IgnoreMissing(j.copyPath(from, to, wholeFile))
	case !info.IsDir():
		return nil // a socket or a pipe has no contents
	}
	entries, err := fsutil.List(from)
	if err != nil {
		return fsutil.IgnoreMissing(err)
	}
	if err := fsutil.MkdirAll(to); err != nil {
		return err
	}
	for _, e := range entries {
		if e.Name() == lostAndFound {
			continue
		}
		if err := j.copyTree(filepath.Join(from, e.Name()), filepath.Join(to, e.Name())); err != nil {
			return err
		}
	}
	return nil
}

// copyPath is like copyFile for a file that is not open, and that may stay in the page cache.
func (j *job) copyPath(from, to string, limit int64) error {
	in, err := fsutil.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	return j.copyFile(in, to, limit, func(int64) bool { return false })
}

// copyFile creates a file of the same length as in, and copies the first limit bytes. The rest becomes
// a hole, like the holes of in. A chunk of in is dropped from the page cache if isOld is true for its
// position.
func (j *job) copyFile(in *os.File, to string, limit int64, isOld func(position int64) bool) (err error) {
	info, err := in.Stat()
	if err != nil {
		return err
	}
	out, err := createLike(to, info.Mode())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, out.Close()) }()
	if err := out.Truncate(info.Size()); err != nil {
		return err
	}
	limit = min(limit, info.Size())
	for end := int64(0); end < limit; {
		start, err := fsutil.NextData(in, end, limit)
		if err != nil {
			return err
		}
		if end, err = fsutil.NextHole(in, start, limit); err != nil {
			return err
		}
		if err := j.copyRange(out, in, start, end, isOld); err != nil {
			return err
		}
	}
	return nil
}

func (j *job) copyRange(out, in *os.File, start, end int64, isOld func(position int64) bool) error {
	for start < end {
		n := min(end-start, chunkBytes-start%chunkBytes) // the kernel evicts only whole folios
		if err := j.check(n); err != nil {
			return err
		}
		if err := copyChunk(out, in, start, n); err != nil {
			return fmt.Errorf("copy %d bytes at offset %d of %s: %w", n, start, in.Name(), err)
		}
		if isOld(start) {
			_ = fsutil.Evict(in, start, n) // only advice
		}
		start += n
	}
	return nil
}

// copyChunk copies n bytes at offset, and keeps the copy from filling the page cache.
func copyChunk(out, in *os.File, offset, n int64) error {
	_, inErr := in.Seek(offset, io.SeekStart)
	_, outErr := out.Seek(offset, io.SeekStart)
	if err := errors.Join(inErr, outErr); err != nil {
		return err
	}
	if _, err := io.CopyN(out, in, n); err != nil { // uses copy_file_range where it can
		return err
	}
	if n < minWriteBackBytes {
		return nil
	}
	if err := fsutil.WriteBack(out.Name(), offset, n); err != nil && !errors.Is(err, errors.ErrUnsupported) {
		return err
	}
	_ = fsutil.Evict(out, offset, n) // only advice
	return nil
}

// createLike creates a file that gives its group no more access than the mode original does.
func createLike(path string, original fs.FileMode) (*os.File, error) {
	fd, err := fsutil.OpenDescriptor(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600|uint32(original&0o060))
	if err != nil {
		return nil, &fs.PathError{Op: "create", Path: path, Err: err}
	}
	return os.NewFile(uintptr(fd), path), nil
}
