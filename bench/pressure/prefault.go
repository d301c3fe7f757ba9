package pressure

import (
	"context"
	"errors"
	"fmt"

	"commitlab/engine/mmap"
)

// Prefault touches the given amount of free memory and frees it again, so that a benchmark in a
// virtual machine gets pages that the hypervisor has already backed. It always leaves some memory
// untouched as a reserve, and returns the number of bytes touched. If ctx is cancelled, it stops
// early and returns the context's error.
//
// A hypervisor with free page reporting reclaims the guest's free memory. Touching a reclaimed page
// costs about ten times as much as usual, so results would depend on what ran before. The effect of
// Prefault lasts about two seconds, until the pages are reclaimed again.
func Prefault(ctx context.Context, bytes int64) (touched int64, err error) {
	m, err := memory()
	if err != nil {
		return 0, fmt.Errorf("prefault free memory: %w", err)
	}
	for bytes = min(bytes, memoryRoom(m.available, m.total)); touched < bytes && ctx.Err() == nil; {
		n := min(bytes-touched, prefaultStep)
		region, mapErr := mmap.Anonymous(n)
		if mapErr != nil {
			return touched, fmt.Errorf("prefault free memory: %w", mapErr)
		}
		// Unmap last, or the next step would reuse these pages.
		defer func() { err = errors.Join(err, region.Unmap()) }()
		// Huge pages are optional. Small pages are slower to touch and may stay fragmented.
		_ = region.Advise(0, n, mmap.HugePage)
		if err := mmap.Prefault(region); err != nil {
			return touched, fmt.Errorf("prefault free memory: %w", err)
		}
		touched += n
	}
	return touched, ctx.Err()
}

// prefaultStep is the number of bytes that Prefault touches between two checks for cancellation.
// One step takes at most a quarter of a second.
const prefaultStep = 64 << 20
