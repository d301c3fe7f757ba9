package service

import (
	"syscall"
	"time"
)

// threadCPU is the processor time of the calling thread so far, in whole microseconds.
func threadCPU() time.Duration {
	const thread = 1 // RUSAGE_THREAD of linux/resource.h
	var use syscall.Rusage
	_ = syscall.Getrusage(thread, &use) // every thread has one
	return time.Duration(use.Utime.Nano() + use.Stime.Nano())
}

// lowerPriority makes the calling thread nicer. It needs no privilege and can
// only fail for a thread that does not exist.
func lowerPriority(nice int) {
	_ = syscall.Setpriority(syscall.PRIO_PROCESS, syscall.Gettid(), nice)
}

// nap blocks the calling thread for d, or less if a signal comes.
func nap(d time.Duration) {
	t := syscall.NsecToTimespec(d.Nanoseconds())
	_ = syscall.Nanosleep(&t, nil) // the only error is the signal
}
