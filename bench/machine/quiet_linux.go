package machine

import (
	"os"

	"golang.org/x/sys/unix"
)

// SyncFileSystem writes the dirty pages of the file system that holds dir. It ignores errors, which
// concern other files or will fail the next run.
func SyncFileSystem(dir string) {
	if f, err := os.Open(dir); err == nil {
		_ = unix.Syncfs(int(f.Fd()))
		f.Close()
	}
}
