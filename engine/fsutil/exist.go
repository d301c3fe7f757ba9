package fsutil

import (
	"errors"
	"os"
)

// MayExist reports whether a path exists. It also returns true if that cannot be determined.
func MayExist(path string) bool {
	_, err := Stat(path)
	return !errors.Is(err, os.ErrNotExist)
}
