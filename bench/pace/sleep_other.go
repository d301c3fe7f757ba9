//go:build !linux

package pace

import "time"

// kernelSleep falls back to Go's timers on systems other than Linux, so operations may start later.
func kernelSleep(d time.Duration) { time.Sleep(d) }
