package fsutil

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// In etcd-io/etcd#3335, startup failed on a file system without preallocation. Every errno that
// means "unsupported" must be recognized, so that the caller can write zeros instead. A full disk
// and a bad descriptor must not be mistaken for it.
func TestFallocate_RecognizesUnsupportedFileSystems(t *testing.T) {
	original := fallocateCall
	t.Cleanup(func() { fallocateCall = original })
	for errno, want := range map[unix.Errno]bool{
		unix.EOPNOTSUPP: true, unix.ENOSYS: true, unix.EINVAL: true,
		unix.ENOSPC: false, unix.EIO: false, unix.EBADF: false, unix.EFBIG: false,
	} {
		fallocateCall = func(int, uint32, int64, int64) error { return errno }
		f := newFile(t, nil)
		for name, err := range map[string]error{"allocate": Fallocate(f, 100), "punch hole": PunchHole(f, 0, 100)} {
			if !errors.Is(err, errno) || errors.Is(err, errors.ErrUnsupported) != want {
				t.Errorf("%s with %v: got %v, ErrUnsupported should be %v", name, errno, err, want)
			}
		}
	}
}

func TestFallocate_RetriesOnEINTR(t *testing.T) {
	original := fallocateCall
	t.Cleanup(func() { fallocateCall = original })
	calls := 0
	fallocateCall = func(int, uint32, int64, int64) error {
		if calls++; calls < 3 {
			return unix.EINTR
		}
		return nil
	}
	if err := Fallocate(newFile(t, nil), 100); err != nil || calls != 3 {
		t.Errorf("%d calls and %v, want 3 and none", calls, err)
	}
}

// In golang/go#36109, a file extended with ftruncate on a full disk crashed the process at the
// first write through its mapping. Allocating the blocks reports the failure when the file is
// created.
func TestAllocation_ReportsAFullDisk(t *testing.T) {
	if os.Getenv(roleVariable) == "" {
		command := child("full disk", "", "-test.run=^"+t.Name()+"$", "-test.v")
		command.SysProcAttr = &syscall.SysProcAttr{
			Cloneflags:  syscall.CLONE_NEWUSER | syscall.CLONE_NEWNS,
			UidMappings: []syscall.SysProcIDMap{{ContainerID: 0, HostID: os.Getuid(), Size: 1}},
			GidMappings: []syscall.SysProcIDMap{{ContainerID: 0, HostID: os.Getgid(), Size: 1}},
		}
		output, err := command.CombinedOutput()
		var exit *exec.ExitError
		switch {
		case errors.As(err, &exit):
			t.Fatalf("in the child: %v\n%s", err, output)
		case err != nil:
			t.Skipf("no user namespaces here: %v", err)
		case strings.Contains(string(output), "--- SKIP"):
			t.Skipf("in the child:\n%s", output)
		case !strings.Contains(string(output), "--- PASS: "+t.Name()):
			t.Fatalf("the child ran no test:\n%s", output)
		}
		return
	}
	dir := t.TempDir()
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, "size=1m"); err != nil {
		t.Skipf("cannot mount a tmpfs in a user namespace: %v", err)
	}
	defer unix.Unmount(dir, unix.MNT_DETACH)
	create := func(name string) *os.File {
		f, err := os.Create(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		return f
	}
	first, second := create("first"), create("second")
	defer first.Close()
	defer second.Close()
	if err := Fallocate(first, 700<<10); err != nil {
		t.Fatal(err)
	}
	if err := Fallocate(second, 700<<10); !errors.Is(err, unix.ENOSPC) || errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("allocate: got %v, want ENOSPC", err)
	}
	if err := Remove(second.Name()); err != nil {
		t.Fatal(err)
	}
	if usage, err := Usage(dir); err != nil || usage.Total != 1<<20 {
		t.Errorf("usage %+v, %v: want a total of 1 MiB", usage, err)
	}
}

// XFS wants free space for the whole range, so a log file could fill only half of a small volume.
func TestFallocate_NeedsSpaceOnlyForMissingBlocks(t *testing.T) {
	defer func(call func(int, uint32, int64, int64) error) { fallocateCall = call }(fallocateCall)
	var end int64
	fallocateCall = func(_ int, _ uint32, off, n int64) error {
		if n > 2<<20 || off > end {
			return unix.ENOSPC
		}
		end = off + n
		return nil
	}
	const size = 3<<20 + 5
	if err := Fallocate(newFile(t, make([]byte, 2<<20)), size); err != nil || end != size {
		t.Errorf("allocated %d of %d bytes, error %v", end, size, err)
	}
}

// In golang/go#69137, fallocate on tmpfs never ended under a CPU profile. Here a signal arrives in
// any call that covers more than a certain length, and undoes that call.
func TestFallocate_EndsUnderAStreamOfSignals(t *testing.T) {
	defer func(call func(int, uint32, int64, int64) error) { fallocateCall = call }(fallocateCall)
	const size = 100<<20 + 5
	for _, bytesBetweenSignals := range []int64{30 << 20, 5000} {
		var end, interruptions int64
		fallocateCall = func(_ int, _ uint32, off, n int64) error {
			switch {
			case off != end || interruptions > 100:
				return unix.EIO
			case n > bytesBetweenSignals:
				interruptions++
				return unix.EINTR
			}
			end += n
			return nil
		}
		if err := Fallocate(newFile(t, nil), size); err != nil || end != size {
			t.Errorf("allocated %d of %d bytes with %d interruptions, error %v", end, size, interruptions, err)
		}
	}
}
