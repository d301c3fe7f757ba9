package target

import (
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

func childAttributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}

// enlargePipe grows a pipe's buffer to pipeBytes, which saves wake-ups under load. It ignores
// errors, because the default size works too.
func enlargePipe(fd int) { _, _ = unix.FcntlInt(uintptr(fd), unix.F_SETPIPE_SZ, pipeBytes) }

func poll(fds []unix.PollFd, wait time.Duration) (int, error) {
	timeout := unix.NsecToTimespec(int64(wait))
	return unix.Ppoll(fds, &timeout, nil)
}
