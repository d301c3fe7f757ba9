package audit

import (
	"fmt"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/segment"
)

// dataExtents returns the parts of a file between the byte position at and its size that may hold
// something other than zeros. They are listed before any is read, because read-ahead makes
// unwritten blocks count as data.
func dataExtents(path string, at, size int64) (extents []segment.Extent, err error) {
	file, err := fsutil.Open(path)
	if err != nil {
		return nil, fmt.Errorf("audit: %w", err)
	}
	defer file.Close()
	for {
		from, err := fsutil.NextData(file, at, size)
		if err != nil || from == size {
			return extents, err
		}
		at, err = fsutil.NextHole(file, from+1, size)
		if err != nil {
			return nil, err
		}
		extents = append(extents, segment.Extent{From: from, To: at})
	}
}

// readSparse returns the contents of a file of the given size, without reading its holes.
func readSparse(path string, size int64) ([]byte, error) {
	extents, err := dataExtents(path, 0, size)
	if err != nil {
		return nil, err
	}
	b := make([]byte, size)
	for _, e := range extents {
		if _, err := fsutil.Peek(path, b[e.From:e.To], e.From); err != nil {
			return nil, fmt.Errorf("audit: read %s: %w", path, err)
		}
	}
	return b, nil
}
