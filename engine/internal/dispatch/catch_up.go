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
	d.replaying, d.queuesFrom = true, 0 // a quarantined queue may be missing older entries
	defer func() { d.replaying, d.queuesFrom = false, queuesFrom }()
	to := d.at.Load()
	p.skipUnneeded(to)
	for end := min(to, p.at+stepReplayBytes); p.at < end && len(p.active) > 0; p.at = d.batch.next {
		d.read(d.batch, p.at, to)
		err := d.replay(d.batch)
		if corrupt, ok := errors.AsType[*commitlog.CorruptionError](err); ok {
			d.batch.next, err = d.passCorruption(corrupt, to)
		}
		if err != nil {
			for _, s := range p.active {
				d.quarantine.fail(s, s.missingFrom, err)
			}
		}
		if d.log.IsOld(d.batch.next) {
			d.log.DropBehind(p.at, min(d.batch.next, d.log.Flushed()))
		}
		records += max(len(d.batch.jobs), 1)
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
	s := d.quarantine.pass.active[indexKey]
	if s != nil && s.missingFrom < next && c.Offset > d.index.EndPhysical() {
		if err := d.index.Put(message.KeyHash("", LostKey), c.Offset, cmp.Or(d.index.EndMs(), d.storeMs.Load())); err != nil {
			d.quarantine.fail(s, c.Offset, err)
		}
	}
	return next, nil
}

// beginPass starts an attempt to restore the quarantined queues and index.
func (d *Dispatcher) beginPass() {
	qt := d.quarantine
	members := make(map[commitlog.QueueKey]*member, len(qt.all))
	for key, s := range qt.all {
		if d.fence != nil && d.fence.topic == key.Topic {
			continue // its files are about to be deleted
		}
		if s.inspection != nil {
			s.inspection.Restart()
		}
		members[key] = s
	}
	qt.pass = newPass(members)
	qt.hurried = false
}

// examine continues to repair the files of a member. When it is done, the member either has failed,
// or knows from which log offset it needs the records.
func (d *Dispatcher) examine(s *member) (done bool) {
	qt := d.quarantine
	if s.key == indexKey {
		qt.change(func() { // see Indexed
			files := len(d.index.Files())
			from := d.index.Repair()
			s.missingFrom = d.resumeAt(s, from, len(d.index.Files()) != files)
		})
		s.examined = true
		return true
	}
	from, lost := s.missingFrom, false
	if queue := d.queues.Get(s.key.Topic, s.key.ID); queue != nil {
		if s.inspection == nil {
			s.inspection = queue.Inspect()
		}
		qt.pass.budget--
		inspected, err := s.inspection.Step()
		if err != nil { // any of its entries may be lost
			qt.fail(s, d.log.Min(), err)
			return true
		}
		if !inspected {
			return false
		}
		from, lost = s.inspection.ReplayFrom(), s.inspection.HasHoles()
	}
	qt.set(s, d.resumeAt(s, from, lost), s.reason)
	s.examined = true
	return true
}

// resumeAt returns the log offset from which a member needs the records, if its files are intact up
// to the offset intactTo. A member that has lost nothing since the last attempt resumes where that
// attempt failed, which may be far past its last record.
func (d *Dispatcher) resumeAt(s *member, intactTo int64, lost bool) int64 {
	from := s.missingFrom
	if lost || !s.examined {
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
	try := func(key commitlog.QueueKey, job *job, take func() error) {
		s, at := d.quarantine.pass.active[key], job.record.PhysicalOffset
		if s == nil || at < s.missingFrom {
			return
		}
		if err := take(); err != nil {
			d.quarantine.fail(s, at, err)
		}
	}
	for i := range b.jobs {
		job := &b.jobs[i]
		try(indexKey, job, func() error { return d.index.Add(&job.keys) })
		if rec := &job.record; job.queued && !d.isDeleted(rec) {
			try(commitlog.QueueKey{Topic: string(rec.Topic), ID: rec.QueueID}, job, func() error {
				err := d.enqueue(job)
				if err == nil {
					d.announce(rec)
				}
				return err
			})
		}
		if !job.light {
			continue
		}
		for place := range job.record.LightPositions() {
			try(commitlog.QueueKey{Topic: string(place.Topic), ID: place.QueueID}, job, func() error { return d.enqueueLight(job, place) })
		}
	}
	if b.next == b.from { // a pass ends between two records, so only a corrupt one extends past it
		return cmp.Or(b.err, d.log.Corruption(b.from, errNoRecord))
	}
	return nil
}

// fill continues to write placeholders for the lost entries of a member that the replay could not
// rebuild, so that readers can get past them. Their records were deleted or are corrupt.
func (d *Dispatcher) fill(s *member) (done bool) {
	queue := d.queues.Get(s.key.Topic, s.key.ID)
	if s.inspection == nil || queue.MaxPhysical() > d.at.Load() { // the records may not be dispatched yet
		return true
	}
	d.quarantine.pass.budget--
	var err error
	if s.inspection.HasHoles() {
		err = s.inspection.FillStep(func(hole consumequeue.Hole) error { return d.fillHole(s, queue, hole) })
	} else {
		done, err = true, d.finishFilling(s, queue)
	}
	if err != nil {
		d.quarantine.fail(s, d.log.Min(), err)
		return true
	}
	return done
}

// fillHole writes placeholders for a range of lost entries. That cannot be undone, so it returns an
// error unless the whole log has been searched for the records. A partial search is not enough,
// because it takes its starting point from a queue entry that may also be corrupt.
func (d *Dispatcher) fillHole(s *member, queue *consumequeue.Queue, hole consumequeue.Hole) error {
	if s.missingFrom > d.log.Min() {
		return fmt.Errorf("cannot rebuild the queue entry at queue offset %d: its record was not found at or after "+
			"commit log offset %d; the next attempt searches the whole log", hole.From, s.missingFrom)
	}
	filled, err := queue.Fill(hole)
	if filled > 0 {
		s.filled = true
		d.logger.Warn("messages are missing from both the consume queue and the commit log",
			"topic", s.key.Topic, "queue", s.key.ID, "from", hole.From, "to", hole.To, "messages", filled)
	}
	return err
}

// finishFilling fills the expired entries of a queue, and moves its start past new placeholders.
func (d *Dispatcher) finishFilling(s *member, queue *consumequeue.Queue) error {
	err := queue.FillExpired()
	if err == nil && s.filled {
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
	for _, e := range d.queues.All() {
		if _, ok := e.Read(e.Min()); !everywhere && (ok || e.Min() == e.Max()) {
			continue
		}
		if holes, err := e.Holes(consumequeue.Hole{To: e.Max()}); err != nil || len(holes) > 0 {
			d.quarantine.add(commitlog.QueueKey{Topic: e.Topic, ID: e.ID}, d.log.Min(), cmp.Or(err, errors.New("the consume queue has lost entries")))
		}
	}
	for now := time.Now(); d.catchUp(now) > 0; {
	}
}
