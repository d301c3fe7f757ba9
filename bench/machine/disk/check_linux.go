package disk

import (
	"errors"
	"fmt"
	"os"
	"os/exec"

	"golang.org/x/sys/unix"

	"commitlab/bench/internal/human"
	"commitlab/bench/machine/host"
	"commitlab/bench/result"
)

// Check returns an error that lists the missing prerequisites of Mount. memoryBytes is the capacity
// of the disk plus the memory of the store on it. Check creates nothing.
func Check(m result.DiskModel, memoryBytes int64) error {
	if os.Geteuid() != 0 {
		return errors.New("an emulated disk needs root, to create a loop device and mount it")
	}
	var errs []error
	need := func(what string, err error) {
		if err != nil {
			errs = append(errs, fmt.Errorf("an emulated disk needs %s: %w", what, err))
		}
	}
	need("FUSE", canOpen(fuseDevice))
	need("loop devices", canOpen(loopControl))
	need("to write to "+runDir, unix.Access(runDir, unix.W_OK))
	need("to write to /sys", unix.Access("/sys/block", unix.W_OK))

	fd, err := unix.Fsopen(m.FileSystem, unix.FSOPEN_CLOEXEC) // also loads the kernel's module
	switch err {
	case nil:
		unix.Close(fd)
	case unix.EPERM:
		need("the right to mount (CAP_SYS_ADMIN)", err)
	default:
		need("Linux 5.8 or later with support for "+m.FileSystem, err)
	}
	_, err = exec.LookPath("mkfs." + m.FileSystem)
	need("the package "+fileSystems[m.FileSystem].tools, err)

	_, available, err := host.Memory()
	if err == nil && available < memoryBytes {
		err = fmt.Errorf("only %s are available", human.Size(available))
	}
	need(human.Size(memoryBytes)+" of memory for its data and the store", err)
	return errors.Join(errs...)
}

func canOpen(path string) error {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	return f.Close()
}
