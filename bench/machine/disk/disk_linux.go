package disk

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"

	"commitlab/bench/internal/human"
	"commitlab/bench/result"
)

// A Disk is a mounted file system on a loop device. Its methods are safe for concurrent use,
// except for Close, which must be the last call.
type Disk struct {
	device device
	lock   *os.File
	shared *shared
	image  *os.File // holds the data; nil for an emulated disk

	helper *exec.Cmd // nil until it has started
	stdin  io.Closer
	stderr bytes.Buffer
}

// Mount creates a device, and makes and mounts a file system on it. ctx applies only to this call.
// The caller must Close the disk.
func Mount(ctx context.Context, o Options) (*Disk, error) {
	device, lock, err := newDevice()
	if err != nil {
		return nil, err
	}
	d := &Disk{device: device, lock: lock}
	if err := d.mount(ctx, o); err != nil {
		// Report an interruption, not the failure that it has caused.
		return nil, errors.Join(cmp.Or(ctx.Err(), err), d.Close())
	}
	d.shared.throttled.Store(true) // only now, so that mkfs runs at full speed
	return d, nil
}

// mount builds the disk from the bottom up. It starts the helper, attaches the loop device to a file,
// and then formats and mounts the device. After an error, the caller must still Close d.
func (d *Disk) mount(ctx context.Context, o Options) error {
	sharedMemory, err := d.createSharedMemory(o.Model, o.CapacityBytes)
	if err != nil {
		return err
	}
	defer sharedMemory.Close()
	attach := d.attachImage
	if o.Model.Emulated() {
		attach = d.attachEmulator
	}
	loop, err := attach(o, sharedMemory)
	if err != nil {
		return err
	}
	defer loop.Close()
	if err := d.device.configureQueue(o.Model); err != nil {
		return err
	}
	return d.mountFileSystem(ctx, loop, o.Model)
}

// attachImage backs the device with a new file in o.Dir. The file has no name, so its space is freed
// together with the device.
func (d *Disk) attachImage(o Options, sharedMemory *os.File) (loop *os.File, err error) {
	if err := d.start(o.Command, nil, sharedMemory); err != nil {
		return nil, err
	}
	d.image, err = os.OpenFile(o.Dir, os.O_RDWR|unix.O_TMPFILE|unix.O_DIRECT, 0o600)
	if err != nil {
		return nil, fmt.Errorf("create a temporary file for direct I/O, which needs a local disk: %w", err)
	}
	if err := unix.Fallocate(int(d.image.Fd()), 0, 0, o.CapacityBytes); err != nil {
		return nil, fmt.Errorf("reserve %s in %s: %w", human.Size(o.CapacityBytes), o.Dir, err)
	}
	return d.device.attach(int(d.image.Fd()))
}

// attachEmulator backs the device with a file that the helper serves over FUSE.
func (d *Disk) attachEmulator(o Options, sharedMemory *os.File) (loop *os.File, err error) {
	connection, mountFD, err := mountFUSE()
	if err != nil {
		return nil, err
	}
	defer unix.Close(mountFD)
	err = d.start(o.Command, connection, sharedMemory)
	connection.Close() // only the helper keeps it open, so that requests fail if it dies
	if err != nil {
		return nil, err
	}
	// The root of the FUSE mount is the file. It has no path except through /proc.
	backingFD, err := unix.Open(fmt.Sprintf("/proc/self/fd/%d", mountFD), unix.O_RDWR|unix.O_DIRECT|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("open the emulator's file: %w", err)
	}
	defer unix.Close(backingFD)
	return d.device.attach(backingFD)
}

// createSharedMemory creates the memory that is shared with the helper, maps it as d.shared, and
// writes the disk's parameters to it. It returns the memory's file, for the helper to inherit.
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

// start starts the helper in a process group of its own, where the terminal's signals do not
// reach it. connection is nil unless the disk is emulated.
func (d *Disk) start(command []string, connection, memory *os.File) (err error) {
	cmd := exec.Command(command[0], command[1:]...)
	// The first two become connectionFD and sharedFD. With the third, the device stays locked for
	// as long as the helper lives.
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
	d.helper = cmd
	// Give the helper the highest priority, because a real disk does not wait for a CPU. If the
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
// helper's CPU time since it started. It never blocks. Only an emulated disk counts them.
func (d *Disk) Usage() result.DiskUsage { return d.shared.usage() }

// Close removes the disk with its files, all of which must be closed. It returns an error if the
// helper died earlier, which made all later I/O of an emulated disk fail.
func (d *Disk) Close() error {
	defer d.lock.Close()
	defer d.image.Close() // after the device, so that this call waits until the space is free
	var errs []error
	if d.helper != nil {
		errs = append(errs, d.stopHelper())
	}
	if d.shared != nil {
		errs = append(errs, d.shared.unmap())
	}
	return errors.Join(append(errs, d.device.remove())...)
}

// stopHelper unmounts the file system, and waits for the helper to exit. It stops the helper
// even if unmounting fails, and reports both errors.
func (d *Disk) stopHelper() error {
	d.shared.throttled.Store(false) // clean up at full speed
	_ = os.RemoveAll(d.Dir())       // only so that unmounting does not write the dirty pages
	// Unmount while the device works, or the kernel logs I/O errors.
	unmountErr := d.device.unmount()
	d.shared.parentRemovesDevice.Store(true)
	d.stdin.Close() // tells the helper to exit
	err := d.helper.Wait()
	if err == nil {
		return unmountErr
	}
	if message := bytes.TrimSpace(d.stderr.Bytes()); len(message) > 0 {
		err = fmt.Errorf("%w: %s", err, message)
	}
	return errors.Join(unmountErr, fmt.Errorf("the helper process of the disk died: %w", err))
}
