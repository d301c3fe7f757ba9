package mmap

import (
	"errors"
	"fmt"

	"golang.org/x/sys/unix"
)

func (r *region) Lock(off, n int64) error {
	return r.withRange("lock", off, n, func(mem []byte) error {
		if err := retryInterrupted(func() error { return unix.Mlock(mem) }); err != nil {
			return fmt.Errorf("%w (RLIMIT_MEMLOCK %s)", err, LockLimit())
		}
		if locked, known := lockedBytes(); known && locked < int64(len(mem)) { // as in some sandboxes
			return fmt.Errorf("%w: mlock succeeded, but only %d bytes are locked", errors.ErrUnsupported, locked)
		}
		return nil
	})
}

func (r *region) Unlock(off, n int64) error {
	return r.withRange("unlock", off, n, func(mem []byte) error {
		return retryInterrupted(func() error { return unix.Munlock(mem) })
	})
}

// LockLimit formats the soft RLIMIT_MEMLOCK limit for messages.
func LockLimit() string {
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_MEMLOCK, &limit); err != nil {
		return "unknown: " + err.Error()
	}
	if limit.Cur == unix.RLIM_INFINITY {
		return "unlimited"
	}
	return fmt.Sprintf("%d bytes", limit.Cur)
}
