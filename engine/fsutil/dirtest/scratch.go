package dirtest

import (
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
)

// scratchRoot returns /dev/shm if it has room for the tests of several packages at once, and
// otherwise the temporary directory. In a container, /dev/shm has only 64 MiB by default.
var scratchRoot = sync.OnceValue(func() string {
	const shm, ampleBytes = "/dev/shm", 2 << 30
	const writable = 2 // W_OK
	var s syscall.Statfs_t
	if syscall.Access(shm, writable) == nil && syscall.Statfs(shm, &s) == nil && s.Bavail*uint64(s.Bsize) >= ampleBytes {
		return shm
	}
	return os.TempDir()
})

// Scratch is like t.TempDir, but the directory is in memory if /dev/shm has ample room. Creating
// and syncing files is much faster there. Tests of the page cache or the disk need t.TempDir.
// The path does not contain the test's name, so a test can inject faults by words in a path.
func Scratch(t testing.TB) string {
	t.Helper()
	parent, err := os.MkdirTemp(scratchRoot(), "commitlab")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(parent) }) // including what the test puts next to dir
	dir := filepath.Join(parent, "dir")
	if err := os.Mkdir(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	return dir
}
