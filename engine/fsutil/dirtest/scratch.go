package dirtest

import (
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
)

const sharedMemory = "/dev/shm"

// hasAmpleSharedMemory reports whether /dev/shm has room for the tests of several packages at once.
// In a container, it has only 64 MiB by default.
var hasAmpleSharedMemory = sync.OnceValue(func() bool {
	const ampleBytes = 2 << 30
	var s syscall.Statfs_t
	return syscall.Statfs(sharedMemory, &s) == nil && s.Bavail*uint64(s.Bsize) >= ampleBytes
})

// Scratch is like t.TempDir, but the directory is in memory if /dev/shm has ample room. Creating
// and syncing files is much faster there. Tests of the page cache or the disk need t.TempDir.
func Scratch(t testing.TB) string {
	t.Helper()
	if !hasAmpleSharedMemory() {
		return t.TempDir()
	}
	parent, err := os.MkdirTemp(sharedMemory, "commitlab")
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
