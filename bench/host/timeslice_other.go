//go:build !linux

package host

import "time"

// Slice is 0: unknown on this system.
func timeSlice() time.Duration { return 0 }
