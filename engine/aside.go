package engine

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap"
)

// asideRetry is the time between two attempts to complete what was set aside.
const asideRetry = time.Second

// An aside is a queue, or the index, that could not take a record. The dispatcher goes on
// without it and completes it later, in passes for all that is set aside:
//
//	dispatch ─ error ─► set aside ─► pass: mend it, and give it the records of the log ─┬─► complete
//	                        ▲        from the first that it lacks up to the dispatcher  │
//	                        └─────────────── error: the next pass, a second later ──────┘
type aside struct {
	lacks   int64 // log offset of the first record that it may lack
	reason  error // why it was set aside, or failed in the last pass
	failing bool  // it failed in this pass, which goes on without it

	holes []consumequeue.Hole // of its queue, when this pass began
}

// theIndex is the key of the index among the queues that are set aside.
var theIndex = commitlog.QueueKey{ID: -1}

// asides are all that was set aside.
type asides struct {
	logger *slog.Logger

	mu  sync.Mutex
	all map[commitlog.QueueKey]*aside // changed under the dispatcher's mu and this one, read under either

	// Guarded by the dispatcher's mu.
	at     int64     // log offset that a pass has come to; -1 between passes
	passAt time.Time // when the next pass begins

	// missed counts the messages that queues did not get because they were set aside. It is
	// 0 again when all queues are complete.
	missed atomic.Int64

	// Set by change.
	count    atomic.Int64 // of queues and index in all
	complete atomic.Int64 // the lowest log offset that a queue may lack, MaxInt64 if there is none
}

func newAsides(logger *slog.Logger) *asides {
	a := &asides{logger: logger, all: make(map[commitlog.QueueKey]*aside), at: -1}
	a.complete.Store(math.MaxInt64)
	return a
}

// change runs f, which may change what mu guards, and sets count and complete accordingly.
func (a *asides) change(f func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	f()
	lowest := int64(math.MaxInt64)
	for key, s := range a.all {
		if key != theIndex {
			lowest = min(lowest, s.lacks)
		}
	}
	if lowest == math.MaxInt64 {
		a.missed.Store(0)
	}
	a.count.Store(int64(len(a.all)))
	a.complete.Store(lowest)
}

// has reports whether a queue, or the index, is set aside.
func (a *asides) has(topic []byte, id int32) bool {
	return a.count.Load() > 0 && a.all[commitlog.QueueKey{Topic: string(topic), ID: id}] != nil // as a literal the key costs no copy
}

// add sets a queue or the index aside, unless it is already. lacks is the log offset of the
// record that it could not take.
func (a *asides) add(key commitlog.QueueKey, lacks int64, reason error) {
	if a.all[key] != nil {
		return
	}
	what := "index"
	if key != theIndex {
		what = "consume queue"
	}
	if key == theIndex || a.complete.Load() == math.MaxInt64 { // a full disk does it to thousands of queues
		a.logger.Warn("the "+what+" cannot take a message and is set aside; all else goes on, and it is tried again every second",
			"topic", key.Topic, "queue", key.ID, "offset", lacks, "err", reason)
	}
	a.change(func() { a.all[key] = &aside{lacks: lacks, reason: reason} })
}

// forget drops the queues of a topic that is deleted.
func (a *asides) forget(topic string) {
	a.change(func() {
		maps.DeleteFunc(a.all, func(key commitlog.QueueKey, _ *aside) bool { return key != theIndex && key.Topic == topic })
	})
}

// reason returns why a queue or the index is set aside, nil if it is not.
func (a *asides) reason(key commitlog.QueueKey) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if s := a.all[key]; s != nil {
		return s.reason
	}
	return nil
}

// reasons returns why something is set aside, by name: "index", or topic/id. It returns
// at most limit of them.
func (a *asides) reasons(limit int) map[string]string {
	a.mu.Lock()
	defer a.mu.Unlock()
	var reasons map[string]string
	add := func(name string, s *aside) {
		if reasons == nil {
			reasons = make(map[string]string)
		}
		if len(reasons) < limit {
			reasons[name] = s.reason.Error()
		}
	}
	if s := a.all[theIndex]; s != nil {
		add("index", s)
	}
	for key, s := range a.all {
		if key != theIndex {
			add(fmt.Sprintf("%s/%d", key.Topic, key.ID), s)
		}
	}
	return reasons
}

// complete is the log offset below which the queues have everything.
func (d *dispatcher) complete() int64 { return min(d.aside.complete.Load(), d.at.Load()) }

// indexed is the log offset below which the index has everything, and then the offset of its
// last record, -1 if it has none.
func (d *dispatcher) indexed() (below, last int64) {
	d.aside.mu.Lock() // meanwhile no pass begins, which may take files off the index
	defer d.aside.mu.Unlock()
	below = d.at.Load() // first: the index may grow
	if s := d.aside.all[theIndex]; s != nil {
		below = s.lacks
	}
	return below, d.index.EndPhysical()
}

// suspect sets a queue aside in which a reader, or a sync, has found damage.
func (d *dispatcher) suspect(topic string, id int32, reason error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.aside.add(commitlog.QueueKey{Topic: topic, ID: id}, d.at.Load(), reason)
}

// suspectCut has a queue mended if another process has cut the file of a unit that could not
// be read.
func (d *dispatcher) suspectCut(q *consumequeue.Queue, topic string, id int32, offset int64) {
	if err := q.Uncut(offset); errors.Is(err, segment.ErrCut) {
		d.suspect(topic, id, err)
	}
}

// catchUp goes on with the pass that completes what was set aside, or begins one if it is
// due, and returns how many records of the log were read. The caller holds mu.
func (d *dispatcher) catchUp(now time.Time) (worked int) {
	a := d.aside
	if len(a.all) == 0 || a.at < 0 && now.Before(a.passAt) {
		return 0
	}
	if a.at < 0 {
		a.change(func() { a.at = d.mendAll() })
	}
	queuesFrom := d.queuesFrom
	d.mending, d.queuesFrom = true, 0 // what is set aside may lack older units
	defer func() { d.mending, d.queuesFrom = false, queuesFrom }()
	to := d.at.Load()
	for end := min(to, a.at+dispatchStepBytes); a.at < end && a.following(); a.at = d.batch.next {
		d.read(d.batch, a.at, to)
		if err := d.again(d.batch); err != nil {
			a.change(func() {
				for _, s := range a.all {
					s.reason, s.failing = err, true
				}
			})
		}
		worked += max(len(d.batch.jobs), 1)
	}
	if a.at >= to || !a.following() {
		d.fillAll()
		a.endPass(now)
	}
	return worked
}

// mendAll makes all that was set aside ready for what it lacks, and returns the log offset
// where the pass begins.
func (d *dispatcher) mendAll() int64 {
	first, from := d.log.Min(), d.at.Load()
	for key, s := range d.aside.all {
		lacks, err := s.lacks, error(nil)
		if key == theIndex {
			lacks = d.index.Repair()
		} else if queue := d.queues.Get(key.Topic, key.ID); queue != nil {
			if lacks, err = queue.Repair(); err == nil {
				s.holes, err = queue.Holes()
			}
		}
		s.lacks, s.failing = max(min(s.lacks, lacks), first), err != nil
		if s.failing {
			s.reason = err
			continue
		}
		from = min(from, s.lacks)
	}
	return from
}

// again gives the records of a batch to the queues that lack them, and to the index, and
// releases its view. A batch without records is an error.
func (d *dispatcher) again(b *batch) (err error) {
	defer b.view.Release()
	defer mmap.Recover(&err, mmap.GuardFaults())
	try := func(key commitlog.QueueKey, job *job, take func() error) {
		s, at := d.aside.all[key], job.record.PhysicalOffset
		if s == nil || s.failing || at < s.lacks {
			return
		}
		if err := take(); err != nil {
			d.aside.change(func() { s.lacks, s.reason, s.failing = at, err, true })
		}
	}
	for i := range b.jobs {
		job := &b.jobs[i]
		try(theIndex, job, func() error { return d.index.Add(&job.entry) })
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
		for place := range job.record.LightPlaces() {
			try(commitlog.QueueKey{Topic: string(place.Topic), ID: place.QueueID}, job, func() error { return d.enqueueLight(job, place) })
		}
	}
	if b.next == b.from {
		return cmp.Or(b.err, errNoRecord)
	}
	return nil
}

// fillAll fills the holes that a pass has left in the queues that did not fail in it.
func (d *dispatcher) fillAll() {
	for key, s := range d.aside.all {
		if s.failing || len(s.holes) == 0 {
			continue
		}
		if err := d.fill(key, s); err != nil {
			d.aside.change(func() { s.lacks, s.reason, s.failing = d.log.Min(), err, true })
		}
	}
}

// fill lets readers pass the lost units of a queue whose records are lost too: skipped as
// damaged, or deleted. That cannot be undone, so it takes a pass over the whole log; a shorter
// one began where the unit before the hole points, which may be damaged as well.
func (d *dispatcher) fill(key commitlog.QueueKey, s *aside) error {
	queue := d.queues.Get(key.Topic, key.ID)
	if queue == nil || queue.MaxPhysical() > d.at.Load() { // the records may be yet to come
		return nil
	}
	left, err := queue.Holes()
	if err != nil || len(left) == 0 {
		return err
	}
	if s.lacks > d.log.Min() {
		return fmt.Errorf("unit %d has no record from log offset %d on; the next pass reads the whole log", left[0].From, s.lacks)
	}
	for _, hole := range s.holes {
		filled, err := queue.Fill(hole)
		if filled > 0 {
			d.aside.logger.Warn("messages are lost in both consume queue and commit log; readers pass over them",
				"topic", key.Topic, "queue", key.ID, "from", hole.From, "to", hole.To, "messages", filled)
		}
		if err != nil {
			return err
		}
	}
	_, err = queue.CorrectMin(d.log.Min())
	return err
}

// mendHoles quarantines the queues that have lost entries and repairs them at once. Unless everywhere
// is set, it only checks the first entry of each queue, whose record may have expired.
func (d *dispatcher) mendHoles(everywhere bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, e := range d.queues.All() {
		if _, ok := e.Read(e.Min()); !everywhere && (ok || e.Min() == e.Max()) {
			continue
		}
		if holes, err := e.Holes(); err != nil || len(holes) > 0 {
			d.aside.add(commitlog.QueueKey{Topic: e.Topic, ID: e.ID}, d.log.Min(), cmp.Or(err, errors.New("units are lost")))
		}
	}
	for now := time.Now(); d.catchUp(now) > 0; {
	}
}

// following reports whether the pass goes on: something has not failed in it.
func (a *asides) following() bool {
	for _, s := range a.all {
		if !s.failing {
			return true
		}
	}
	return false
}

// endPass ends a pass. What did not fail in it is complete, and no longer set aside.
func (a *asides) endPass(now time.Time) {
	a.change(func() {
		a.at, a.passAt = -1, now.Add(asideRetry)
		maps.DeleteFunc(a.all, func(_ commitlog.QueueKey, s *aside) bool { return !s.failing })
		if len(a.all) == 0 {
			a.logger.Info("consume queues and index are complete again; nothing is set aside")
		}
	})
}

// finish tries a last time to complete what was set aside, and returns ErrDispatchBehind
// unless the queues have the whole log, as far as it is confirmed. What the index lacks is
// added by the next Open.
func (d *dispatcher) finish() error {
	_, _ = d.queues.Sync(0, func(e consumequeue.NamedQueue, err error) { d.suspect(e.Topic, e.ID, err) }) // finds files that were cut
	d.mu.Lock()
	defer d.mu.Unlock()
	d.aside.passAt = time.Time{}
	for d.catchUp(time.Now()) > 0 {
	}
	at, end := d.complete(), min(d.log.Committed(), d.confirmed.Load())
	if at >= end {
		return nil
	}
	d.read(d.batch, at, end)
	defer d.batch.view.Release()
	if d.batch.err == nil && d.batch.next == at { // confirmed up to within a message
		return nil
	}
	err := fmt.Errorf("%w: dispatched up to offset %d of %d", ErrDispatchBehind, at, end)
	for key, s := range d.aside.all {
		if key != theIndex {
			return errors.Join(err, s.reason)
		}
	}
	return err
}
