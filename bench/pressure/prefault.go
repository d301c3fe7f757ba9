package pressure

import (
	"errors"
	"fmt"

	"commitlab/engine/mmap"
)

// Prefault touches so many bytes of free memory, down to the reserve at most, frees them
// again, and returns how many it touched.
//
// The host of a virtual machine may take free memory back (free page reporting). A new page then
// costs about ten times as much as one that was freed a moment ago, and the guest counts the
// difference as processor time of the thread. Which kind a run gets depends on what ran before.
// The kernel hands out first what was freed last, so that after Prefault a run gets the cheap kind,
// until the host takes that back too, some two seconds later.
func Prefault(bytes int64) (touched int64, err error) {
	m, err := memory()
	if err != nil {
		return 0, fmt.Errorf("prefault: %w", err)
	}
	if bytes = min(bytes, memoryRoom(m.available, m.total)); bytes <= 0 {
		return 0, nil
	}
	region, err := mmap.Anonymous(bytes)
	if err != nil {
		return 0, fmt.Errorf("prefault: %w", err)
	}
	_ = region.Advise(0, bytes, mmap.HugePage) // a hint: small pages take longer, and may not join again
	if err := errors.Join(mmap.Prefault(region), region.Unmap()); err != nil {
		return 0, fmt.Errorf("prefault: %w", err)
	}
	return bytes, nil
}
