package service

import (
	"syscall"
	"time"
)

// threadCPU returns the CPU time that the calling thread has used, with microsecond resolution.
func threadCPU() time.Duration {
	const thread = 1 // RUSAGE_THREAD of linux/resource.h
	var use syscall.Rusage
	_ = syscall.Getrusage(thread, &use) // cannot fail for the calling thread
	return time.Duration(use.Utime.Nano() + use.Stime.Nano())
}

// lowerPriority sets the nice value of the calling thread. Lowering a thread's priority needs no
// privilege, so the error is ignored.
func lowerPriority(nice int) {
	_ = syscall.Setpriority(syscall.PRIO_PROCESS, syscall.Gettid(), nice)
}

// nap blocks the calling thread for d, or until a signal arrives.
func nap(d time.Duration) {
	t := syscall.NsecToTimespec(d.Nanoseconds())
	_ = syscall.Nanosleep(&t, nil) // can only fail with EINTR
}
