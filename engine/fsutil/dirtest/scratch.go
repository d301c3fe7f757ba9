package dirtest

import (
	"os"
	"path/filepath"
	"testing"
)

// Scratch is like t.TempDir, but the directory is in memory if the system has /dev/shm. Creating
// and syncing files is much faster there. Tests of the page cache or the disk need t.TempDir.
func Scratch(t testing.TB) string {
	t.Helper()
	parent, err := os.MkdirTemp("/dev/shm", "commitlab")
	if err != nil {
		return t.TempDir()
	}
	t.Cleanup(func() { os.RemoveAll(parent) }) // including what the test puts next to dir
	dir := filepath.Join(parent, "dir")
	if err := os.Mkdir(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	return dir
}
