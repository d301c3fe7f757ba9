package disk

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"

	"commitlab/bench/result"
)

// A Disk is a mounted file system on an emulated device. Its methods are safe for concurrent use,
// except for Close, which must be the last call.
type Disk struct {
	device device
	lock   *os.File
	shared *shared

	emulator *exec.Cmd // nil until it has started
	stdin    io.Closer
	stderr   bytes.Buffer
}

// Mount starts an emulator, and makes and mounts a file system on it. command is the command line
// of the emulator process, which must call Serve. ctx applies only to this call. The caller must
// Close the disk.
//
// capacityBytes is the size of the device, including up to 200 MiB of file system overhead. The
// emulator uses memory only for data that is written.
func Mount(ctx context.Context, command []string, m result.DiskModel, capacityBytes int64) (*Disk, error) {
	device, lock, err := newDevice()
	if err != nil {
		return nil, fmt.Errorf("emulate a disk: %w", err)
	}
	d := &Disk{device: device, lock: lock}
	if err := d.mount(ctx, command, m, capacityBytes); err != nil {
		if ctx.Err() != nil {
			err = ctx.Err() // report the interruption, not the failure that it has caused
		}
		return nil, errors.Join(fmt.Errorf("emulate a disk: %w", err), d.Close())
	}
	d.shared.throttled.Store(true) // only now, so that mkfs runs at full speed
	return d, nil
}

// mount builds the disk from the bottom up. It starts the emulator, which serves one file over
// FUSE. It attaches the loop device to that file, and then formats and mounts the device. After an
// error, the caller must still Close d.
func (d *Disk) mount(ctx context.Context, command []string, m result.DiskModel, capacityBytes int64) error {
	sharedMemory, err := d.createSharedMemory(m, capacityBytes)
	if err != nil {
		return err
	}
	defer sharedMemory.Close()
	connection, mountFD, err := mountFUSE()
	if err != nil {
		return err
	}
	defer unix.Close(mountFD)
	err = d.start(command, connection, sharedMemory)
	connection.Close() // only the emulator keeps it open, so that requests fail if it dies
	if err != nil {
		return err
	}

	// The root of the FUSE mount is the emulator's file. It has no path except through /proc.
	backingFD, err := unix.Open(fmt.Sprintf("/proc/self/fd/%d", mountFD), unix.O_RDWR|unix.O_DIRECT|unix.O_CLOEXEC, 0)
	if err != nil {
		return fmt.Errorf("open the emulator's file: %w", err)
	}
	defer unix.Close(backingFD)
	loop, err := d.device.attach(backingFD)
	if err != nil {
		return err
	}
	defer loop.Close()
	rotational := m.Seek > 0
	if err := d.device.configureQueue(rotational); err != nil {
		return err
	}
	return d.mountFileSystem(ctx, loop, m)
}

// createSharedMemory creates the memory that is shared with the emulator, maps it as d.shared, and
// writes the disk's parameters to it. It returns the memory's file, for the emulator to inherit.
func (d *Disk) createSharedMemory(m result.DiskModel, capacityBytes int64) (*os.File, error) {
	fd, err := unix.MemfdCreate("disk", unix.MFD_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("create shared memory: %w", err)
	}
	memory := os.NewFile(uintptr(fd), "shared memory")
	if err := memory.Truncate(int64(sharedBytes)); err != nil {
		memory.Close()
		return nil, err
	}
	d.shared, err = mapShared(fd)
	if err != nil {
		memory.Close()
		return nil, err
	}
	d.shared.device = d.device
	d.shared.capacityBytes = capacityBytes
	d.shared.setModel(m)
	return memory, nil
}

// start starts the emulator in a process group of its own, where the terminal's signals do not
// reach it.
func (d *Disk) start(command []string, connection, memory *os.File) (err error) {
	cmd := exec.Command(command[0], command[1:]...)
	// The first two become connectionFD and sharedFD. With the third, the device stays locked for
	// as long as the emulator lives.
	cmd.ExtraFiles = []*os.File{connection, memory, d.lock}
	cmd.Stderr = &d.stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	d.stdin, err = cmd.StdinPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	d.emulator = cmd
	// Give the emulator the highest priority, because a real disk does not wait for a CPU. If the
	// call fails, any resulting delays appear in DiskUsage.ExtraDelay.
	_ = unix.Setpriority(unix.PRIO_PGRP, cmd.Process.Pid, -20)
	return nil
}

// mountFileSystem formats the loop device, mounts it and creates the data directory.
func (d *Disk) mountFileSystem(ctx context.Context, loop *os.File, m result.DiskModel) error {
	fsType := m.FileSystem
	fs := fileSystems[m.FileSystem]
	mkfs := exec.CommandContext(ctx, "mkfs."+fsType, fs.mkfsOptions...)
	if m.SmallFolios {
		// The encrypt feature keeps ext4 from using large folios (page cache entries of several
		// pages). Nothing is actually encrypted.
		mkfs.Args = append(mkfs.Args, "-O", "encrypt")
	}
	// Pass the device as a descriptor. If mkfs outlives this process, another disk may reuse the
	// device's name.
	mkfs.Args = append(mkfs.Args, "/proc/self/fd/3")
	mkfs.ExtraFiles = []*os.File{loop} // becomes descriptor 3
	if out, err := mkfs.CombinedOutput(); err != nil {
		return fmt.Errorf("mkfs.%s on %s: %w: %s", fsType, d.device.node(), err, bytes.TrimSpace(out))
	}
	if err := os.Mkdir(d.device.mountPoint(), 0o755); err != nil {
		return err
	}
	if err := unix.Mount(d.device.node(), d.device.mountPoint(), fsType, 0, fs.mountOptions); err != nil {
		return fmt.Errorf("mount %s as %s: %w", d.device.node(), fsType, err)
	}
	return os.Mkdir(d.Dir(), 0o755)
}

// Dir returns a directory on the disk, which is empty at first.
func (d *Disk) Dir() string { return filepath.Join(d.device.mountPoint(), "data") }

// Usage returns the totals of the requests that were completed since Mount returned, and the
// emulator's CPU time since it started. It never blocks.
func (d *Disk) Usage() result.DiskUsage { return d.shared.usage() }

// Close removes the disk with its files, all of which must be closed. It returns an error if the
// emulator died earlier, which made all later I/O fail.
func (d *Disk) Close() error {
	defer d.lock.Close()
	var errs []error
	if d.emulator != nil {
		errs = append(errs, d.stopEmulator())
	}
	if d.shared != nil {
		errs = append(errs, d.shared.unmap())
	}
	return errors.Join(append(errs, d.device.remove())...)
}

// stopEmulator unmounts the file system, and waits for the emulator to exit. It stops the emulator
// even if unmounting fails, and reports both errors.
func (d *Disk) stopEmulator() error {
	d.shared.throttled.Store(false) // clean up at full speed
	_ = os.RemoveAll(d.Dir())       // only so that unmounting does not write the dirty pages
	// Unmount while the device works, or the kernel logs I/O errors.
	unmountErr := d.device.unmount()
	d.shared.parentRemovesDevice.Store(true)
	d.stdin.Close() // tells the emulator to exit
	err := d.emulator.Wait()
	if err == nil {
		return unmountErr
	}
	if message := bytes.TrimSpace(d.stderr.Bytes()); len(message) > 0 {
		err = fmt.Errorf("%w: %s", err, message)
	}
	return errors.Join(unmountErr, fmt.Errorf("the emulator of the disk died: %w", err))
}
