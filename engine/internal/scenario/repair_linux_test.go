package scenario

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"

	"commitlab/engine/fsutil/dirtest"
)

// withoutPrivileges calls f on a thread without capabilities, so that file modes apply even to
// root. The thread ends with the call.
func withoutPrivileges(f func() error) error {
	done := make(chan error)
	go func() {
		runtime.LockOSThread()
		var none [2]unix.CapUserData
		err := unix.Capset(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &none[0])
		if err != nil {
			done <- errors.New("drop capabilities: " + err.Error())
			return
		}
		done <- f()
	}()
	return <-done
}

func TestRepair_RejectsAPartlyReadOnlyStoreWithoutAChange(t *testing.T) {
	f := toRepair(t)
	for _, name := range []string{"checkpoint", "commitlog", "consumequeue", "consumequeue/old/0", "index"} {
		path := filepath.Join(f.Dir, name)
		info, err := os.Stat(path)
		noErrors(t, err)
		noErrors(t, os.Chmod(path, info.Mode()&^0o222))
		dirtest.Unchanged(t, f.Dir, func() {
			if err := withoutPrivileges(func() error { return f.repair(t) }); !errors.Is(err, fs.ErrPermission) {
				t.Errorf("with a read-only %s: got %v, want a permission error", name, err)
			}
		})
		noErrors(t, os.Chmod(path, info.Mode()))
	}
}
