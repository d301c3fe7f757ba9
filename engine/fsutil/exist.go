package fsutil

import (
	"errors"
	"os"
)

// ignoreNotExist returns nil if err means that a path does not exist, and err otherwise.
func ignoreNotExist(err error) error {
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	return err
}

// MayExist reports whether a path exists. It also returns true if that cannot be determined.
func MayExist(path string) bool {
	_, err := Stat(path)
	return !errors.Is(err, os.ErrNotExist)
}
