package audit

import (
	"fmt"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/segment"
)

// dataExtents returns the byte ranges of a file within [position, size) that are not holes. Call it
// before reading the data: read-ahead loads unwritten blocks into the page cache, and the kernel
// then reports them as data too.
func dataExtents(path string, position, size int64) (extents []segment.Extent, err error) {
	file, err := fsutil.Open(path)
	if err != nil {
		return nil, fmt.Errorf("audit: %w", err)
	}
	defer file.Close()
	for {
		dataStart, err := fsutil.NextData(file, position, size)
		if err != nil {
			return extents, err
		}
		if dataStart == size {
			return extents, nil
		}
		position, err = fsutil.NextHole(file, dataStart+1, size)
		if err != nil {
			return nil, err
		}
		extents = append(extents, segment.Extent{From: dataStart, To: position})
	}
}
