package pace

import (
	"runtime"
	"syscall"
	"time"
)

// kernelSleep sleeps with nanosleep(2), which is about ten times more precise than Go's timers. A
// signal may end the sleep early, so callers must check the clock afterwards.
//
// It yields to the Go scheduler first. If a goroutine makes system calls for 10 ms without passing
// through the scheduler, the runtime's monitor thread treats it as blocked and starts to wake up
// every 20 µs. With 1 ms sleeps and no yield, a spinning goroutine saw 4,200 to 10,100 gaps of at
// least 5 µs per second. With the yield it saw 1,400 to 2,300, no more than without any sleeps
// (measured on a 2-core virtual machine with other load).
func kernelSleep(d time.Duration) {
	runtime.Gosched()
	spec := syscall.NsecToTimespec(int64(d))
	_ = syscall.Nanosleep(&spec, nil) // EINTR only shortens the sleep
}
