package dispatch

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

// These limit the part of a catch-up pass that one Step does.
const (
	stepOperations  = 16            // steps of a consumequeue.Inspection
	stepReplayBytes = 2 * stepBytes // more than dispatch, so that a pass ends under any load
)

// catchUp does the next part of a catch-up pass, and starts a pass if one is due. It returns the
// number of records read, and at least 1 if the pass is not finished. The caller holds mu.
func (d *Dispatcher) catchUp(now time.Time) (worked int) {
	qt := d.quarantine
	if len(qt.all) == 0 || qt.untilPass(now) > 0 {
		return 0
	}
	began := time.Now()
	if qt.pass == nil {
		d.beginPass()
	}
	p := qt.pass
	p.budget = stepOperations
	p.unexamined = p.work(p.unexamined, d.examine)
	if len(p.unexamined) > 0 {
		return 1
	}
	worked = d.replayLog(p)
	if p.at >= d.at.Load() {
		p.unfilled = p.work(p.unfilled, d.fill)
	}
	if len(p.active) > 0 && len(p.unfilled) > 0 {
		return max(worked, 1)
	}
	qt.endPass(now.Add(time.Since(began))) // a slow step must not use up the pause
	return worked
}

// replayLog continues the replay of a pass, and returns the number of records read.
func (d *Dispatcher) replayLog(p *pass) (records int) {
	queuesFrom := d.queuesFrom
	d.queuesFrom = 0 // a quarantined queue may be missing older entries
	d.replaying = true
	defer func() {
		d.queuesFrom = queuesFrom
		d.replaying = false
	}()
	to := d.at.Load()
	p.skipUnneeded(to)
	stepEnd := min(to, p.at+stepReplayBytes)
	for p.at < stepEnd && len(p.active) > 0 {
		d.read(d.batch, p.at, to)
		err := d.replay(d.batch)
		if corrupt, ok := errors.AsType[*commitlog.CorruptionError](err); ok {
			d.batch.next, err = d.passCorruption(corrupt, to)
		}
		if err != nil {
			for _, m := range p.active {
				d.quarantine.fail(m, m.missingFrom, err)
			}
		}
		if d.log.IsOld(d.batch.next) {
			d.log.DropBehind(p.at, min(d.batch.next, d.log.Flushed()))
		}
		records += max(len(d.batch.jobs), 1)
		p.at = d.batch.next
	}
	return records
}

// passCorruption returns the log offset, at most limit, at which a catch-up pass continues after
// corrupt bytes. Otherwise one corrupt record would keep a queue in quarantine, and stop retention.
// The entries of such records become placeholders, which readers report as corruption. The index
// lists them under LostKey.
func (d *Dispatcher) passCorruption(c *commitlog.CorruptionError, limit int64) (next int64, err error) {
	if next, err = d.log.NextValid(c.Offset, limit); err != nil {
		return c.Offset, err
	}
	m := d.quarantine.pass.active[indexKey]
	if m != nil && m.missingFrom < next && c.Offset > d.index.EndPhysical() {
		storeMs := cmp.Or(d.index.EndMs(), d.storeMs.Load())
		if err := d.index.Put(message.KeyHash("", LostKey), c.Offset, storeMs); err != nil {
			d.quarantine.fail(m, c.Offset, err)
		}
	}
	return next, nil
}

// beginPass starts an attempt to restore the quarantined queues and index.
func (d *Dispatcher) beginPass() {
	qt := d.quarantine
	members := make(map[commitlog.QueueKey]*member, len(qt.all))
	for key, m := range qt.all {
		if d.fence != nil && d.fence.topic == key.Topic {
			continue // its files are about to be deleted
		}
		if m.inspection != nil {
			m.inspection.Restart()
		}
		members[key] = m
	}
	qt.pass = newPass(members)
	qt.hurried = false
}

// examine continues to repair the files of a member. When it is done, the member either has failed,
// or knows from which log offset it needs the records.
func (d *Dispatcher) examine(m *member) (done bool) {
	if m.key == indexKey {
		d.examineIndex(m)
		return true
	}
	return d.examineQueue(m)
}

func (d *Dispatcher) examineIndex(m *member) {
	d.quarantine.change(func() { // see Indexed
		filesBefore := len(d.index.Files())
		intactTo := d.index.Repair()
		lost := len(d.index.Files()) != filesBefore
		m.missingFrom = d.resumeAt(m, intactTo, lost)
	})
	m.examined = true
}

func (d *Dispatcher) examineQueue(m *member) (done bool) {
	qt := d.quarantine
	intactTo := m.missingFrom
	lost := false
	if queue := d.queues.Get(m.key.Topic, m.key.ID); queue != nil {
		if m.inspection == nil {
			m.inspection = queue.Inspect()
		}
		qt.pass.budget--
		inspected, err := m.inspection.Step()
		if err != nil { // any of its entries may be lost
			qt.fail(m, d.log.Min(), err)
			return true
		}
		if !inspected {
			return false
		}
		intactTo = m.inspection.ReplayFrom()
		lost = m.inspection.HasHoles()
	}
	qt.set(m, d.resumeAt(m, intactTo, lost), m.reason)
	m.examined = true
	return true
}

// resumeAt returns the log offset from which a member needs the records, if its files are intact up
// to the offset intactTo. A member that has lost nothing since the last attempt resumes where that
// attempt failed, which may be far past its last record.
func (d *Dispatcher) resumeAt(m *member, intactTo int64, lost bool) int64 {
	from := m.missingFrom
	if lost || !m.examined {
		from = min(from, intactTo)
	}
	return max(from, d.log.Min())
}

// replay writes each record of a batch to any quarantined queue or index that is missing it. It
// then releases the batch's mapped bytes. It returns an error if the batch is empty because the log
// could not be read.
func (d *Dispatcher) replay(b *batch) (err error) {
	defer b.view.Release()
	defer mmap.Recover(&err, mmap.GuardFaults())
	for i := range b.jobs {
		d.replayRecord(&b.jobs[i])
	}
	if b.next == b.from { // a pass ends between two records, so only a corrupt one extends past it
		return cmp.Or(b.err, d.log.Corruption(b.from, errNoRecord))
	}
	return nil
}

// replayRecord writes a record to each member of the pass that is missing it.
func (d *Dispatcher) replayRecord(job *job) {
	rec := &job.record
	ifMissing := func(key commitlog.QueueKey, write func() error) {
		m := d.quarantine.pass.active[key]
		if m == nil || rec.PhysicalOffset < m.missingFrom {
			return
		}
		if err := write(); err != nil {
			d.quarantine.fail(m, rec.PhysicalOffset, err)
		}
	}
	ifMissing(indexKey, func() error { return d.index.Add(&job.keys) })
	if job.queued && !d.isDeleted(rec) {
		key := commitlog.QueueKey{Topic: string(rec.Topic), ID: rec.QueueID}
		ifMissing(key, func() error { return d.enqueueAndAnnounce(job) })
	}
	if job.light {
		for place := range rec.LightPositions() {
			key := commitlog.QueueKey{Topic: string(place.Topic), ID: place.QueueID}
			ifMissing(key, func() error { return d.enqueueLight(job, place) })
		}
	}
}

// fill continues to write placeholders for the lost entries of a member that the replay could not
// rebuild, so that readers can get past them. Their records were deleted or are corrupt.
func (d *Dispatcher) fill(m *member) (done bool) {
	queue := d.queues.Get(m.key.Topic, m.key.ID)
	if m.inspection == nil || queue.MaxPhysical() > d.at.Load() { // the records may not be dispatched yet
		return true
	}
	d.quarantine.pass.budget--
	var err error
	if m.inspection.HasHoles() {
		err = m.inspection.FillStep(func(hole consumequeue.Hole) error { return d.fillHole(m, queue, hole) })
	} else {
		err = d.finishFilling(m, queue)
		done = true
	}
	if err != nil {
		d.quarantine.fail(m, d.log.Min(), err)
		return true
	}
	return done
}

// fillHole writes placeholders for a range of lost entries. That cannot be undone, so it returns an
// error unless the whole log has been searched for the records. A partial search is not enough,
// because it takes its starting point from a queue entry that may also be corrupt.
func (d *Dispatcher) fillHole(m *member, queue *consumequeue.Queue, hole consumequeue.Hole) error {
	if m.missingFrom > d.log.Min() {
		return fmt.Errorf("cannot rebuild the queue entry at queue offset %d: its record was not found at or after "+
			"commit log offset %d; the next attempt searches the whole log", hole.From, m.missingFrom)
	}
	filled, err := queue.Fill(hole)
	if filled > 0 {
		m.filled = true
		d.logger.Warn("messages are missing from both the consume queue and the commit log",
			"topic", m.key.Topic, "queue", m.key.ID, "from", hole.From, "to", hole.To, "messages", filled)
	}
	return err
}

// finishFilling fills the expired entries of a queue, and moves its start past new placeholders.
func (d *Dispatcher) finishFilling(m *member, queue *consumequeue.Queue) error {
	err := queue.FillExpired()
	if err == nil && m.filled {
		_, err = queue.CorrectMin(d.log.Min())
	}
	return err
}

// repairHoles finds the consume queues that have lost entries and repairs them before it returns.
// If the parameter "everywhere" is true, it checks all entries. Otherwise it checks a queue only if
// its first entry is unreadable.
func (d *Dispatcher) repairHoles(everywhere bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, q := range d.queues.All() {
		_, firstReadable := q.Read(q.Min())
		looksIntact := firstReadable || q.Min() == q.Max()
		if looksIntact && !everywhere {
			continue
		}
		holes, err := q.Holes(consumequeue.Hole{To: q.Max()})
		if err != nil || len(holes) > 0 {
			reason := cmp.Or(err, errors.New("the consume queue has lost entries"))
			d.quarantine.add(commitlog.QueueKey{Topic: q.Topic, ID: q.ID}, d.log.Min(), reason)
		}
	}
	now := time.Now()
	for d.catchUp(now) > 0 { // until the pass has ended
	}
}
