package fsutil

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// withDescriptor passes the descriptor of f to the given function and keeps it open until the
// function returns. It retries the function on EINTR.
func withDescriptor(f *os.File, call func(fd int) error) error {
	conn, err := f.SyscallConn()
	if err != nil {
		return err
	}
	var callErr error
	err = conn.Control(func(fd uintptr) {
		callErr = retryInterrupted(func() error { return call(int(fd)) })
	})
	return errors.Join(err, callErr)
}

// retryInterruptedValue repeats a system call until it returns something other than EINTR.
func retryInterruptedValue[T any](call func() (T, error)) (result T, err error) {
	for {
		result, err = call()
		if err != unix.EINTR {
			return result, err
		}
	}
}

// retryInterrupted is like retryInterruptedValue, for a call that has no result.
func retryInterrupted(call func() error) error {
	for {
		if err := call(); err != unix.EINTR {
			return err
		}
	}
}
