package pressure

import (
	"context"
	"errors"
	"fmt"

	"commitlab/engine/mmap"
)

// Prefault touches so many bytes of free memory, down to the reserve at most, frees them
// again, and returns how many it touched. It ends early, with the context's error, when ctx does.
//
// The host of a virtual machine may take free memory back (free page reporting). A new page then
// costs about ten times as much as one that was freed a moment ago, and the guest counts the
// difference as processor time of the thread. Which kind a run gets depends on what ran before.
// The kernel hands out first what was freed last, so that after Prefault a run gets the cheap kind,
// until the host takes that back too, some two seconds later.
func Prefault(ctx context.Context, bytes int64) (touched int64, err error) {
	m, err := memory()
	if err != nil {
		return 0, fmt.Errorf("prefault: %w", err)
	}
	for bytes = min(bytes, memoryRoom(m.available, m.total)); touched < bytes && ctx.Err() == nil; {
		n := min(bytes-touched, prefaultStep)
		region, mapErr := mmap.Anonymous(n)
		if mapErr != nil {
			return touched, fmt.Errorf("prefault: %w", mapErr)
		}
		defer func() { err = errors.Join(err, region.Unmap()) }() // at the end, or the next step would get these pages
		_ = region.Advise(0, n, mmap.HugePage)                    // a hint: small pages take longer, and may not join again
		if err := mmap.Prefault(region); err != nil {
			return touched, fmt.Errorf("prefault: %w", err)
		}
		touched += n
	}
	return touched, ctx.Err()
}

// prefaultStep is how much is touched with one call: a quarter of a second at most.
const prefaultStep = 64 << 20
