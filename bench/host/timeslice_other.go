//go:build !linux

package host

import "time"

// timeSlice returns 0, because the scheduler's time slice is known only on Linux.
func timeSlice() time.Duration { return 0 }
