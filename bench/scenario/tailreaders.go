package scenario

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"commitlab/bench/workload"
	"commitlab/engine"
)

// tailReaders consumes every queue of a workload, with one goroutine per queue that waits for new
// messages and reads them.
type tailReaders struct {
	store   *engine.Store
	gets    durationBuffer
	cancel  context.CancelFunc
	readers sync.WaitGroup
	read    atomic.Int64 // total number of messages read
	failure firstError
}

// followTails starts one reader per queue, each at the queue's first message.
func followTails(s *engine.Store, w workload.Spec) *tailReaders {
	ctx, cancel := context.WithCancel(context.Background())
	t := &tailReaders{store: s, gets: durationBuffer{op: opTailGet}, cancel: cancel}
	for _, topic := range w.TopicNames() {
		for id := range int32(w.Queues) {
			t.readers.Go(func() {
				if err := t.follow(ctx, topic, id); ctx.Err() == nil {
					t.failure.set(fmt.Errorf("tail reader: %w", err))
				}
			})
		}
	}
	return t
}

// follow reads one queue until ctx is canceled. It times each Get but not the wait for new
// messages.
func (t *tailReaders) follow(ctx context.Context, topic string, id int32) error {
	var r engine.GetResult
	for next := int64(0); ; next = r.Next {
		if err := t.store.Wait(ctx, topic, id, next); err != nil {
			return err
		}
		start := time.Now()
		if err := t.store.Get(&r, topic, id, next, getMessages, nil); err != nil {
			return err
		}
		took := time.Since(start)
		n := int64(len(r.Messages))
		gapless := n > 0 && r.Next == next+n
		for i := range r.Messages {
			gapless = gapless && r.Messages[i].QueueOffset == next+int64(i)
		}
		r.Release()
		if !gapless {
			return fmt.Errorf("%w: get from queue %s/%d at offset %d returned status %v, %d messages and next offset %d", errWrongResult, topic, id, next, r.Status, n, r.Next)
		}
		t.gets.add(took)
		t.read.Add(n)
	}
}

// await waits until the readers have read the given total number of messages, or one of them fails.
func (t *tailReaders) await(ctx context.Context, messages int64) error {
	err := await(ctx, func() (bool, error) { return t.read.Load() >= messages, t.failure.get() })
	if err != nil && err == ctx.Err() {
		err = fmt.Errorf("the tail readers have read only %d of %d messages: %w", t.read.Load(), messages, err)
	}
	return err
}

// stop cancels all readers and waits for them to exit.
func (t *tailReaders) stop() {
	t.cancel()
	t.readers.Wait()
}
