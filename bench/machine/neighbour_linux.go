package machine

import (
	"os"

	"golang.org/x/sys/unix"
)

// enableDirectIO makes the reads and writes of a file bypass the page cache, and reports whether the
// file system allows that.
func enableDirectIO(file *os.File) bool {
	_, err := unix.FcntlInt(file.Fd(), unix.F_SETFL, unix.O_DIRECT)
	return err == nil
}
