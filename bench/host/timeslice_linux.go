package host

import (
	"time"

	"golang.org/x/sys/unix"
)

// Slice is how long the calling thread runs before a waiting one gets its processor,
// if nothing more urgent wakes up; 0 if unknown.
func timeSlice() time.Duration {
	attr, err := unix.SchedGetAttr(0, 0)
	if err != nil || attr.Policy != unix.SCHED_NORMAL {
		return 0
	}
	return time.Duration(attr.Runtime)
}
