package dirtest

import (
	"os"
	"slices"
	"testing"

	"golang.org/x/sys/unix"
)

// SkipWithoutLeases skips the test unless dir is on a common local file system that grants write
// leases. It asks the kernel itself, so that a fault in package fsutil cannot skip a test.
func SkipWithoutLeases(t testing.TB, dir string) {
	t.Helper()
	f, err := os.CreateTemp(dir, "")
	if err != nil {
		t.Fatal(err)
	}
	defer os.Remove(f.Name())
	defer f.Close()
	var volume unix.Statfs_t
	local := []uint32{unix.EXT4_SUPER_MAGIC, unix.XFS_SUPER_MAGIC, unix.BTRFS_SUPER_MAGIC, unix.TMPFS_MAGIC}
	if err := unix.Statfs(dir, &volume); err != nil || !slices.Contains(local, uint32(volume.Type)) {
		t.Skipf("needs ext4, XFS, Btrfs or tmpfs; got the type %#x and the error %v", volume.Type, err)
	}
	if _, err := unix.FcntlInt(f.Fd(), unix.F_SETLEASE, unix.F_WRLCK); err != nil {
		t.Skipf("needs write leases: %v", err)
	}
}
