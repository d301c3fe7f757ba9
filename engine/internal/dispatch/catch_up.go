package dispatch

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

// catchUp does the next part of a catch-up pass, and starts a pass if one is due. Such a pass
// replays the commit log into the queues (and the index) that were quarantined after an error.
// catchUp returns the number of records read. The caller holds mu.
func (d *Dispatcher) catchUp(now time.Time) (worked int) {
	qt := d.quarantine
	if len(qt.all) == 0 || qt.at < 0 && now.Before(qt.passAt) {
		return 0
	}
	if qt.at < 0 {
		d.beginPass()
	}
	queuesFrom := d.queuesFrom
	d.replaying, d.queuesFrom = true, 0 // a quarantined queue may be missing older entries
	defer func() { d.replaying, d.queuesFrom = false, queuesFrom }()
	to := d.at.Load()
	qt.at = max(qt.at, min(qt.neededFrom(), to))
	for end := min(to, qt.at+stepBytes); qt.at < end && qt.anyActive(); qt.at = d.batch.next {
		d.read(d.batch, qt.at, to)
		err := d.replay(d.batch)
		if corrupt, ok := errors.AsType[*commitlog.CorruptionError](err); ok {
			d.batch.next, err = d.passCorruption(corrupt, to)
		}
		if err != nil {
			qt.change(func() {
				for _, s := range qt.all {
					s.reason, s.failing = err, true
				}
			})
		}
		if d.log.IsOld(d.batch.next) {
			d.log.DropBehind(qt.at, min(d.batch.next, d.log.Flushed()))
		}
		worked += max(len(d.batch.jobs), 1)
	}
	if qt.at >= to || !qt.anyActive() {
		d.fillAllHoles()
		qt.endPass(now)
	}
	return worked
}

// passCorruption returns the log offset, at most limit, at which a catch-up pass continues after
// corrupt bytes. Otherwise one corrupt record would keep a queue in quarantine, and stop retention.
// The entries of such records become placeholders, which readers report as corruption. The index
// lists them under LostKey.
func (d *Dispatcher) passCorruption(c *commitlog.CorruptionError, limit int64) (next int64, err error) {
	if next, err = d.log.NextValid(c.Offset, limit); err != nil {
		return c.Offset, err
	}
	if s := d.quarantine.all[indexKey]; s != nil && !s.failing && s.missingFrom < next && c.Offset > d.index.EndPhysical() {
		if err := d.index.Put(message.KeyHash("", LostKey), c.Offset, cmp.Or(d.index.EndMs(), d.storeMs.Load())); err != nil {
			d.quarantine.change(func() { s.missingFrom, s.reason, s.failing = c.Offset, err, true })
		}
	}
	return next, nil
}

// beginPass starts an attempt to restore the quarantined queues and index. It repairs their files
// and determines from which log offset each needs the records. A member that has lost nothing since
// the last attempt resumes where that attempt failed, which may be far past its last record.
func (d *Dispatcher) beginPass() {
	qt := d.quarantine
	begin := func(s *member, from int64, lost bool, err error) {
		if lost || !s.examined {
			s.missingFrom = min(s.missingFrom, from)
		}
		s.missingFrom, s.reason = max(s.missingFrom, d.log.Min()), cmp.Or(err, s.reason)
		s.failing, s.examined = err != nil, err == nil
	}
	for key, s := range qt.all {
		from, err := s.missingFrom, error(nil)
		if key == indexKey {
			qt.change(func() {
				files := len(d.index.Files())
				from = d.index.Repair()
				begin(s, from, len(d.index.Files()) != files, nil)
			})
			continue
		}
		// The queue is scanned without qt.mu, which readers of other queues need.
		if queue := d.queues.Get(key.Topic, key.ID); queue != nil {
			if from, err = queue.Repair(); err == nil {
				s.holes, err = queue.Holes()
			}
		}
		qt.mu.Lock()
		begin(s, from, err != nil || len(s.holes) > 0, err)
		qt.mu.Unlock()
	}
	qt.change(func() { qt.at = 0 })
}

// replay writes each record of a batch to any quarantined queue or index that is missing it. It
// then releases the batch's mapped bytes. It returns an error if the batch is empty because the log
// could not be read.
func (d *Dispatcher) replay(b *batch) (err error) {
	defer b.view.Release()
	defer mmap.Recover(&err, mmap.GuardFaults())
	try := func(key commitlog.QueueKey, job *job, take func() error) {
		s, at := d.quarantine.all[key], job.record.PhysicalOffset
		if s == nil || s.failing || at < s.missingFrom {
			return
		}
		if err := take(); err != nil {
			d.quarantine.change(func() { s.missingFrom, s.reason, s.failing = at, err, true })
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

// fillAllHoles writes placeholders for lost queue entries that could not be rebuilt, because the
// commit log no longer has their records. It skips queues whose rebuild failed.
func (d *Dispatcher) fillAllHoles() {
	for key, s := range d.quarantine.all {
		if s.failing || key == indexKey {
			continue
		}
		if err := d.fillHoles(key, s); err != nil {
			d.quarantine.change(func() { s.missingFrom, s.reason, s.failing = d.log.Min(), err, true })
		}
	}
}

// fillHoles writes placeholders for lost queue entries that cannot be rebuilt, so that readers can
// get past them. An entry cannot be rebuilt if its record was deleted or is corrupt.
//
// Writing a placeholder cannot be undone, so fillHoles returns an error unless the whole log has
// been searched for the records. A partial search is not enough, because it takes its starting
// point from a queue entry that may also be corrupt.
func (d *Dispatcher) fillHoles(key commitlog.QueueKey, s *member) error {
	queue := d.queues.Get(key.Topic, key.ID)
	if queue == nil || queue.MaxPhysical() > d.at.Load() { // the records may not be dispatched yet
		return nil
	}
	if err := queue.FillExpired(); err != nil || len(s.holes) == 0 {
		return err
	}
	left, err := queue.Holes()
	if err != nil || len(left) == 0 {
		return err
	}
	if s.missingFrom > d.log.Min() {
		return fmt.Errorf("cannot rebuild the queue entry at queue offset %d: its record was not found at or after commit log offset %d; the next attempt searches the whole log", left[0].From, s.missingFrom)
	}
	for _, hole := range s.holes {
		filled, err := queue.Fill(hole)
		if filled > 0 {
			d.logger.Warn("messages are missing from both the consume queue and the commit log",
				"topic", key.Topic, "queue", key.ID, "from", hole.From, "to", hole.To, "messages", filled)
		}
		if err != nil {
			return err
		}
	}
	_, err = queue.CorrectMin(d.log.Min())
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
		if holes, err := e.Holes(); err != nil || len(holes) > 0 {
			d.quarantine.add(commitlog.QueueKey{Topic: e.Topic, ID: e.ID}, d.log.Min(), cmp.Or(err, errors.New("the consume queue has lost entries")))
		}
	}
	for now := time.Now(); d.catchUp(now) > 0; {
	}
}
