package torture

import (
	"context"
	"sync"

	"commitlab/engine"
	"commitlab/engine/enginetest"
)

// relayCount is the number of relays. A relay is a consumer whose handler puts a result for each
// message of a writer. The result is a generated message like any other.
const relayCount = 2

// A relay holds the state of a consumer that puts results.
type relay struct {
	writer
	id      consumerID
	flushed bool // see putResult

	mu      sync.Mutex
	results []step // guarded by mu; the steps that have put a result
}

// newRelays returns the relays of a session.
func (c *child) newRelays(s *engine.Store) map[consumerID]*relay {
	relays := make(map[consumerID]*relay)
	for i, id := range relayIDs() {
		worker := workerOf(c.Round, c.SessionIndex, maxWriters+i)
		relays[id] = &relay{id: id, writer: writer{child: c, store: s, worker: worker}}
	}
	return relays
}

func relayIDs() (ids []consumerID) {
	for i := range relayCount {
		ids = append(ids, consumerID{relayConsumer, engine.QueueName{Topic: topicName(i), ID: 1}}) // an expiry round has no queue 0
	}
	return ids
}

// isResult reports whether a relay has put the message.
func (id messageID) isResult() bool { return id.Worker%workersPerSession >= maxWriters }

// putResult puts the result of a step, and adds it to the step. It tries new messages until the store
// accepts one. Once the session takes no more puts, it waits for ctx and returns its error.
func (r *relay) putResult(ctx context.Context, st *step) error {
	if st.Kind != handled || st.Message.isResult() {
		return nil
	}
	// Without periodic flushes, a relay rests after a message that is on the disk while its result is not.
	if r.flushed {
		<-r.slowStartOver
	}
	isFirstAfterFlush := r.Session.RareFlush && !r.flushed && r.store.Flush() == nil
	r.flushed = r.flushed || isFirstAfterFlush

	for r.mayPut() && ctx.Err() == nil {
		puts := []put{{ID: r.nextID()}}
		r.report(event{Kind: putStarted, Puts: puts})
		result, err := r.store.Put(r.content.message(puts[0].ID))
		if !r.checkResult(puts, []engine.PutResult{result}, err) {
			continue
		}
		st.Result = puts[0]
		r.mu.Lock()
		r.results = append(r.results, *st)
		r.mu.Unlock()
		if r.Fault == faultEarlyPositions && isFirstAfterFlush {
			return r.saveEarly(*st)
		}
		return nil
	}
	<-ctx.Done()
	return ctx.Err()
}

// saveEarly saves the position after a step whose message is flushed, without regard to its result.
func (r *relay) saveEarly(st step) error {
	dir := enginetest.Layout(r.Image.StoreDir)
	saved, err := dir.LoadConsumers()
	if err != nil {
		return err
	}
	for i, p := range saved {
		if p.Name == r.id.Name && p.Topic == r.id.Queue.Topic {
			saved[i].Next, saved[i].LogEnd = st.Next, st.RecordEnd
			return dir.AppendConsumers(saved[i : i+1])
		}
	}
	return nil
}

// checkResultsAreFlushed checks that the results of all messages before a saved position are flushed.
func (r *relay) checkResultsAreFlushed(savedNext, flushedEnd int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, st := range r.results {
		if st.Next <= savedNext && st.Result.end() > flushedEnd {
			r.reportViolation("the saved position %d of %v is ahead of its work: the result for offset %d ends at %d, but the log is flushed only up to %d",
				savedNext, r.id, st.From, st.Result.end(), flushedEnd)
			return
		}
	}
}
