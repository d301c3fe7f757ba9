package torture

import (
	"errors"
	"time"

	"commitlab/engine"
	"commitlab/engine/message"
)

// startWriters starts the writer goroutines, which put messages until they are stopped.
func (c *child) startWriters(s *engine.Store) {
	for i := range c.Session.Writers {
		w := &writer{child: c, store: s, worker: workerOf(c.Round, c.SessionIndex, i), sentEarly: make(map[uint64]bool)}
		c.writers.Go(w.run)
	}
	go func() {
		c.writers.Wait()
		close(c.writersDone)
	}()
}

// A writer is a goroutine that puts a numbered sequence of generated messages. It puts them in
// order, except that it may send later messages early as part of a batch.
type writer struct {
	*child
	store         *engine.Store
	worker        uint32
	nextSequence  uint64
	sentEarly     map[uint64]bool // upcoming sequence numbers that were already sent in a batch
	inShortage    bool            // the current put began before the store had recovered from a shortage
	tookLongPause bool            // see Session.LongPauseAtAcks
	syncFailures  int             // puts rejected because a sync failed
}

// putsAfterSyncFailure is the number of further puts that a writer attempts after a failed sync.
// The store must reject all of them.
const putsAfterSyncFailure = 3

// run puts messages until the writer is stopped or the store keeps rejecting puts after a failed
// sync.
func (w *writer) run() {
	for w.mayPut() {
		id := w.nextID()
		// Every ninth message starts a batch, except that delayed messages are always put alone.
		startsBatch := id.Sequence%9 == 4 && w.content.traits(id).delayLevel == 0
		if startsBatch {
			w.putBatch(id)
		} else {
			w.put(id)
		}
	}
}

func (w *writer) mayPut() bool {
	return !w.stopWriting.Load() && w.syncFailures <= putsAfterSyncFailure
}

// nextID begins a put, and returns its message.
func (w *writer) nextID() messageID {
	for w.sentEarly[w.nextSequence] { // skip the messages that an earlier batch has sent
		delete(w.sentEarly, w.nextSequence)
		w.nextSequence++
	}
	w.nextSequence++
	w.inShortage = w.shortagePending()
	return messageID{w.worker, w.nextSequence - 1}
}

func (w *writer) put(id messageID) {
	puts := []put{{ID: id}}
	m := w.content.message(id)
	w.report(event{Kind: putStarted, Puts: puts})
	if len(m.Body) >= hugeBodyBytes && !w.Large {
		w.aimKill(id, *m)
	}
	r, err := w.store.Put(m)
	w.handleResult(puts, []engine.PutResult{r}, err)
}

// These constants limit a batch. batchLookAhead is the number of upcoming messages that are
// searched for others in the same queue. maxBatchBytes limits the total body size, so that the
// batch fits in the smallest commit log file.
const (
	batchLookAhead = 40
	maxBatchBytes  = largeBodyLimit
)

// collectBatch returns the given message followed by upcoming undelayed messages for the same
// queue, within the size limit of a batch. It marks the upcoming messages as sent early.
func (w *writer) collectBatch(first messageID) (batch []message.Message, puts []put) {
	m := w.content.message(first)
	batch = []message.Message{*m}
	puts = []put{{ID: first}}
	bodyBytes := len(m.Body)
	for sequence := w.nextSequence; sequence < first.Sequence+batchLookAhead; sequence++ {
		id := messageID{w.worker, sequence}
		if w.sentEarly[sequence] || w.content.traits(id).delayLevel != 0 {
			continue
		}
		candidate := w.content.message(id)
		sameQueue := candidate.Topic == m.Topic && candidate.QueueID == m.QueueID
		if sameQueue && bodyBytes+len(candidate.Body) <= maxBatchBytes*w.content.bodyScale() {
			batch = append(batch, *candidate)
			puts = append(puts, put{ID: id})
			bodyBytes += len(candidate.Body)
			w.sentEarly[sequence] = true
		}
	}
	return batch, puts
}

// putBatch puts the given message in one batch with upcoming messages for the same queue.
func (w *writer) putBatch(first messageID) {
	batch, puts := w.collectBatch(first)
	w.report(event{Kind: putStarted, Puts: puts})
	w.aimKill(first, batch...)
	results, err := w.store.PutBatch(batch)
	w.handleResult(puts, results, err)
}

// aimKill tries to kill the process while it appends the messages, if such a kill is due.
func (w *writer) aimKill(first messageID, messages ...message.Message) {
	if !w.batchKiller.killDue.Load() {
		return
	}
	offset := w.store.Snapshot().CommitLog.AppendedOffset
	if err := w.batchKiller.setKillPoint(messages, offset, w.options); err != nil {
		w.reportViolation("cannot prepare a kill in the put of %v: %v", first, err)
	}
}

// handleResult checks the outcome of a put or batch. After a success, it counts the messages and pauses
// the writer.
func (w *writer) handleResult(puts []put, results []engine.PutResult, err error) {
	switch {
	case !w.checkResult(puts, results, err):
	case !isClosed(w.slowStartOver):
		time.Sleep(slowStartPause * time.Duration(w.Session.Writers))
	default:
		w.countAcks(len(puts))
		w.pause()
	}
}

// checkResult reports the outcome of a put or batch to the parent process. An outcome that the injected
// faults and the store's options cannot explain is a violation.
func (w *writer) checkResult(puts []put, results []engine.PutResult, err error) (acked bool) {
	if err == nil {
		w.recordPositions(puts, results)
	}
	oversized := w.hasOversizedBody(puts)
	w.report(event{Kind: putOutcome(results, oversized, err), Puts: puts})
	switch {
	case oversized && errors.Is(err, engine.ErrIllegalMessage): // correctly rejected
	case oversized && err == nil:
		w.reportViolation("%v was accepted although its body exceeds maxBodyBytes (%d)",
			puts[0].ID, w.Session.Overrides.MaxBodyBytes)
	case err == nil && w.syncFailures > 0:
		w.reportViolation("%v was accepted after an earlier put had reported a failed sync", puts[0].ID)
	case err == nil:
		return true
	case errors.Is(err, engine.ErrSyncFailed) && w.Session.Ending == endSyncFail:
		w.syncFailures++
	case w.isPlannedShortage(err):
		w.putHitShortage.Store(true)
		time.Sleep(shortPause)
	default:
		w.reportViolation("unexpected error from the put of %v: %v", puts[0].ID, err)
		w.stopWriting.Store(true)
	}
	return false
}

// recordPositions copies the offsets and sizes of successful puts from their results. If the
// test tracks the disk blocks of the first log file, it also checks them for the last record.
func (w *writer) recordPositions(puts []put, results []engine.PutResult) {
	if w.firstLogFile != nil {
		w.firstLogFile.checkAllocated(results[len(results)-1])
	}
	for i, r := range results {
		puts[i].Offset = r.PhysicalOffset
		puts[i].QueueOffset = r.QueueOffset
		puts[i].Size = int64(r.Size)
	}
}

// putOutcome classifies a put or batch by the results and the error that the store returned.
func putOutcome(results []engine.PutResult, oversized bool, err error) eventKind {
	appended := len(results) > 0 && results[0].Size > 0
	switch {
	case err == nil:
		return putAcked
	case appended: // the put failed, but its record is in the log
		return putUncertain
	case oversized:
		return putTooLarge
	}
	return putRejected
}

// isPlannedShortage reports whether a put failed because the test deliberately withheld disk space
// or file descriptors.
func (w *writer) isPlannedShortage(err error) bool {
	if w.Session.Ending == endDiskFull && errors.Is(err, engine.ErrDiskFull) {
		return true
	}
	return w.inShortage && isShortageError(err, w.Session.Shortage.Resource)
}

// hasOversizedBody reports whether any of the messages has a body larger than the store's current
// maxBodyBytes option.
func (w *writer) hasOversizedBody(puts []put) bool {
	limit := w.Session.Overrides.MaxBodyBytes
	if limit >= largeBodyLimit { // every generated body fits, so there is no need to check
		return false
	}
	for _, p := range puts {
		body := w.content.message(p.ID).Body
		if int64(len(body)) > limit {
			return true
		}
	}
	return false
}

// shortPause is the sleep after a put that failed in a shortage, and between polls of the writers'
// progress. It is also the minimum pause between puts once the planned puts are done.
const shortPause = 200 * time.Microsecond

// slowStartPause is the average time between two puts in Session.SlowStart.
const slowStartPause = 40 * time.Millisecond

// pause sleeps between two puts, normally for Session.PauseUs.
func (w *writer) pause() {
	pause := time.Duration(w.Session.PauseUs) * time.Microsecond
	longPauseDue := w.Session.LongPauseAtAcks > 0 && w.ackCount.Load() >= int64(w.Session.LongPauseAtAcks)
	if longPauseDue && !w.tookLongPause { // so that the store sees a low write rate
		w.tookLongPause = true
		pause = longPause
	}
	if w.ackCount.Load() >= int64(w.Session.AcksBeforeCrash) {
		// The planned puts are done. Wait until the store has recovered from any shortage of space
		// or descriptors. Then put slowly, so that the store grows little until the crash.
		<-w.shortageOver
		pause = max(pause, shortPause)
		if w.Session.Backup != "" && !isClosed(w.backupOver) {
			pause = backupPause
		}
	}
	if w.ackCount.Load() >= int64(w.Session.AcksBeforeCrash+backupAcks) {
		<-w.backupOver
	}
	time.Sleep(pause)
}
