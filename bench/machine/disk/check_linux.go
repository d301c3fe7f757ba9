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
	reportIfMissing := func(what string, err error) {
		if err != nil {
			errs = append(errs, fmt.Errorf("an emulated disk needs %s: %w", what, err))
		}
	}
	reportIfMissing("FUSE", canOpen(fuseDevice))
	reportIfMissing("loop devices", canOpen(loopControl))
	reportIfMissing("to write to "+runDir, unix.Access(runDir, unix.W_OK))
	reportIfMissing("to write to /sys", unix.Access("/sys/block", unix.W_OK))

	fd, err := unix.Fsopen(m.FileSystem, unix.FSOPEN_CLOEXEC) // also loads the kernel's module
	switch err {
	case nil:
		unix.Close(fd)
	case unix.EPERM:
		reportIfMissing("the right to mount (CAP_SYS_ADMIN)", err)
	default:
		reportIfMissing("Linux 5.8 or later with support for "+m.FileSystem, err)
	}
	_, err = exec.LookPath("mkfs." + m.FileSystem)
	reportIfMissing("the package "+fileSystems[m.FileSystem].mkfsPackage, err)

	reportIfMissing(human.Size(memoryBytes)+" of memory for its data and the store", canAllocate(memoryBytes))
	return errors.Join(errs...)
}

// canAllocate returns an error unless the given amount of memory is available.
func canAllocate(bytes int64) error {
	_, available, err := host.Memory()
	if err != nil {
		return err
	}
	if available < bytes {
		return fmt.Errorf("only %s are available", human.Size(available))
	}
	return nil
}

func canOpen(path string) error {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	return f.Close()
}
