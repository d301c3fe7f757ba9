package mmap

import (
	"errors"
	"fmt"

	"golang.org/x/sys/unix"
)

// Lock locks the pages of a range in memory with mlock.
func (r *region) Lock(off, n int64) error {
	return r.withRange("lock", off, n, func(mem []byte) error {
		if err := retryInterrupted(func() error { return unix.Mlock(mem) }); err != nil {
			return fmt.Errorf("%w (RLIMIT_MEMLOCK %s)", err, LockLimit())
		}
		// In some sandboxes mlock succeeds but does nothing. Detect that from the total that the
		// process has locked, which must now be at least the size of this range.
		if locked, known := lockedBytes(); known && locked < int64(len(mem)) {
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
