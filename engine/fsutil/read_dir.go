package fsutil

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
)

// ErrBrokenLink is wrapped by the error for a symbolic link whose target cannot be reached.
var ErrBrokenLink = errors.New("broken symbolic link")

// ReadDir is like os.ReadDir but follows symbolic links, so the entry for a link has the type and
// size of its target. If dir or one of its entries is a broken link, the error wraps ErrBrokenLink
// rather than fs.ErrNotExist, because the target may be on a disk that is not mounted.
func ReadDir(dir string) ([]fs.DirEntry, error) {
	entries, err := List(dir)
	if err != nil {
		return nil, orBrokenLink(dir, err)
	}
	for i, e := range entries {
		if e.Type()&fs.ModeSymlink == 0 {
			continue
		}
		path := filepath.Join(dir, e.Name())
		info, err := Stat(path)
		if err != nil {
			if err := orBrokenLink(path, err); errors.Is(err, ErrBrokenLink) {
				return nil, err
			}
			continue // the link itself is unreadable or was just deleted, so keep its entry
		}
		entries[i] = linkEntry{fs.FileInfoToDirEntry(info), e.Name()}
	}
	return entries, nil
}

// A linkEntry describes the target of a symbolic link under the name of the link.
type linkEntry struct {
	fs.DirEntry
	name string
}

func (e linkEntry) Name() string { return e.name }

// orBrokenLink explains a failed access to path. It returns ErrBrokenLink if path is a symbolic
// link, and otherwise accessErr.
func orBrokenLink(path string, accessErr error) error {
	if target, readlinkErr := Readlink(path); readlinkErr == nil {
		// The cause is not wrapped, so that the error does not match fs.ErrNotExist.
		return fmt.Errorf("%w from %s to %s: %v", ErrBrokenLink, path, target, errors.Unwrap(accessErr))
	}
	return accessErr
}
