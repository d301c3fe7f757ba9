package machine

import (
	"runtime"

	"golang.org/x/sys/unix"
)

// UsePreciseTimers makes the timeouts of the calling goroutine's system calls end on time, until it
// calls restore. Linux otherwise delays them by up to 50 µs, its timer slack.
//
// The setting belongs to a thread, so the goroutine is locked to its thread meanwhile. It must not
// start a process, which would inherit the setting. Errors are ignored, because the timers then
// only stay as they were.
func UsePreciseTimers() (restore func()) {
	runtime.LockOSThread()
	slackNs, _ := unix.PrctlRetInt(unix.PR_GET_TIMERSLACK, 0, 0, 0, 0)
	_ = unix.Prctl(unix.PR_SET_TIMERSLACK, 1, 0, 0, 0)
	return func() {
		_ = unix.Prctl(unix.PR_SET_TIMERSLACK, uintptr(slackNs), 0, 0, 0)
		runtime.UnlockOSThread()
	}
}
