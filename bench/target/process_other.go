//go:build !linux

package target

import (
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

func childAttributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }

func enlargePipe(int) {}

func poll(fds []unix.PollFd, wait time.Duration) (int, error) {
	return unix.Poll(fds, int(wait.Milliseconds()))
}
