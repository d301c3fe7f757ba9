package scenario

import (
	"context"
	"errors"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"commitlab/engine"
)

// openFilled opens the store and writes the log that exists before the run. The store under test
// writes it, under the memory limit, so the page cache ends up in the state of a running broker.
// Only synchronous flush is replaced, because filling would otherwise take minutes.
func (b *broker) openFilled(ctx context.Context) (err error) {
	wanted := b.spec.Options.Options
	filling := wanted
	filling.Flush = engine.FlushAsync
	if b.store, err = engine.Open(b.spec.Dir, filling); err != nil {
		return err
	}
	err = b.fill(ctx)
	// Buffered queues get their files in the background. Close finishes that, so that the run
	// measures queues that exist.
	if err == nil && (wanted.Flush != filling.Flush || len(b.visible) > b.store.Options().MaxMappedQueues) {
		if err := b.store.Close(); err != nil {
			return err
		}
		if b.store, err = engine.Open(b.spec.Dir, wanted); err != nil {
			return err
		}
		debug.FreeOSMemory() // the memory of the first store must not count toward the run
	}
	if err == nil && b.spec.EvictBacklog {
		err = b.store.EvictLog()
	}
	if err != nil {
		return errors.Join(err, b.store.Close())
	}
	return nil
}

// maxUnflushed limits how far the fill runs ahead of the disk and the dispatcher. Dirty pages
// cannot be reclaimed, so too many of them would exceed a memory limit.
const maxUnflushed = 32 << 20

// fill puts messages until the log has the workload's size, and waits until they are visible.
func (b *broker) fill(ctx context.Context) error {
	var flushed, end atomic.Int64
	var flusher sync.WaitGroup
	filling, filled := context.WithCancel(ctx)
	flusher.Go(func() {
		err := await(filling, func() (bool, error) {
			upTo := end.Load()
			if upTo-flushed.Load() < maxUnflushed/4 {
				return false, nil
			}
			defer flushed.Store(upTo)
			return false, b.store.Flush()
		})
		if err != filling.Err() {
			b.failure.set(err)
		}
	})
	hasRoom := func() (bool, error) {
		return end.Load()-min(flushed.Load(), b.store.Dispatched()) < maxUnflushed, errors.Join(b.failure.get(), ctx.Err())
	}
	var err error
	for n := 0; err == nil && end.Load() < int64(b.load.Log); n++ {
		p := b.producers[n%len(b.producers)]
		b.prepare(p)
		var r engine.PutResult
		r, err = b.put(ctx, p, -time.Nanosecond)
		end.Store(r.End())
		if room, roomErr := hasRoom(); err == nil && (!room || roomErr != nil) {
			err = await(ctx, hasRoom)
		}
	}
	filled()
	flusher.Wait()
	if err != nil {
		return err
	}
	return b.awaitVisible(ctx)
}
