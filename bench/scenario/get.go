package scenario

import (
	"context"
	"fmt"

	"commitlab/bench/measure"
	"commitlab/engine"
)

// A getter reads batches of consecutive messages from random positions in the consume queues, and
// copies their bodies.
type getter struct {
	filledStore
	results []*engine.GetResult
	bodies  [][]byte        // one per worker
	counts  map[queue]int64 // number of messages in each queue
	queues  []queue
}

type queue struct {
	topic string
	id    int32
}

// getMessages is the maximum number of messages that one Get call requests.
const getMessages = 32

// Setup fills the store.
func (g *getter) Setup(ctx context.Context) error {
	if err := g.fill(ctx); err != nil {
		return err
	}
	g.counts = make(map[queue]int64)
	for i := range g.put {
		q := queue{g.put[i].topic, g.put[i].queue}
		if g.counts[q] == 0 {
			g.queues = append(g.queues, q)
		}
		g.counts[q]++
	}
	for range g.spec.Writers {
		g.results = append(g.results, &engine.GetResult{})
		g.bodies = append(g.bodies, make([]byte, g.spec.Workload.Body.Max()))
	}
	return nil
}

// Op reads messages from a random offset of a random queue.
func (g *getter) Op(w *measure.Worker) error {
	q := g.queues[w.Rand.IntN(len(g.queues))]
	from := w.Rand.Int64N(g.counts[q])
	r := g.results[w.ID]
	if err := g.store.Get(r, q.topic, q.id, from, getMessages, nil); err != nil {
		return err
	}
	defer r.Release()
	if r.Status != engine.Found || r.Messages[0].QueueOffset != from {
		return fmt.Errorf("%w: get from queue %s/%d at offset %d returned status %v", errWrongResult, q.topic, q.id, from, r.Status)
	}
	for i := range r.Messages {
		copy(g.bodies[w.ID], r.Messages[i].Body)
	}
	return nil
}

// Verify reads back a sample of the messages by queue offset and compares them with the generated
// workload.
func (g *getter) Verify(ctx context.Context) error {
	var r engine.GetResult
	return g.verify(ctx, func(m *stored, check func(*engine.StoredMessage) error) error {
		if err := g.store.Get(&r, m.topic, m.queue, m.queueOffset, 1, nil); err != nil {
			return err
		}
		defer r.Release()
		if r.Status != engine.Found {
			return fmt.Errorf("%w: get from queue %s/%d at offset %d returned status %v", errWrongResult, m.topic, m.queue, m.queueOffset, r.Status)
		}
		return check(&r.Messages[0])
	})
}
