package engine

import (
	"errors"
	"time"
)

const (
	// volumeInterval is how often the volumeFlusher checks how far the log has grown.
	volumeInterval = 10 * time.Millisecond
	// flushAfterBytes is how far the log may grow between two flushes. For the consume queues the
	// distance may be larger; see consumequeue.Table.SyncDistance.
	flushAfterBytes = 32 << 20
)

// A volumeFlusher is the service that flushes the commit log and the consume queues whenever the
// log has grown by a certain number of bytes. Recovery repeats all work since the last checkpoint.
// With flushes by time alone, that work would grow with the write rate.
type volumeFlusher struct {
	store      *Store
	queuesAt   int64 // log offset of the last sync of all queues, even if it failed
	queuesStep int64 // distance from queuesAt at which to flush them
}

func newVolumeFlusher(s *Store) *volumeFlusher {
	return &volumeFlusher{store: s, queuesAt: s.log.Committed(), queuesStep: flushAfterBytes}
}

// Name implements service.Service.
func (v *volumeFlusher) Name() string { return "volume-flush" }

// Step flushes what is due. Each flush also updates the checkpoint.
func (v *volumeFlusher) Step(time.Time) (_ int, err error) {
	s := v.store
	if d := s.queueFlush.Durable(); d != nil {
		v.queuesAt = max(v.queuesAt, d.Offset)
	}
	dispatched := s.dispatch.Offset()
	v.queuesAt = min(v.queuesAt, dispatched)
	if unflushed := dispatched - v.queuesAt; unflushed >= v.queuesStep {
		v.queuesStep = max(flushAfterBytes, s.queues.SyncDistance())
		if unflushed >= v.queuesStep {
			v.queuesAt, err = dispatched, s.queueFlush.SyncAll()
		}
	}
	if s.log.Committed()-s.log.Flushed() >= min(flushAfterBytes, mostUnflushedFiles()*s.opt.CommitLogFileBytes) && s.log.Failure() == nil {
		err = errors.Join(err, s.log.Flush())
	}
	return 0, err
}
