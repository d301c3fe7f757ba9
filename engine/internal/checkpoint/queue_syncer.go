package checkpoint

import (
	"time"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/service"
)

// A Flusher syncs the consume queues; see consumequeue.Flusher.
type Flusher interface {
	Step(now time.Time) (int, error)
	SyncAll() error
	Durable() *consumequeue.DurableEntries
}

// SyncerConfig lists what a QueueSyncer works with.
type SyncerConfig struct {
	Flusher         Flusher
	DurableBelow    int64         // as in the saved checkpoint; recovery does not sync what it rebuilds
	Dispatched      func() int64  // the log offset below which the queues are complete
	LogBytesPerSync func() int64  // how much new log justifies a sync of all queues
	Interval        time.Duration // between the periodic runs of the Flusher
}

// A QueueSyncer is the service that runs the flusher of the consume queues: periodically, and for
// all queues whenever the log has grown by bytesPerSync. Recovery repeats all work since the
// last such sync, which would otherwise grow with the write rate.
type QueueSyncer struct {
	cfg          SyncerConfig
	nextRun      time.Time // time of the next periodic run
	syncedOffset int64     // log offset of the last sync of all queues, even if it failed
	bytesPerSync int64     // bytes of log between two syncs of all queues
}

// NewQueueSyncer returns a QueueSyncer.
func NewQueueSyncer(cfg SyncerConfig) *QueueSyncer {
	return &QueueSyncer{
		cfg:          cfg,
		nextRun:      time.Now().Add(cfg.Interval),
		syncedOffset: cfg.DurableBelow,
	}
}

// Name implements service.Service.
func (q *QueueSyncer) Name() string { return "queue-flush" }

// Idle returns the time until the next periodic run. It implements service.Options.Idle. The log
// wakes the syncer as it grows.
func (q *QueueSyncer) Idle() time.Duration { return time.Until(q.nextRun) }

// Step syncs all queues if the log has grown enough, and runs the flusher if its interval has
// passed.
func (q *QueueSyncer) Step(now time.Time) (int, error) {
	if err := q.syncAllIfGrown(); err != nil {
		return 0, err
	}
	if now.Before(q.nextRun) {
		return 0, nil
	}
	q.nextRun = service.NextMultiple(now, q.cfg.Interval)
	return q.cfg.Flusher.Step(now)
}

// syncAllIfGrown syncs all queues if q.bytesPerSync bytes of the log have been dispatched since the
// last such sync.
func (q *QueueSyncer) syncAllIfGrown() error {
	// Find the log offset of the last sync, which may have been one of the flusher's periodic ones.
	if durable := q.cfg.Flusher.Durable(); durable != nil {
		q.syncedOffset = max(q.syncedOffset, durable.Offset)
	}
	dispatched := q.cfg.Dispatched()
	unsyncedBytes := dispatched - q.syncedOffset
	if unsyncedBytes < q.bytesPerSync {
		return nil
	}

	// bytesPerSync depends on the number of queues and is costly to compute, so the check above
	// used the value of an earlier call. Update it and check again.
	q.bytesPerSync = max(commitlog.MaxFlushBytes, q.cfg.LogBytesPerSync())
	if unsyncedBytes < q.bytesPerSync {
		return nil
	}
	q.syncedOffset = dispatched // even if the sync fails, so that it is not retried at every step
	return q.cfg.Flusher.SyncAll()
}
