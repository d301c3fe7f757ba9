package commitlog

import (
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/timing"
)

// A Snapshot holds the offsets and counters of a commit log at one moment. It converts to
// engine.CommitLogSnapshot, which documents the fields.
type Snapshot struct {
	MinOffset, AppendedOffset, CommittedOffset, FlushedOffset int64
	Files                                                     int
	Prepared                                                  bool

	Appends, AppendBytes          int64
	Rolls                         int64
	Syncs                         int64
	SyncGroups, GroupedAppends    int64
	RetiredFiles                  int64
	FailedReads, DirectBlockBytes int64
}

// Snapshot returns the log's current offsets and counters. It does not wait for an append, and
// includes every append that has returned.
func (l *Log) Snapshot() Snapshot {
	c := &l.counts
	s := Snapshot{
		Appends:         c.appends.Load(),
		AppendBytes:     c.bytes.Load(),
		Rolls:           c.rolls.Load(),
		MinOffset:       l.MinOffset(),
		FlushedOffset:   l.Flushed(),
		CommittedOffset: l.Committed(),
		AppendedOffset:  l.Appended(),
		Files:           len(l.files.Files()),
		Prepared:        l.prealloc.Idle(),
		Syncs:           l.Syncs().Count,
		SyncGroups:      l.syncs.groups.Load(),
		GroupedAppends:  l.syncs.groupedAppends.Load(),
		RetiredFiles:    l.retired.deletedCount.Load(),
		FailedReads:     l.failedReads.Load(),
	}
	_, s.DirectBlockBytes = l.loader.DirectReads()
	return s
}

// Syncs returns the timing of the successful syncs that had data to write.
func (l *Log) Syncs() timing.Timing { return l.syncs.durations.Timing() }

// ReservedBytes returns the bytes of disk space that are allocated for future appends.
func (l *Log) ReservedBytes() (bytes int64) {
	for _, f := range [...]*segment.File{l.files.Last(), l.prealloc.peekReady()} {
		if f != nil {
			bytes += f.AllocatedAfter(l.appendPosition(f))
		}
	}
	return bytes
}
