package mmap

import (
	"os"
	"runtime"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// CountFaults returns the number of page faults that a call takes, including those that a system
// call takes for it, or 0 if that is unknown.
func CountFaults(call func()) int64 {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	var before, after unix.Rusage
	errBefore := unix.Getrusage(unix.RUSAGE_THREAD, &before)
	call()
	errAfter := unix.Getrusage(unix.RUSAGE_THREAD, &after)
	if errBefore != nil || errAfter != nil {
		return 0
	}
	return int64(after.Minflt + after.Majflt - before.Minflt - before.Majflt)
}

// HugePagesEnabled reports whether the kernel has transparent huge pages, and does not have them
// switched off for the machine or this process.
func HugePagesEnabled() bool {
	mode, err := os.ReadFile("/sys/kernel/mm/transparent_hugepage/enabled")
	disabled, _ := unix.PrctlRetInt(unix.PR_GET_THP_DISABLE, 0, 0, 0, 0)
	return err == nil && !strings.Contains(string(mode), "[never]") && disabled != 1
}

// lockedBytes returns the memory that this process has locked, or false if that is unknown.
func lockedBytes() (int64, bool) {
	status, _ := os.ReadFile("/proc/self/status")
	_, rest, _ := strings.Cut(string(status), "\nVmLck:")
	value, _, _ := strings.Cut(rest, "kB")
	kib, err := strconv.ParseInt(strings.TrimSpace(value), 10, 64)
	return kib << 10, err == nil
}
