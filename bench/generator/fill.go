package generator

import (
	"context"
	"fmt"
	"sync"
	"time"

	"commitlab/bench/machine"
	"commitlab/bench/result"
	"commitlab/bench/target"
)

// fill appends messages until the log has the workload's size, as fast as the dispatcher and the
// disk allow. The memory limit already applies, so the page cache ends up as in a store that has
// been running for a long time. It calls pause when the store needs time to unlock its files.
func (s *Session) fill(ctx context.Context, pause func(context.Context, time.Duration) error) error {
	began := s.now()
	logBytes := int64(s.plan.Workload.LogSize)
	s.producer.begin(new(result.Step), began) // an empty step: the fill has no schedule
	s.producer.lastAcceptedAt = began         // checkFillProgress measures its timeout from here
	// Write the log in parts, and sync each part while the next is written. At most two parts are
	// then dirty, which fits the memory limit. Smaller parts would be slower, because each sync
	// rewrites the whole hash table of an index.
	partBytes := s.plan.MemoryLimit / 3
	if partBytes == 0 { // no memory limit
		partBytes = logBytes
	}
	var syncing sync.WaitGroup
	defer syncing.Wait()
	var paused time.Duration
	for s.retention.logEnd < logBytes {
		partEnd := min(s.retention.logEnd+partBytes, logBytes)
		if err := s.fillTo(ctx, partEnd); err != nil {
			return err
		}
		syncing.Wait()
		s.filled = s.readTotals()
		syncing.Go(func() { machine.SyncFileSystem(s.plan.Dir) })
		// Let the store unlock this part before it locks the next.
		if delay := s.plan.Program.UnlockDelay; delay > 0 && s.retention.logEnd < logBytes {
			if err := pause(ctx, delay); err != nil {
				return err
			}
			paused += delay
		}
	}
	s.fillRate = float64(s.ledger.ackedMessages) / (s.now() - began - paused).Seconds()
	return nil
}

// pause sends no requests for the time d, but handles the store's frames.
func (s *Session) pause(ctx context.Context, d time.Duration) error {
	end := s.now() + d
	return s.loop(ctx, func(now time.Duration) (next time.Duration, done bool) { return end, now >= end })
}

// fillTo appends messages until the log reaches the position end and the store is idle. It stops
// early with the error of checkFillProgress, if there is one.
func (s *Session) fillTo(ctx context.Context, end int64) error {
	err := s.loop(ctx, func(now time.Duration) (next time.Duration, done bool) {
		next = s.producer.sendFillPuts(now, end)
		paused := next != never // the store was busy, and the producer will retry
		written := !paused && s.idle()
		return next, written || s.checkFillProgress() != nil
	})
	if err != nil {
		return err
	}
	return s.checkFillProgress()
}

// checkFillProgress returns an error if the initial filling of the log would never end:
//
//   - An append has failed.
//   - The store has answered only "busy" for longer than the timeout.
//   - The log, as the store reports it, is far too short to hold the acknowledged messages.
func (s *Session) checkFillProgress() error {
	p := &s.producer
	switch {
	case p.lastFailure != "":
		return fmt.Errorf("an append failed: %s", p.lastFailure)
	case p.lastBusyAt-p.lastAcceptedAt > s.plan.Timeout:
		return fmt.Errorf("every append was rejected for %v: %s", s.plan.Timeout, p.step.FirstFailure)
	}
	w := &s.plan.Workload
	// logEnd is the position at which the last batch starts, so that batch does not count.
	minStoredBytes := float64(s.ledger.ackedMessages-int64(w.BatchSize)) * float64(w.BodySizes.Min())
	logBytesWithMargin := 2 * float64(s.retention.logEnd+putWindowBytes)
	if minStoredBytes > logBytesWithMargin {
		return fmt.Errorf("%w: %d messages are acknowledged, but their positions reach only %d",
			target.ErrProtocol, s.ledger.ackedMessages, s.retention.logEnd)
	}
	return nil
}
