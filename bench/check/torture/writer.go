package torture

import (
	"errors"
	"slices"
	"time"

	"commitlab/engine"
	"commitlab/engine/message"
)

// startWriters starts the writer goroutines, which put messages until they are stopped.
func (c *child) startWriters(s *engine.Store) {
	for i := range c.Session.Writers {
		w := &writer{child: c, store: s, worker: workerOf(c.Round, c.Number, i), used: make(map[uint64]bool)}
		c.writers.Go(w.run)
	}
	go func() {
		c.writers.Wait()
		close(c.ended)
	}()
}

// A writer is a goroutine that puts a numbered sequence of generated messages. It puts them in
// order, except that it may send later messages early as part of a batch.
type writer struct {
	*child
	store        *engine.Store
	worker       uint32
	next         uint64
	used         map[uint64]bool // upcoming sequence numbers that were already sent in a batch
	short        bool            // the current put began before the store had recovered from a shortage
	rested       bool            // the writer has paused as Session.RestAfter plans
	syncFailures int             // puts rejected because a sync failed
}

// putsAfterSyncFailure is the number of further puts that a writer attempts after a failed sync.
// The store must reject all of them.
const putsAfterSyncFailure = 3

// run puts messages until the writer is stopped or the store keeps rejecting puts after a failed
// sync.
func (w *writer) run() {
	for !w.stopped.Load() && w.syncFailures <= putsAfterSyncFailure {
		for w.used[w.next] {
			delete(w.used, w.next)
			w.next++
		}
		id := messageID{w.worker, w.next}
		w.next++
		w.short = w.isShort()
		startsBatch := id.Sequence%9 == 4 && w.content.traits(id).delay == 0 // about one put in nine
		if startsBatch {
			w.putBatch(id)
		} else {
			w.put(id)
		}
	}
}

func (w *writer) put(id messageID) {
	puts := []put{{ID: id}}
	w.report(event{Kind: sending, Puts: puts})
	r, err := w.store.Put(w.content.message(id))
	w.finished(puts, []engine.PutResult{r}, err)
}

// These constants limit a batch. lookAhead is the number of upcoming messages that are searched for
// others in the same queue. maxBatchBytes limits the total body size, so that the batch fits in the
// smallest commit log file.
const (
	lookAhead     = 40
	maxBatchBytes = 40 << 10
)

// putBatch puts the given message in one batch with upcoming messages for the same queue.
func (w *writer) putBatch(first messageID) {
	m := w.content.message(first)
	batch := []message.Message{*m}
	puts := []put{{ID: first}}
	bytes := len(m.Body)
	for sequence := w.next; sequence < first.Sequence+lookAhead; sequence++ {
		id := messageID{w.worker, sequence}
		if w.used[sequence] || w.content.traits(id).delay != 0 {
			continue
		}
		other := w.content.message(id)
		sameQueue := other.Topic == m.Topic && other.QueueID == m.QueueID
		if sameQueue && bytes+len(other.Body) <= maxBatchBytes*w.content.scale() {
			batch = append(batch, *other)
			puts = append(puts, put{ID: id})
			bytes += len(other.Body)
			w.used[sequence] = true
		}
	}
	w.report(event{Kind: sending, Puts: puts})
	if w.cutter.armed.Load() {
		offset := w.store.Snapshot().CommitLog.AppendedOffset
		if err := w.cutter.aim(batch, offset, w.options.CommitLogFileBytes); err != nil {
			w.violation("cannot prepare a kill in the batch of %v: %v", first, err)
		}
	}
	results, err := w.store.PutBatch(batch)
	w.finished(puts, results, err)
}

// finished reports the outcome of a put or batch to the parent process. It reports a test failure
// if the injected faults and the store's options cannot explain that outcome.
func (w *writer) finished(puts []put, results []engine.PutResult, err error) {
	e := event{Kind: rejected, Puts: puts}
	if len(results) > 0 && results[0].Size > 0 {
		e.Kind = uncertain
	}
	if err == nil {
		e.Kind = acked
		if w.first != nil {
			w.first.checkAllocated(results[len(results)-1])
		}
		for i, r := range results {
			puts[i].Offset = r.PhysicalOffset
			puts[i].QueueOffset = r.QueueOffset
			puts[i].Size = int64(r.Size)
		}
	}
	large := w.tooLarge(puts)
	if large && e.Kind == rejected {
		e.Kind = tooLarge
	}
	w.report(e)
	switch {
	case large && errors.Is(err, engine.ErrIllegalMessage): // as it should be
	case large && err == nil:
		w.violation("%v was accepted although its body exceeds maxBodyBytes (%d)",
			puts[0].ID, w.Session.Overrides.MaxBodyBytes)
	case err == nil && w.syncFailures > 0:
		w.violation("%v was accepted after an earlier put had reported a failed sync", puts[0].ID)
	case err == nil:
		w.countAcks(len(puts))
		w.pause()
	case errors.Is(err, engine.ErrSyncFailed) && w.Session.Ending == endSyncFail:
		w.syncFailures++
	case w.isPlannedShortage(err):
		w.starved.Store(true)
		time.Sleep(shortPause)
	default:
		w.violation("unexpected error from the put of %v: %v", puts[0].ID, err)
		w.stopped.Store(true)
	}
}

// isPlannedShortage reports whether a put failed for lack of a resource that the session withholds.
func (w *writer) isPlannedShortage(err error) bool {
	if w.Session.Ending == endDiskFull && errors.Is(err, engine.ErrDiskFull) {
		return true
	}
	return w.short && causedBy(err, w.Session.Shortage.Of)
}

// tooLarge reports whether any of the messages has a body larger than the store's current
// maxBodyBytes option.
func (w *writer) tooLarge(puts []put) bool {
	limit := w.Session.Overrides.MaxBodyBytes
	if limit >= largeBody {
		return false
	}
	return slices.ContainsFunc(puts, func(p put) bool { return int64(len(w.content.message(p.ID).Body)) > limit })
}

// shortPause is how long a writer sleeps after finding the disk full. It is also the minimum pause
// between puts once the crash has been triggered.
const shortPause = 200 * time.Microsecond

// pause sleeps between two puts. Writers slow down once the crash has been triggered, so that the
// store does not grow much if the fault takes long to occur. Before that, they wait until the
// store has recovered from any shortage.
func (w *writer) pause() {
	pause := time.Duration(w.Session.PauseUs) * time.Microsecond
	restIsDue := w.Session.RestAfter > 0 && w.acks.Load() >= int64(w.Session.RestAfter)
	if restIsDue && !w.rested {
		w.rested = true
		pause = restTime
	}
	if w.acks.Load() >= int64(w.Session.Acks) {
		<-w.resumed
		pause = max(pause, shortPause)
	}
	time.Sleep(pause)
}
