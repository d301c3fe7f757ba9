package segment

import (
	"errors"
	"fmt"
	"io/fs"

	"commitlab/engine/mmap"
)

// ErrStillWritten means that a direct read would include a page that the appender may be changing.
var ErrStillWritten = errors.New("segment: the range is still being written")

// StablePosition returns the position before which the file's pages will no longer change.
func (f *File) StablePosition() int64 {
	if end := f.ReadPosition(); end < f.size {
		// The page that contains end is still being filled.
		return alignDown(end, mmap.DirectAlignment)
	}
	return f.size
}

// ReadDirect reads from the file without using the page cache; see mmap.Region.ReadDirect. It
// returns ErrStillWritten if appends may still change a page of the range. The error wraps
// ErrClosed if the file has been deleted.
func (f *File) ReadDirect(p []byte, pos int64) (n int, err error) {
	if min(pos+int64(len(p)), f.size) > f.StablePosition() {
		return 0, ErrStillWritten
	}
	read := func() (err error) {
		n, err = f.region.ReadDirect(f.Path(), p, pos)
		return err
	}
	err = f.whileMapped(func() error { return f.runDirectRead(pos, read) })
	deleted := errors.Is(err, fs.ErrNotExist) || errors.Is(err, mmap.ErrReplaced)
	if deleted && f.Destroying() {
		return 0, fmt.Errorf("%w: %w", ErrClosed, err)
	}
	return n, err
}

// Gather reads several ranges without using the page cache; see mmap.Region.Gather. The ranges must
// lie in pages that appends no longer change; see StablePosition.
func (f *File) Gather(reads []mmap.Read) error {
	if len(reads) == 0 {
		return nil
	}
	read := func() error { return f.region.Gather(f.Path(), reads) }
	return f.whileMapped(func() error { return f.runDirectRead(reads[0].Off, read) })
}
