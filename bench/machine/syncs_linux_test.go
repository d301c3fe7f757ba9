package machine

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"
)

const syncDirVariable = "COMMITLAB_TEST_SYNC_DIR"

// syncInThreeWays syncs a new file with fsync, fdatasync and msync, and makes one call that syncs nothing.
func syncInThreeWays(dir string) error {
	if err := os.Mkdir(dir, 0o777); err != nil {
		return err
	}
	f, err := os.Create(filepath.Join(dir, "0"))
	if err != nil {
		return err
	}
	defer f.Close()
	if err := f.Truncate(4096); err != nil {
		return err
	}
	mapping, err := unix.Mmap(int(f.Fd()), 0, 4096, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	if err != nil {
		return err
	}
	return errors.Join(unix.Msync(mapping, unix.MS_SYNC), unix.Msync(mapping, unix.MS_ASYNC),
		f.Sync(), unix.Fdatasync(int(f.Fd())))
}

func TestMeter_CountsOnlyTheSyncsOfTheLog(t *testing.T) {
	if dir := os.Getenv(syncDirVariable); dir != "" { // in the child
		if err := errors.Join(syncInThreeWays(dir+"/commitlog"), syncInThreeWays(dir+"/index")); err != nil {
			t.Fatal(err)
		}
		return
	}
	dir := t.TempDir()
	m := NewMeter(dir, nil)
	child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), syncDirVariable+"="+dir)
	var before Counters
	ended := make(chan error)
	go func() {
		runtime.LockOSThread()
		stop := m.CountSyncs()
		before = m.Read(0)
		err := child.Run()
		stop()
		ended <- err
	}()
	if err := <-ended; err != nil {
		t.Fatal(err)
	}
	syncs := m.Read(0).Since(before).LogSyncs
	if syncs == nil {
		t.Fatal("the syncs were not counted, which needs Linux 5.7 and seccomp")
	}
	if *syncs != 3 {
		t.Errorf("counted %d syncs, want 3", *syncs)
	}
}
