package dispatch

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/mmap"
)

// catchUp continues the current catch-up pass, or starts one if it is due, and returns the number
// of records that it read. A pass replays the log into the quarantined queues and index. The caller
// holds mu.
func (d *Dispatcher) catchUp(now time.Time) (worked int) {
	qt := d.quarantine
	if len(qt.all) == 0 || qt.at < 0 && now.Before(qt.passAt) {
		return 0
	}
	if qt.at < 0 {
		qt.change(func() { qt.at = d.beginPass() })
	}
	queuesFrom := d.queuesFrom
	d.replaying, d.queuesFrom = true, 0 // a quarantined queue may be missing older entries
	defer func() { d.replaying, d.queuesFrom = false, queuesFrom }()
	to := d.at.Load()
	for end := min(to, qt.at+stepBytes); qt.at < end && qt.anyActive(); qt.at = d.batch.next {
		d.read(d.batch, qt.at, to)
		if err := d.replay(d.batch); err != nil {
			qt.change(func() {
				for _, s := range qt.all {
					s.reason, s.failing = err, true
				}
			})
		}
		worked += max(len(d.batch.jobs), 1)
	}
	if qt.at >= to || !qt.anyActive() {
		d.fillAllHoles()
		qt.endPass(now)
	}
	return worked
}

// beginPass repairs the files of the quarantined queues and index, and returns the log offset from
// which the pass must replay records.
func (d *Dispatcher) beginPass() int64 {
	first, from := d.log.Min(), d.at.Load()
	for key, s := range d.quarantine.all {
		missingFrom, err := s.missingFrom, error(nil)
		if key == indexKey {
			missingFrom = d.index.Repair()
		} else if queue := d.queues.Get(key.Topic, key.ID); queue != nil {
			if missingFrom, err = queue.Repair(); err == nil {
				s.holes, err = queue.Holes()
			}
		}
		s.missingFrom, s.failing = max(min(s.missingFrom, missingFrom), first), err != nil
		if s.failing {
			s.reason = err
			continue
		}
		from = min(from, s.missingFrom)
	}
	return from
}

// replay writes the records of a batch to the quarantined queues and index that are missing them,
// and releases the batch's view. It returns an error if the batch does not advance in the log.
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
				d.waiters.notify(rec.Topic, rec.QueueID)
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
	if b.next == b.from {
		return cmp.Or(b.err, errNoRecord)
	}
	return nil
}

// fillAllHoles calls fillHoles at the end of a catch-up pass, for each queue that had lost entries
// and did not fail in the pass.
func (d *Dispatcher) fillAllHoles() {
	for key, s := range d.quarantine.all {
		if s.failing || len(s.holes) == 0 {
			continue
		}
		if err := d.fillHoles(key, s); err != nil {
			d.quarantine.change(func() { s.missingFrom, s.reason, s.failing = d.log.Min(), err, true })
		}
	}
}

// fillHoles writes placeholders for lost queue entries whose records are also lost (deleted, or
// skipped as corrupt), so that readers can continue past them. This cannot be undone, so it
// requires a pass over the whole log. A shorter pass starts at the offset in the entry before the
// hole, and that entry may be corrupt too.
func (d *Dispatcher) fillHoles(key commitlog.QueueKey, s *member) error {
	queue := d.queues.Get(key.Topic, key.ID)
	if queue == nil || queue.MaxPhysical() > d.at.Load() { // the records may not be dispatched yet
		return nil
	}
	left, err := queue.Holes()
	if err != nil || len(left) == 0 {
		return err
	}
	if s.missingFrom > d.log.Min() {
		return fmt.Errorf("no record for queue entry %d was found from commit log offset %d on; the next attempt searches the whole log", left[0].From, s.missingFrom)
	}
	for _, hole := range s.holes {
		filled, err := queue.Fill(hole)
		if filled > 0 {
			d.logger.Warn("messages are missing from both the consume queue and the commit log; readers skip them",
				"topic", key.Topic, "queue", key.ID, "from", hole.From, "to", hole.To, "messages", filled)
		}
		if err != nil {
			return err
		}
	}
	_, err = queue.CorrectMin(d.log.Min())
	return err
}

// repairHoles quarantines the queues that have lost entries and repairs them at once. Unless
// everywhere is set, it only checks the first entry of each queue, whose record may have expired.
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
