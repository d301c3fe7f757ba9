package checkpoint

import "sync/atomic"

// MaxLagDistances bounds the log after the checkpoint, in distances between two syncs of all
// queues. Two are normal, because a sync may last until the next one is due.
const MaxLagDistances = 3

// A Lag tracks how much of the log a recovery would have to repeat, so that puts can wait
// for a slow sync of the queues or of the checkpoint. A sync that fails advances the offsets too,
// because waiting would not help. It is safe for concurrent use.
type Lag struct {
	bytesPerSync       atomic.Int64 // bytes of log between two syncs of all queues; written by the QueueSyncer
	syncedOffset       atomic.Int64 // log offset of the last such sync that has ended; likewise
	checkpointedOffset atomic.Int64 // value of syncedOffset before the last checkpoint; written by the Writer
}

// Start initializes the Lag with the end of the log after recovery.
func (l *Lag) Start(end int64) {
	l.syncedOffset.Store(end)
	l.checkpointedOffset.Store(end)
}

// MaxLogEnd returns the log offset from which puts must wait for a new checkpoint. maxBacklog is
// the number of bytes by which dispatch may lag behind the log.
//
// The checkpoint advances with each sync of all queues, and may lag by MaxLagDistances (3) such
// syncs. For example, with a sync every 200 MiB of log, the limit is 600 MiB past the checkpoint.
func (l *Lag) MaxLogEnd(maxBacklog int64) int64 {
	checkpointed := l.checkpointedOffset.Load()
	// The checkpoint also lags by the dispatch backlog, so allow at least that much.
	bytesPerSync := max(l.bytesPerSync.Load(), maxBacklog)
	return checkpointed + MaxLagDistances*bytesPerSync
}
