package dispatch

import (
	"errors"
	"fmt"
	"time"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

// These limit the part of a repair pass that one Step does.
const (
	stepOperations  = 16            // steps of a consumequeue.Inspection
	stepReplayBytes = 2 * stepBytes // more than dispatch, so that a pass ends under any load
)

// repairStep works on the repair of the quarantined queues and index. One attempt to repair them
// all is called a pass. Each call does a bounded part of a pass, and the next call resumes from the
// state in d.quarantine.pass. A new pass starts when the retry delay has expired.
//
// It returns the number of records read, and at least 1 if the pass is not finished. The caller
// holds mu.
func (d *Dispatcher) repairStep(now time.Time) (records int) {
	qt := d.quarantine
	if len(qt.members) == 0 || qt.untilNextPass(now) > 0 {
		return 0
	}
	began := time.Now()
	if qt.pass == nil {
		d.beginPass()
	}
	p := qt.pass
	p.operationsLeft = stepOperations
	// Phase 1: restore the files and find the lost entries.
	p.unexamined = p.runPhase(p.unexamined, d.examineStep)
	if len(p.unexamined) > 0 {
		return 1
	}
	// Phase 2: replay the log.
	records = d.replayLog(p)
	// Phase 3: once the replay has caught up, write placeholders for the entries still lost.
	if p.replayedTo >= d.nextOffset.Load() {
		p.unfilled = p.runPhase(p.unfilled, d.fillStep)
	}
	// The pass ends when no repair is active any more, or when all have finished phase 3.
	if unfinished := len(p.active) > 0 && len(p.unfilled) > 0; unfinished {
		return max(records, 1)
	}
	qt.endPass(now.Add(time.Since(began))) // the retry delay starts at the end of this call
	return records
}

// replayLog reads dispatched records again, and writes them to the queues and index that p is
// repairing. Each call advances p.replayedTo by up to about stepReplayBytes, and returns the number
// of records read.
//
// Corrupt records are skipped. After any other read error, all of p's repairs fail, and are retried
// later.
func (d *Dispatcher) replayLog(p *pass) (records int) {
	savedQueuedBelow := d.queuedBelow
	d.queuedBelow = 0
	d.replaying = true // overwrite queue entries that disagree with the log
	defer func() {
		d.queuedBelow = savedQueuedBelow
		d.replaying = false
	}()
	dispatchedTo := d.nextOffset.Load()
	p.skipUnneeded(dispatchedTo)
	stepEnd := min(dispatchedTo, p.replayedTo+stepReplayBytes)
	for p.replayedTo < stepEnd && len(p.active) > 0 {
		d.read(d.batch, p.replayedTo, dispatchedTo)
		err := d.replayBatch(d.batch)
		if corrupt, ok := errors.AsType[*commitlog.CorruptionError](err); ok {
			d.batch.next, err = d.skipCorruption(corrupt, dispatchedTo)
		}
		if err != nil {
			for _, m := range p.active {
				d.quarantine.failRepair(m, m.missingFrom, err)
			}
		}
		if d.log.IsOld(d.batch.next) { // keep old records from filling the page cache
			d.log.DropScanned(p.replayedTo, min(d.batch.next, d.log.Flushed()))
		}
		records += max(len(d.batch.jobs), 1) // padding or a skipped range counts as one record
		p.replayedTo = d.batch.next
	}
	return records
}

// skipCorruption lets a repair continue past corrupt bytes in the log. Otherwise one corrupt record
// would keep a queue in quarantine, and stop retention.
//
// It returns the log offset of the next valid record, at most limit. If the log cannot be searched,
// it returns the offset of the corrupt bytes and the error.
func (d *Dispatcher) skipCorruption(corrupt *commitlog.CorruptionError, limit int64) (next int64, err error) {
	if next, err = d.log.NextValid(corrupt.Offset, limit); err != nil {
		return corrupt.Offset, err
	}
	// The queues need no work: lost entries become placeholders, which readers report as corrupt.
	d.indexAsLost(corrupt.Offset, next)
	return next, nil
}

// indexAsLost lists the corrupt log range [from, to) under LostKey, because its real keys are
// unknown. It does nothing unless the index is being repaired and is missing that range.
func (d *Dispatcher) indexAsLost(from, to int64) {
	m := d.quarantine.pass.active[indexMemberKey]
	indexNeedsRange := m != nil && m.missingFrom < to && from > d.index.EndPhysical()
	if !indexNeedsRange {
		return
	}
	storeMs := d.index.EndMs() // a substitute, because the real store time is unreadable
	if storeMs == 0 {          // the index is empty
		storeMs = d.lastStoreMs.Load()
	}
	if err := d.index.Put(message.KeyHash("", LostKey), from, storeMs); err != nil {
		d.quarantine.failRepair(m, from, err)
	}
}

// beginPass starts an attempt to restore the quarantined queues and index.
func (d *Dispatcher) beginPass() {
	qt := d.quarantine
	members := make(map[commitlog.QueueKey]*member, len(qt.members))
	for key, m := range qt.members {
		if d.deletionFence != nil && d.deletionFence.topic == key.Topic {
			continue // the topic is being deleted
		}
		if m.inspection != nil { // an earlier attempt checked the files, which may have changed since
			m.inspection.Restart()
		}
		members[key] = m
	}
	qt.pass = newPass(members)
	qt.skipRetryDelay = false
}

// examineStep does the next step of repairing the files of a quarantined queue or index. Once it
// reports done, either m has failed, or m.missingFrom is the log offset at which its replay starts.
func (d *Dispatcher) examineStep(m *member) (done bool) {
	if m.key == indexMemberKey {
		d.examineIndex(m)
		return true
	}
	return d.examineQueue(m)
}

// examineIndex deletes the index files from the first truncated one on, and sets the log offset
// from which records must be indexed again.
func (d *Dispatcher) examineIndex(m *member) {
	// Under the quarantine's lock, Indexed sees the deletion and the new m.missingFrom together.
	d.quarantine.updateMembers(func() {
		filesBefore := len(d.index.Files())
		intactTo := d.index.Repair()
		lostFiles := len(d.index.Files()) != filesBefore
		m.missingFrom = d.replayStart(m, intactTo, lostFiles)
	})
	m.examined = true
}

// examineQueue finds out which records a quarantined queue is missing. Each call checks a small
// part of the queue's files, and keeps its progress in m.inspection. The last call sets
// m.missingFrom to the log offset from which records must be dispatched again. done is true after
// that call, or after a failure.
func (d *Dispatcher) examineQueue(m *member) (done bool) {
	qt := d.quarantine
	// These defaults apply to a queue that does not exist yet, and so has nothing to inspect.
	intactTo := m.missingFrom
	lostEntries := false
	if queue := d.queues.Get(m.key.Topic, m.key.ID); queue != nil {
		if m.inspection == nil {
			m.inspection = queue.Inspect()
		}
		qt.pass.operationsLeft--
		inspectionDone, err := m.inspection.Step()
		if err != nil { // any entry may be lost, so the next attempt replays the whole log
			qt.failRepair(m, d.log.MinOffset(), err)
			return true
		}
		if !inspectionDone {
			return false
		}
		intactTo = m.inspection.ReplayFrom()
		lostEntries = m.inspection.HasHoles()
	}
	missingFrom := d.replayStart(m, intactTo, lostEntries)
	qt.set(m, missingFrom, m.reason)
	m.examined = true
	return true
}

// replayStart returns the log offset from which records must be replayed into the quarantined queue
// or index m. A check of m's files has found them intact up to the log offset intactTo. lostData
// reports whether that check found lost entries or files.
func (d *Dispatcher) replayStart(m *member, intactTo int64, lostData bool) int64 {
	// A retry normally resumes where the previous attempt failed. Going back to intactTo could
	// reread a long part of the log that has no records for m.
	from := m.missingFrom
	firstCheck := !m.examined
	if lostData || firstCheck {
		from = min(from, intactTo)
	}
	return max(from, d.log.MinOffset())
}

// replayBatch writes each record of a batch to any quarantined queue or index that is missing it.
// It then releases the batch's mapped bytes. It returns an error if the batch is empty because the
// log could not be read.
func (d *Dispatcher) replayBatch(b *batch) (err error) {
	defer b.view.Release()
	defer mmap.Recover(&err, mmap.GuardFaults())
	for i := range b.jobs {
		d.replayRecord(&b.jobs[i])
	}
	if b.readNothing() {
		if b.err != nil {
			return b.err
		}
		// The first record extends past the read limit. That limit is the dispatch offset, which is
		// always a record boundary, so the record is corrupt.
		return d.log.Corruption(b.from, errNoRecord)
	}
	return nil
}

// replayRecord writes a record to those of its destinations that are being repaired and may be
// missing it. The destinations are the index and the record's queue. If a write fails, that
// destination waits for the next repair attempt.
func (d *Dispatcher) replayRecord(job *job) {
	rec := &job.record
	p := d.quarantine.pass
	if m := p.memberNeeding(indexMemberKey, rec.PhysicalOffset); m != nil {
		if err := d.index.Add(&job.keys); err != nil {
			d.quarantine.failRepair(m, rec.PhysicalOffset, err)
		}
	}
	if job.needsQueueEntry && !d.isDeleted(rec) {
		key := commitlog.QueueKey{Topic: string(rec.Topic), ID: rec.QueueID}
		if m := p.memberNeeding(key, rec.PhysicalOffset); m != nil {
			if err := d.enqueueAndNotify(job); err != nil {
				d.quarantine.failRepair(m, rec.PhysicalOffset, err)
			}
		}
	}
}

// fillStep is the last phase of a queue's repair. Some lost entries cannot be rebuilt, because
// their records are deleted or corrupt. It replaces them with placeholders, so that readers can get
// past them.
//
// Each call does a small part of the work, and keeps its progress in m.inspection. done is true
// when no work remains, or after a failure.
func (d *Dispatcher) fillStep(m *member) (done bool) {
	queue := d.queues.Get(m.key.Topic, m.key.ID)
	if m.inspection == nil {
		return true // m is the index, or a queue that did not exist
	}
	if queue.MaxPhysical() > d.nextOffset.Load() {
		return true // the queue is ahead of the dispatcher, which may still restore the entries
	}
	d.quarantine.pass.operationsLeft--
	var err error
	if m.inspection.HasHoles() {
		err = m.inspection.FillStep(func(hole consumequeue.Hole) error { return d.fillHole(m, queue, hole) })
	} else {
		err = d.finishFilling(m, queue)
		done = true
	}
	if err != nil {
		d.quarantine.failRepair(m, d.log.MinOffset(), err) // the next pass replays the whole log
		return true
	}
	return done
}

// fillHole writes placeholders for a range of lost queue entries. That cannot be undone, so it
// returns an error unless the whole log has been searched for their records.
func (d *Dispatcher) fillHole(m *member, queue *consumequeue.Queue, hole consumequeue.Hole) error {
	// The search started at m.missingFrom. That offset may come from a corrupt queue entry, so the
	// records could lie before it.
	if m.missingFrom > d.log.MinOffset() {
		return fmt.Errorf("cannot rebuild the queue entry at queue offset %d: its record was not found at or after "+
			"commit log offset %d; the next attempt searches the whole log", hole.From, m.missingFrom)
	}
	filled, err := queue.FillWithPlaceholders(hole)
	if filled > 0 { // even a failed call may have written some
		m.hasPlaceholders = true
		d.logger.Warn("messages are missing from both the consume queue and the commit log",
			"topic", m.key.Topic, "queue", m.key.ID, "from", hole.From, "to", hole.To, "messages", filled)
	}
	return err
}

// finishFilling is the last step in replacing a queue's lost entries with placeholders. It replaces
// the lost entries that have already expired. If earlier steps wrote placeholders, the queue may
// now begin with one, so it also recomputes the queue's first offset.
func (d *Dispatcher) finishFilling(m *member, queue *consumequeue.Queue) error {
	if err := queue.FillExpired(); err != nil {
		return err
	}
	if !m.hasPlaceholders {
		return nil
	}
	_, err := queue.CorrectMin(d.log.MinOffset())
	return err
}

// checkNoHoles returns an error if a queue has lost entries or cannot be read.
func checkNoHoles(q *consumequeue.Queue) error {
	holes, err := q.Holes(consumequeue.Hole{To: q.Max()})
	if err != nil {
		return err
	}
	if len(holes) > 0 {
		return errors.New("the consume queue has lost entries")
	}
	return nil
}

// repairHoles quarantines the consume queues that have lost entries, and runs a whole repair pass.
// Unless checkAllQueues is set, it checks only the queues whose first entry is unreadable.
func (d *Dispatcher) repairHoles(checkAllQueues bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, q := range d.queues.All() {
		_, firstReadable := q.Read(q.Min())
		looksIntact := firstReadable || q.Min() == q.Max()
		if looksIntact && !checkAllQueues {
			continue
		}
		if err := checkNoHoles(q.Queue); err != nil {
			d.quarantine.add(commitlog.QueueKey{Topic: q.Topic, ID: q.ID}, d.log.MinOffset(), err)
		}
	}
	now := time.Now()
	for d.repairStep(now) > 0 { // until the pass has ended
	}
}
