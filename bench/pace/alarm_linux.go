package pace

import (
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// An alarm wakes a goroutine through the network poller, as an arriving request does. The zero
// value is ready for use. The garbage collector closes its descriptor.
type alarm struct {
	fd   int
	file *os.File // a timerfd; nil until the first sleep
	buf  [8]byte
}

// sleep blocks the goroutine, but not its thread, for d. An idle Go scheduler rounds its own timers
// up to a millisecond, whereas a timerfd wakes it at once. A busy scheduler checks its timers more
// often than it polls descriptors. So sleep sets both.
func (a *alarm) sleep(d time.Duration) {
	if a.file == nil {
		fd, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
		if err != nil {
			time.Sleep(d)
			return
		}
		a.fd, a.file = fd, os.NewFile(uintptr(fd), "timerfd")
	}
	// The caller reads the clock afterward, so an error only makes it sleep again.
	_ = unix.TimerfdSettime(a.fd, 0, &unix.ItimerSpec{Value: unix.NsecToTimespec(int64(d))}, nil)
	_ = a.file.SetReadDeadline(time.Now().Add(d))
	_, _ = a.file.Read(a.buf[:])
}
