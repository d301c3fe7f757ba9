package disk

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"commitlab/bench/machine"
	"commitlab/bench/result"
)

// A device is the number of a loop device that this package has created. A directory with the same
// number exists for as long as the device does. It holds the mount point, and is locked while the
// device is in use.
//
// Note: a free loop device of the system would keep the settings of its queue for the next user.
type device int

const (
	firstDevice device = 1000 // far from the numbers that other programs get

	runDir      = "/run"
	dirPrefix   = "commitlab-disk-"
	loopControl = "/dev/loop-control"
)

func (d device) name() string       { return "loop" + strconv.Itoa(int(d)) }
func (d device) node() string       { return "/dev/" + d.name() }
func (d device) sysDir() string     { return "/sys/block/" + d.name() }
func (d device) dir() string        { return filepath.Join(runDir, dirPrefix+strconv.Itoa(int(d))) }
func (d device) mountPoint() string { return filepath.Join(d.dir(), "mount") }

// newDevice creates a loop device with the first free number. The caller must remove the device,
// and then close the lock.
func newDevice() (d device, lock *os.File, err error) {
	// d.create makes a directory for the device and then locks it. The lock on runDir keeps
	// RemoveAbandoned from deleting the new directory between these two steps.
	runDirLock, err := machine.LockDir(runDir, unix.LOCK_SH)
	if err != nil {
		return 0, nil, err
	}
	defer runDirLock.Close()
	for d = firstDevice; ; d++ {
		lock, err = d.create()
		if errors.Is(err, os.ErrExist) { // the number is taken
			continue
		}
		return d, lock, err
	}
}

// create creates and locks the device's directory, and adds the loop device to the kernel. The
// error wraps os.ErrExist if the device's number is taken.
func (d device) create() (lock *os.File, err error) {
	if err := os.Mkdir(d.dir(), 0o755); err != nil {
		return nil, err
	}
	removeDirAfter := func(cause error) error {
		return errors.Join(fmt.Errorf("create %s: %w", d.node(), cause), os.Remove(d.dir()))
	}
	lock, err = machine.LockDir(d.dir(), unix.LOCK_EX)
	if err != nil {
		return nil, removeDirAfter(err)
	}
	if err := d.control(unix.LOOP_CTL_ADD); err != nil {
		lock.Close()
		return nil, removeDirAfter(err)
	}
	return lock, nil
}

// control asks the kernel to add the device (LOOP_CTL_ADD) or remove it (LOOP_CTL_REMOVE).
func (d device) control(request uint) error {
	f, err := os.OpenFile(loopControl, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	return unix.IoctlSetInt(int(f.Fd()), request, int(d))
}

// open opens the device. It creates the node if the kernel has not, as in a container.
func (d device) open() (*os.File, error) {
	numbers, err := os.ReadFile(filepath.Join(d.sysDir(), "dev"))
	if err != nil {
		return nil, err
	}
	var major, minor uint32
	if _, err := fmt.Sscanf(string(numbers), "%d:%d", &major, &minor); err != nil {
		return nil, fmt.Errorf("create the node %s: %w", d.node(), err)
	}
	err = unix.Mknod(d.node(), unix.S_IFBLK|0o600, int(unix.Mkdev(major, minor)))
	if err != nil && err != unix.EEXIST {
		return nil, fmt.Errorf("create the node %s: %w", d.node(), err)
	}
	return os.OpenFile(d.node(), os.O_RDWR, 0)
}

// attach sets the backing file of the loop device, and returns the open device. The kernel detaches
// the backing file once the device is both closed and unmounted.
func (d device) attach(backingFD int) (*os.File, error) {
	// Older kernels use the cached file size, which is 0 for a FUSE file until the first stat.
	if err := unix.Fstat(backingFD, new(unix.Stat_t)); err != nil {
		return nil, fmt.Errorf("read the size of the disk's file: %w", err)
	}
	loop, err := d.open()
	if err != nil {
		return nil, err
	}
	config := unix.LoopConfig{Fd: uint32(backingFD)} // the kernel chooses the size of a sector
	config.Info.Flags = unix.LO_FLAGS_AUTOCLEAR | unix.LO_FLAGS_DIRECT_IO
	if err := unix.IoctlLoopConfigure(int(loop.Fd()), &config); err != nil {
		loop.Close()
		return nil, fmt.Errorf("configure %s, which needs Linux 5.8 or later: %w", d.node(), err)
	}
	// Without direct I/O, a second page cache would serve the reads.
	if status, err := unix.IoctlLoopGetStatus64(int(loop.Fd())); err != nil || status.Flags&unix.LO_FLAGS_DIRECT_IO == 0 {
		loop.Close()
		return nil, errors.Join(fmt.Errorf("%s cannot use direct I/O on this file system", d.node()), err)
	}
	return loop, nil
}

// configureQueue configures the device's request queue in sysfs, so that the device behaves like a
// real disk, and the same on every distribution.
func (d device) configureQueue(m result.DiskModel) error {
	rotates := "0"
	if m.Seek > 0 {
		rotates = "1"
	}
	type setting struct{ file, value string }
	settings := []setting{
		// A loop device passes on every request at once, so a scheduler would have none to reorder.
		{"scheduler", "none"},
	}
	if m.Emulated() {
		settings = append(settings, setting{"rotational", rotates}, setting{"write_cache", "write through"},
			setting{"max_sectors_kb", strconv.Itoa(result.MaxRequestBytes >> 10)})
	}
	// This follows the limits, because a change of those can raise it.
	settings = append(settings, setting{"read_ahead_kb", strconv.FormatInt(m.ReadAhead()>>10, 10)})
	queue := filepath.Join(d.sysDir(), "queue")
	if _, err := os.ReadFile(filepath.Join(queue, "wbt_lat_usec")); err == nil {
		// The file is readable only if the kernel throttles write-back. The value -1 lets the
		// kernel choose the target latency for this kind of disk.
		settings = append(settings, setting{"wbt_lat_usec", "-1"})
	}
	for _, s := range settings {
		if err := os.WriteFile(filepath.Join(queue, s.file), []byte(s.value), 0); err != nil {
			return err
		}
	}
	return nil
}

// unmount lazily unmounts the device's file system: if files are still open, the kernel completes
// the unmount when they are closed. It is not an error if nothing is mounted.
func (d device) unmount() error {
	err := unix.Unmount(d.mountPoint(), unix.MNT_DETACH|unix.UMOUNT_NOFOLLOW)
	notMounted := err == unix.EINVAL || err == unix.ENOENT
	if err != nil && !notMounted {
		return fmt.Errorf("unmount %s: %w", d.mountPoint(), err)
	}
	return nil
}

// remove removes whatever exists of the mount, the device and the directory. The caller must hold
// the lock. After a failure the directory remains, so that RemoveAbandoned tries again.
func (d device) remove() error {
	if err := d.unmount(); err != nil {
		return err
	}
	const timeout = 5 * time.Second // for udev, or for a store that is dying
	start := time.Now()
	for {
		err := d.control(unix.LOOP_CTL_REMOVE)
		if err == nil || err == unix.ENODEV { // removed, now or earlier
			break
		}
		if err != unix.EBUSY || time.Since(start) > timeout {
			return fmt.Errorf("remove the disk %s: %w", d.node(), err)
		}
		time.Sleep(5 * time.Millisecond)
	}
	for _, path := range []string{d.node(), d.mountPoint(), d.dir()} {
		if err := os.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
	}
	return nil
}

// RemoveAbandoned removes the disks of processes that were killed together with their helpers. It
// leaves disks that are in use alone, and does nothing without root.
func RemoveAbandoned() error {
	dirs, _ := filepath.Glob(filepath.Join(runDir, dirPrefix+"*")) // the pattern is valid
	if len(dirs) == 0 || os.Geteuid() != 0 {
		return nil
	}
	// Do not run concurrently with newDevice: a new directory looks abandoned until it is locked.
	runDirLock, err := machine.LockDir(runDir, unix.LOCK_EX)
	if err != nil {
		return err
	}
	defer runDirLock.Close()
	var errs []error
	for _, dir := range dirs {
		number, err := strconv.Atoi(strings.TrimPrefix(filepath.Base(dir), dirPrefix))
		if err != nil { // not the directory of a device
			continue
		}
		lock, err := machine.LockDir(dir, unix.LOCK_EX|unix.LOCK_NB)
		if err != nil { // in use, or already removed
			continue
		}
		errs = append(errs, device(number).remove())
		lock.Close()
	}
	return errors.Join(errs...)
}
