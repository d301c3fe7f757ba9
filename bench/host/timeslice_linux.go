package host

import (
	"time"

	"golang.org/x/sys/unix"
)

// timeSlice returns the kernel scheduler's time slice for the calling thread, or 0 if it is
// unknown.
func timeSlice() time.Duration {
	attr, err := unix.SchedGetAttr(0, 0)
	if err != nil || attr.Policy != unix.SCHED_NORMAL {
		return 0
	}
	return time.Duration(attr.Runtime)
}
