package dirtest

import (
	"os"
	"testing"
)

// Scratch is like t.TempDir, but the directory is in memory if the system has /dev/shm. Creating
// and syncing files is much faster there. Tests of the page cache or the disk need t.TempDir.
func Scratch(t testing.TB) string {
	t.Helper()
	dir, err := os.MkdirTemp("/dev/shm", "commitlab")
	if err != nil {
		return t.TempDir()
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	return dir
}
