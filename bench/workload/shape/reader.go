package shape

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"slices"
	"strconv"
	"syscall"
	"time"

	"commitlab/engine/fsutil"
	"commitlab/engine/mmap"
)

// These constants limit the load that reading a store puts on the broker's disk.
const (
	readsPerSecond = 400
	bytesPerSecond = 32 << 20
	maxNames       = 1 << 20 // in one directory
)

// A reader reads the files of a store at a limited rate. A file that does not exist reads as
// empty, because the broker may have just deleted it.
type reader struct {
	ctx    context.Context
	start  time.Time
	next   time.Time // earliest start of the next read
	buf    []byte
	cached bool // a file could not be read past the page cache
}

// beforeDeadline reports whether the time elapsed since r.start is less than deadline.
func (r *reader) beforeDeadline(deadline time.Duration) bool { return time.Since(r.start) < deadline }

// throttle sleeps before a read of n bytes, for as long as is needed to keep the read rate within
// readsPerSecond and bytesPerSecond.
func (r *reader) throttle(n int64) error {
	time.Sleep(time.Until(r.next))
	r.next = time.Now().Add(max(time.Second/readsPerSecond, time.Duration(n)*time.Second/bytesPerSecond))
	return r.ctx.Err()
}

// read returns up to n bytes of a file, starting at the given offset. The returned slice is valid
// only until the next call of read.
func (r *reader) read(path string, offset, n int64) ([]byte, error) {
	const align = mmap.DirectAlignment
	padding := offset % align
	alignedLength := (padding + n + align - 1) / align * align
	if err := r.throttle(alignedLength); err != nil {
		return nil, err
	}
	f, direct, err := fsutil.OpenUncached(path)
	if err != nil {
		return nil, ignoreMissing(err)
	}
	defer f.Close()
	r.cached = r.cached || !direct
	if int64(len(r.buf)) < alignedLength {
		r.buf = mmap.Aligned(int(alignedLength))
	}
	// After a short read at the end of the file, ReadAt retries at an unaligned position, which
	// direct I/O rejects. An error after an unaligned number of bytes therefore means EOF.
	got, err := f.ReadAt(r.buf[:alignedLength], offset-padding)
	if err != nil && err != io.EOF && got%align == 0 {
		return nil, err
	}
	start := min(padding, int64(got))
	end := min(padding+n, int64(got))
	return r.buf[start:end], nil
}

// listNames lists a directory in no particular order.
func (r *reader) listNames(path string) ([]string, error) {
	if err := r.throttle(0); err != nil {
		return nil, err
	}
	f, _, err := fsutil.OpenUncached(path)
	if errors.Is(err, syscall.EINVAL) || errors.Is(err, syscall.ENAMETOOLONG) {
		return nil, nil // a corrupt topic name, which the checksum of a record does not cover
	}
	if err != nil {
		return nil, ignoreMissing(err)
	}
	defer f.Close()
	names, err := f.Readdirnames(maxNames)
	return names, ignoreMissing(err)
}

// listNumericNames lists a directory and returns the numeric file names in ascending order. In a
// store, such a name is either the start offset of a commit log or consume queue file, or a queue
// ID.
func (r *reader) listNumericNames(path string) (numbers []int64, err error) {
	names, err := r.listNames(path)
	for _, name := range names {
		if n, err := strconv.ParseUint(name, 10, 62); err == nil {
			numbers = append(numbers, int64(n))
		}
	}
	slices.Sort(numbers)
	return numbers, err
}

// ignoreMissing returns nil if err is io.EOF or means that a path does not exist. Any other error
// is returned unchanged.
func ignoreMissing(err error) error {
	if err == io.EOF || errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return nil
	}
	return err
}
