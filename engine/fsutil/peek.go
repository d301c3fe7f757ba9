package fsutil

import (
	"io"
	"os"

	"golang.org/x/sys/unix"
)

// Peek reads len(p) bytes at offset off from the file at path. If the file ends sooner, Peek
// returns the number of bytes read and io.EOF. A read of up to a page takes only three system
// calls.
func Peek(path string, p []byte, off int64) (n int, err error) {
	fd, err := OpenDescriptor(path, unix.O_RDONLY, 0)
	if err != nil {
		return 0, &os.PathError{Op: "open", Path: path, Err: err}
	}
	defer unix.Close(fd) // the file was only read, so the error does not matter
	if len(p) > os.Getpagesize() {
		disableReadAhead(fd) // read-ahead in a sparse file would fill the page cache with zeros
	}
	for n < len(p) {
		bytesRead, err := retryInterruptedValue(func() (int, error) { return unix.Pread(fd, p[n:], off+int64(n)) })
		if err != nil {
			return n, &os.PathError{Op: "read", Path: path, Err: err}
		}
		if bytesRead == 0 {
			return n, io.EOF
		}
		n += bytesRead
	}
	return n, nil
}

// DisableReadAhead asks the kernel to load only the requested pages for reads through f.
func DisableReadAhead(f *os.File) {
	_ = withDescriptor(f, func(fd int) error { // if f is closed, the next read fails
		disableReadAhead(fd)
		return nil
	})
}
