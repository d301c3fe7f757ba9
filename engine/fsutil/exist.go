package fsutil

import (
	"errors"
	"os"
)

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
