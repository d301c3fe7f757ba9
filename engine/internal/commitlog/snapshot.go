package commitlog

import (
	"fmt"
	"runtime"
	"slices"
)

// A Snapshot holds the offsets and counters of a commit log at one moment. Counters start at zero
// at Open. Fields whose names end in Ns are in nanoseconds.
type Snapshot struct {
	MinOffset       int64 `json:"minOffset"`
	AppendedOffset  int64 `json:"appendedOffset"`
	CommittedOffset int64 `json:"committedOffset"`
	FlushedOffset   int64 `json:"flushedOffset"`
	Files           int   `json:"files"`
	// Prepared is false while the next file is being created in the background.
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

	RetiredFiles int64 `json:"retiredFiles"` // deleted by retention
	RetiredBytes int64 `json:"retiredBytes"`

	FailedReads int64 `json:"failedReads"` // reads that failed with an I/O error
	// Old records that are read with direct I/O come from whole blocks or from small reads.
	DirectBlockBytes int64 `json:"directBlockBytes"`
	DirectSmallBytes int64 `json:"directSmallBytes"`

	PopulatedBytes int64 `json:"populatedBytes"`
	OvertakenBytes int64 `json:"overtakenBytes"` // bytes written before their pages were populated
}

// countsTries is the number of attempts that Snapshot makes to take the append lock.
const countsTries = 200

// countsNow returns the append counters. If a slow append holds the lock, it returns the counters
// of the previous snapshot rather than wait.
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

// Snapshot returns the log's current offsets and counters. It never blocks: during a slow append,
// the append counters are those of the previous snapshot.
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
	if l.blocks != nil {
		s.DirectBlockBytes, s.DirectSmallBytes = l.blocks.ReadBytes()
	}
	if l.window != nil {
		s.PopulatedBytes, s.OvertakenBytes = l.window.Populated(), l.window.Overtaken()
	}
	return s
}

// CheckWatermarks returns an error unless the minimum, flushed, committed and appended offsets are
// in ascending order.
func (s Snapshot) CheckWatermarks() error {
	offsets := []int64{s.MinOffset, s.FlushedOffset, s.CommittedOffset, s.AppendedOffset}
	if !slices.IsSorted(offsets) {
		return fmt.Errorf("commit log offsets are out of order: expected minimum <= flushed <= committed <= appended, got %d", offsets)
	}
	return nil
}
