package scenario

import (
	"context"
	"time"

	"commitlab/engine"
)

// await calls done every millisecond until done returns true or an error, or ctx is canceled.
func await(ctx context.Context, done func() (bool, error)) error {
	tick := time.NewTicker(time.Millisecond)
	defer tick.Stop()
	for {
		if ok, err := done(); ok || err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
		}
	}
}

// awaitDispatch waits until every stored message is in the consume queues and the index.
func awaitDispatch(ctx context.Context, s *engine.Store) error {
	return await(ctx, func() (bool, error) {
		snap := s.Snapshot()
		return snap.DispatchedOffset >= snap.CommitLog.AppendedOffset, nil
	})
}
