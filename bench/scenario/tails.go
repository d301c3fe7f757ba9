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

// tails are readers at the end of every queue of a workload, one goroutine each: they
// wait for the next message and get what is there.
type tails struct {
	store   *engine.Store
	gets    aside
	cancel  context.CancelFunc
	readers sync.WaitGroup
	read    atomic.Int64 // messages got by all readers
	failure firstError
}

// followTails starts the readers. Each begins at the first message of its queue.
func followTails(s *engine.Store, w workload.Spec) *tails {
	ctx, cancel := context.WithCancel(context.Background())
	t := &tails{store: s, gets: aside{op: opTailGet}, cancel: cancel}
	for _, topic := range w.TopicNames() {
		for id := range int32(w.Queues) {
			t.readers.Go(func() {
				if err := t.follow(ctx, topic, id); err != nil && ctx.Err() == nil {
					t.failure.set(fmt.Errorf("tail reader: %w", err))
				}
			})
		}
	}
	return t
}

// follow reads one queue until the context ends. The get is timed, the wait before
// it is not.
func (t *tails) follow(ctx context.Context, topic string, id int32) error {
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
			return fmt.Errorf("%w: get %s/%d at %d: %v, %d messages, next %d", errAnswer, topic, id, next, r.Status, n, r.Next)
		}
		t.gets.add(took)
		t.read.Add(n)
	}
}

// await returns when the readers have got this number of messages in all, or one has failed.
func (t *tails) await(ctx context.Context, messages int64) error {
	err := await(ctx, func() (bool, error) { return t.read.Load() >= messages, t.failure.get() })
	if err != nil && err == ctx.Err() {
		err = fmt.Errorf("tail readers have %d of %d messages: %w", t.read.Load(), messages, err)
	}
	return err
}

// stop ends all readers.
func (t *tails) stop() {
	t.cancel()
	t.readers.Wait()
}
