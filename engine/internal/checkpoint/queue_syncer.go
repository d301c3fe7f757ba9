package checkpoint

import (
	"time"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/dispatch"
	"commitlab/engine/internal/service"
)

// GrowthInterval is how often the QueueSyncer checks how far a growing log has been dispatched.
const GrowthInterval = 10 * time.Millisecond

// SyncerConfig lists what a QueueSyncer works with.
type SyncerConfig struct {
	Queues      *consumequeue.Table
	Flusher     *consumequeue.Flusher
	Dispatch    *dispatch.Dispatcher
	Writer      *Writer
	WriterWaker *service.Waker
	Interval    time.Duration        // between the periodic runs of the Flusher
	UntilGrowth func() time.Duration // for how long nothing new will be dispatched
}

// A QueueSyncer is the service that runs the flusher of the consume queues: periodically, and for
// all queues whenever the log has grown by a certain distance. Recovery repeats all work since the
// last such sync, which would otherwise grow with the write rate.
type QueueSyncer struct {
	cfg      SyncerConfig
	next     time.Time // of the periodic run
	syncedAt int64     // log offset of the last sync of all queues, even if it failed
	distance int64     // bytes of log between two syncs of all queues
}

// NewQueueSyncer returns a QueueSyncer. The Writer must not be running yet.
func NewQueueSyncer(cfg SyncerConfig) *QueueSyncer {
	return &QueueSyncer{
		cfg:      cfg,
		next:     time.Now().Add(cfg.Interval),
		syncedAt: cfg.Writer.saved.Positions.QueuesDurable, // recovery does not sync what it rebuilds
	}
}

// Name implements service.Service.
func (q *QueueSyncer) Name() string { return "queue-flush" }

// Idle implements service.Options.Idle.
func (q *QueueSyncer) Idle() time.Duration { return min(q.cfg.UntilGrowth(), time.Until(q.next)) }

// Step syncs what is due.
func (q *QueueSyncer) Step(now time.Time) (int, error) {
	defer q.publish()
	if err := q.syncAllIfGrown(); err != nil {
		return 0, err
	}
	if now.Before(q.next) {
		return 0, nil
	}
	q.next = service.NextMultiple(now, q.cfg.Interval)
	return q.cfg.Flusher.Step(now)
}

// syncAllIfGrown syncs all queues if enough of the log has been dispatched since the last time.
func (q *QueueSyncer) syncAllIfGrown() error {
	if durable := q.cfg.Flusher.Durable(); durable != nil {
		q.syncedAt = max(q.syncedAt, durable.Offset)
	}
	dispatched := q.cfg.Dispatch.Offset()
	q.syncedAt = min(q.syncedAt, dispatched)
	grown := dispatched - q.syncedAt
	if grown < q.distance {
		return nil
	}

	// The distance is costly to compute, so it is updated only when the old one has been reached.
	q.distance = max(commitlog.MostFlushBytes, q.cfg.Queues.SyncDistance())
	q.cfg.Writer.Lag.distance.Store(q.distance)
	if grown < q.distance {
		return nil
	}
	q.syncedAt = dispatched
	return q.cfg.Flusher.SyncAll()
}

// publish tells the Writer how far the syncs have come.
func (q *QueueSyncer) publish() {
	synced := &q.cfg.Writer.Lag.synced
	if q.syncedAt > synced.Load() {
		synced.Store(q.syncedAt)
		q.cfg.WriterWaker.Wake()
	}
}
