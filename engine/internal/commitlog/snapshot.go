package commitlog

import (
	"fmt"
	"runtime"
	"slices"
)

// A Snapshot is the state of a log at one moment, for reports. Counters count
// from Open; fields ending in Ns are nanoseconds.
type Snapshot struct {
	MinOffset       int64 `json:"minOffset"`
	AppendedOffset  int64 `json:"appendedOffset"`
	CommittedOffset int64 `json:"committedOffset"`
	FlushedOffset   int64 `json:"flushedOffset"`
	Files           int   `json:"files"`
	// Prepared reports that no file is being created: the next one is ready, or
	// is created only when it is needed.
	Prepared bool `json:"prepared"`

	AppendCounts

	CommitBytes    int64 `json:"commitBytes"`
	BufferWaits    int64 `json:"bufferWaits"` // appends that waited for a transient buffer
	Syncs          int64 `json:"syncs"`
	SyncBytes      int64 `json:"syncBytes"`
	SyncNs         int64 `json:"syncNs"`
	SyncMaxNs      int64 `json:"syncMaxNs"`
	SyncGroups     int64 `json:"syncGroups"`
	GroupedAppends int64 `json:"groupedAppends"`

	RetiredFiles int64 `json:"retiredFiles"` // taken out of the log
	RetiredBytes int64 `json:"retiredBytes"`

	FailedReads int64 `json:"failedReads"` // of records whose bytes the disk did not give

	PopulatedBytes int64 `json:"populatedBytes"`
	OvertakenBytes int64 `json:"overtakenBytes"` // written before the window had populated them
}

// countsTries is how often a snapshot tries for the append lock.
const countsTries = 200

// countsNow returns the append counts; those of the last snapshot if an append
// holds the lock for long, since a report must not wait for it.
func (l *Log) countsNow() AppendCounts {
	for range countsTries {
		if l.lock.tryLock() {
			c := l.counts
			l.lock.unlock()
			l.lastCounts.Store(&c)
			return c
		}
		runtime.Gosched()
	}
	if c := l.lastCounts.Load(); c != nil {
		return *c
	}
	return AppendCounts{}
}

// Snapshot returns the state now. It does not block: while one append takes
// long, the append counters are those of the snapshot before.
func (l *Log) Snapshot() Snapshot {
	s := Snapshot{
		AppendCounts: l.countsNow(),
		MinOffset:    l.Min(), FlushedOffset: l.Flushed(), CommittedOffset: l.Committed(), AppendedOffset: l.Appended(),
		Files: len(l.queue.Files()), Prepared: l.prealloc.Idle(),
		CommitBytes: l.syncs.commitBytes.Load(),
		Syncs:       l.syncs.syncs.Load(), SyncBytes: l.syncs.syncBytes.Load(), SyncNs: l.syncs.syncNs.Load(), SyncMaxNs: l.syncs.syncMax.Load(),
		SyncGroups: l.syncs.groups.Load(), GroupedAppends: l.syncs.grouped.Load(),
		RetiredFiles: l.retired.files.Load(), RetiredBytes: l.retired.bytes.Load(),
		FailedReads: l.failedReads.Load(),
	}
	if l.pool != nil {
		s.BufferWaits = l.pool.Waits()
	}
	if l.window != nil {
		s.PopulatedBytes, s.OvertakenBytes = l.window.Populated(), l.window.Overtaken()
	}
	return s
}

// CheckWatermarks returns an error if the watermarks are out of order.
func (s Snapshot) CheckWatermarks() error {
	offsets := []int64{s.MinOffset, s.FlushedOffset, s.CommittedOffset, s.AppendedOffset}
	if !slices.IsSorted(offsets) {
		return fmt.Errorf("watermarks out of order: min, flushed, committed and appended offset are %d", offsets)
	}
	return nil
}
