package pace

import (
	"runtime"
	"syscall"
	"time"
)

// kernelSleep sleeps with nanosleep(2), which is about ten times more precise than Go's timers. A
// signal may end the sleep early, so callers must check the clock afterwards.
//
// It yields to the Go scheduler first. Otherwise, after 10 ms of system calls, the runtime's
// monitor thread (sysmon) would start waking up every 20 µs and disturb the measurement. On a
// 2-core virtual machine, the yield reduced pauses of 5 µs or more from 4,200–10,100 per second to
// 1,400–2,300.
func kernelSleep(d time.Duration) {
	runtime.Gosched()
	spec := syscall.NsecToTimespec(int64(d))
	_ = syscall.Nanosleep(&spec, nil) // EINTR only shortens the sleep
}
