package fsutil

import (
	"io"
	"os"

	"golang.org/x/sys/unix"
)

// Peek reads len(p) bytes at offset off from the file at path. If the file ends sooner, it returns
// the number of bytes read and io.EOF. It makes only three system calls for up to a page. For more,
// it also turns off the kernel's read-ahead, which would fill the page cache with several times as
// many zeros if the file is sparse.
func Peek(path string, p []byte, off int64) (n int, err error) {
	fd, err := OpenDescriptor(path, unix.O_RDONLY, 0)
	if err != nil {
		return 0, &os.PathError{Op: "open", Path: path, Err: err}
	}
	defer unix.Close(fd) // the file was only read, so the error does not matter
	if len(p) > os.Getpagesize() {
		disableReadAhead(fd)
	}
	for n < len(p) {
		read, err := uninterrupted(func() (int, error) { return unix.Pread(fd, p[n:], off+int64(n)) })
		if err != nil {
			return n, &os.PathError{Op: "read", Path: path, Err: err}
		}
		if read == 0 {
			return n, io.EOF
		}
		n += read
	}
	return n, nil
}
