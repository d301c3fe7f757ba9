package fsutil

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

// The gVisor of Debian 12 answers the commands for open file description locks with EINVAL.
func TestAcquireLock_ReportsASystemWithoutSuitableLocks(t *testing.T) {
	fcntlLockCall = func(uintptr, int, *unix.Flock_t) error { return unix.EINVAL }
	defer func() { fcntlLockCall = unix.FcntlFlock }()
	path := filepath.Join(t.TempDir(), "lock")
	if _, err := AcquireLock(path); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("without a lock file: got %v, want ErrUnsupported", err)
	}
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := AcquireLock(path); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("with a lock file: got %v, want ErrUnsupported", err)
	}
}
