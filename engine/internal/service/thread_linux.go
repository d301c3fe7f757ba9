package service

import (
	"syscall"
)

// lowerPriority sets the nice value of the calling thread. Lowering a thread's priority needs no
// privilege, so the error is ignored.
func lowerPriority(nice int) {
	_ = syscall.Setpriority(syscall.PRIO_PROCESS, syscall.Gettid(), nice)
}
