package mmap

import (
	"os"
	"runtime"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// CountFaults runs call and returns the number of page faults that it caused, including faults
// inside system calls. The result is 0 if the number is unknown.
func CountFaults(call func()) int64 {
	runtime.LockOSThread() // the kernel counts faults per thread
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

// HugePagesEnabled reports whether transparent huge pages are enabled for both the machine and this
// process.
func HugePagesEnabled() bool {
	mode, err := os.ReadFile("/sys/kernel/mm/transparent_hugepage/enabled")
	enabledOnMachine := err == nil && !strings.Contains(string(mode), "[never]")
	disableFlag, _ := unix.PrctlRetInt(unix.PR_GET_THP_DISABLE, 0, 0, 0, 0) // 1 if disabled; not 1 on error
	enabledInProcess := disableFlag != 1
	return enabledOnMachine && enabledInProcess
}

// lockedBytes returns the memory that this process has locked, or false if that is unknown.
func lockedBytes() (bytes int64, known bool) {
	status, err := os.ReadFile("/proc/self/status")
	if err != nil {
		return 0, false
	}
	// The line has the form "VmLck:    64 kB".
	_, rest, _ := strings.Cut(string(status), "\nVmLck:")
	value, _, _ := strings.Cut(rest, "kB")
	kib, err := strconv.ParseInt(strings.TrimSpace(value), 10, 64)
	return kib << 10, err == nil
}
