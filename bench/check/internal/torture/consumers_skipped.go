package torture

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"
)

// checkConsumers checks that no consumer has skipped a message without an error. It first lets the
// consumers catch up; the slow ones do so only in the last check of a store. records are
// those that the store must hold, or must have held before retention deleted them.
func (c *checker) checkConsumers(ctx context.Context, records []storedRecord, sessions []*history, isLast bool) {
	var steps []step
	for _, h := range sessions {
		steps = append(steps, h.steps...)
	}
	for _, id := range allConsumers() {
		_, end := c.store.QueueBounds(id.Queue.Topic, id.Queue.ID)
		if next, _ := c.store.Position(id.consumer()); next > end {
			c.failf("%v resumes at offset %d, so it will skip messages: the queue ends at %d", id, next, end)
		} else if id.Name != slowConsumer || isLast {
			steps = append(steps, c.consumeUpTo(ctx, id, end)...)
		}
		next, _ := c.store.Position(id.consumer())
		c.compareSteps(id, c.ledger.Positions[id], next, records, steps)
		c.ledger.Positions[id] = next
	}
}

// checkConsumerNearCorruption runs a new consumer over the records of a corrupt log file that belong
// to its queue. It must get each of them, unless the record is corrupt and the consumer is told so.
func (c *checker) checkConsumerNearCorruption(ctx context.Context, id consumerID, inFile []storedRecord) {
	records := slices.DeleteFunc(slices.Clone(inFile), func(r storedRecord) bool { return r.Queue != id.Queue })
	from, end := records[0].QueueOffset, records[len(records)-1].QueueOffset+1
	records = slices.DeleteFunc(records, func(r storedRecord) bool { // a filter cannot match a lost tag
		view, err := c.store.At(r.Offset)
		return c.corruption.overlaps(r) && err == nil && !id.wants(view.Properties)
	})
	err := c.store.SetPosition(id.consumer(), from)
	c.compareSteps(id, from, end, records, c.consumeUpTo(ctx, id, end))
	if err := errors.Join(err, c.store.ForgetConsumer(id.consumer())); err != nil {
		c.failf("%v", err)
	}
}

// consumeUpTo runs a consumer until its position is at least end, and returns its steps.
func (c *checker) consumeUpTo(ctx context.Context, id consumerID, end int64) (steps []step) {
	ctx, cancel := context.WithTimeout(ctx, deliveryTimeout)
	defer cancel()
	go func() { // a handler cannot tell when the position passes the messages that a filter rejects
		for ctx.Err() == nil {
			if next, _ := c.store.Position(id.consumer()); next >= end {
				cancel()
			}
			time.Sleep(shortPause)
		}
	}()
	err := c.content.consume(ctx, c.store, id, c.corruption, func(s step) error {
		steps = append(steps, s)
		return nil
	})
	if !errors.Is(err, context.Canceled) {
		c.failf("%v has not reached offset %d: %v", id, end, err)
	}
	return steps
}

// compareSteps checks that the steps account for each record that a consumer wants between the queue
// offsets from and next. Messages are compared by ID, because after a power failure a new message
// can have the offset of one that was handled and then lost. A step counts only if its result, if any,
// is among the records.
func (c *checker) compareSteps(id consumerID, from, next int64, records []storedRecord, steps []step) {
	stepsAt := make(map[int64][]step) // by queue offset
	for _, s := range steps {
		for offset := s.From; offset < s.Next && s.Consumer == id; offset++ {
			stepsAt[offset] = append(stepsAt[offset], s)
		}
	}
	for _, r := range records {
		passed := r.Queue == id.Queue && from <= r.QueueOffset && r.QueueOffset < next
		if !passed || !id.wants(c.content.message(r.ID).Properties) {
			continue
		}
		i := slices.IndexFunc(stepsAt[r.QueueOffset], func(s step) bool {
			return s.Kind == handled && s.Message == r.ID && s.hasResultIn(records) ||
				s.Kind == missed && r.Offset < s.LogStart ||
				s.Kind == corrupt && c.corruption.overlaps(r)
		})
		if i < 0 {
			c.failf("%v has passed %v at queue offset %d without a valid error or a stored result; its steps there: %+v",
				id, r.ID, r.QueueOffset, stepsAt[r.QueueOffset])
			continue
		}
		switch s := stepsAt[r.QueueOffset][i]; s.Kind {
		case handled:
			c.counts.Handled++
			if s.Result.Size > 0 {
				c.counts.Results++
			}
		case missed:
			c.counts.Missed++
		case corrupt:
			c.counts.Corrupt++
		}
	}
}

// hasResultIn reports whether the step has put no result, or one that is among the records. They must be
// in log order.
func (s step) hasResultIn(records []storedRecord) bool {
	i, found := slices.BinarySearchFunc(records, s.Result.Offset, func(r storedRecord, offset int64) int {
		return cmp.Compare(r.Offset, offset)
	})
	return s.Result.Size == 0 || found && records[i].ID == s.Result.ID
}
