package engine

import (
	"time"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/service"
)

// growthInterval is how often the queueSyncer checks how far a growing log has been dispatched.
const growthInterval = 10 * time.Millisecond

// A queueSyncer is the service that runs the flusher of the consume queues: periodically, and for
// all queues whenever the log has grown by a certain distance. Recovery repeats all work since the
// last such sync, which would otherwise grow with the write rate.
type queueSyncer struct {
	store    *Store
	next     time.Time // of the periodic run
	syncedAt int64     // log offset of the last sync of all queues, even if it failed
	distance int64     // as last computed, which takes long for very many queues
}

func newQueueSyncer(s *Store) *queueSyncer {
	return &queueSyncer{
		store:    s,
		next:     time.Now().Add(s.opt.FlushIntervalConsumeQueue),
		syncedAt: s.checkpoint.saved.Positions.QueuesDurable, // recovery does not sync what it rebuilds
	}
}

// Name implements service.Service.
func (q *queueSyncer) Name() string { return "queue-flush" }

// idle implements service.Options.Idle.
func (q *queueSyncer) idle() time.Duration { return min(q.store.untilGrowth(), time.Until(q.next)) }

// Step syncs what is due.
func (q *queueSyncer) Step(now time.Time) (int, error) {
	s := q.store
	defer q.publish()
	if d := s.queueFlush.Durable(); d != nil {
		q.syncedAt = max(q.syncedAt, d.Offset)
	}
	dispatched := s.dispatch.Offset()
	q.syncedAt = min(q.syncedAt, dispatched)
	if grown := dispatched - q.syncedAt; grown >= q.distance {
		q.distance = max(commitlog.MostFlushBytes, s.queues.SyncDistance())
		s.checkpoint.lag.distance.Store(q.distance)
		if grown >= q.distance {
			q.syncedAt = dispatched
			if err := s.queueFlush.SyncAll(); err != nil {
				return 0, err
			}
		}
	}
	if now.Before(q.next) {
		return 0, nil
	}
	q.next = service.NextMultiple(now, s.opt.FlushIntervalConsumeQueue)
	return s.queueFlush.Step(now)
}

// publish tells the checkpointer how far the syncs have come.
func (q *queueSyncer) publish() {
	synced := &q.store.checkpoint.lag.synced
	if q.syncedAt > synced.Load() {
		synced.Store(q.syncedAt)
		q.store.wakers.checkpoint.Wake()
	}
}
