//go:build !linux

package pace

import "time"

// kernelSleep falls back to Go's less precise timers on systems other than Linux.
func kernelSleep(d time.Duration) { time.Sleep(d) }
