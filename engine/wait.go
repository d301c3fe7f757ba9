package engine

import (
	"context"
	"fmt"

	"commitlab/engine/internal/commitlog"
)

// Wait returns when the queue holds the given queue offset, at once if it does
// already. It fails with the context's error, with ErrClosing when the store
// closes, and with ErrNoDispatch. The queue need not exist yet.
func (s *Store) Wait(ctx context.Context, topic string, queueID int32, offset int64) error {
	if s.queues == nil {
		return fmt.Errorf("wait for %s/%d at %d: %w", topic, queueID, offset, ErrNoDispatch)
	}
	arrived := s.waiters.Wait(ctx, s.closing, commitlog.QueueKey{Topic: topic, ID: queueID}, func() bool {
		q := s.queues.Get(topic, queueID)
		return q != nil && q.Max() > offset
	})
	var err error
	if !arrived {
		err = context.Cause(ctx)
	}
	if err = s.reader.orClosing(err); err != nil {
		return fmt.Errorf("wait for %s/%d at %d: %w", topic, queueID, offset, err)
	}
	return nil
}
