package fsutil

import (
	"errors"
	"math"
	"syscall"
)

// DescriptorLimit returns the number of file descriptors that the process may have (RLIMIT_NOFILE).
// It returns math.MaxInt32 if the limit is unknown or higher than that.
func DescriptorLimit() int {
	var limit syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit) != nil {
		return math.MaxInt32
	}
	return int(min(limit.Cur, math.MaxInt32))
}

// IsShortage reports whether err was caused by a lack of file descriptors, mappings or memory. The
// failed operation may succeed as soon as the program has released some.
func IsShortage(err error) bool {
	return errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) || errors.Is(err, syscall.ENOMEM)
}
