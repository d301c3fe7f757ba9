package engine

import (
	"time"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/index"
)

// A Snapshot is the state of a store at one moment, for reports.
type Snapshot struct {
	CommitLog commitlog.Snapshot `json:"commitLog"`
	// DispatchedOffset is the log offset below which messages are found by queue
	// and key, Dispatched the number of records dispatched since Open.
	DispatchedOffset int64 `json:"dispatchedOffset"`
	Dispatched       int64 `json:"dispatched"`
	Lag              Lag   `json:"lag"`
	// Quarantined has what cannot take messages now, with the reason: "index", or a queue as
	// topic/id, at most 10. It is tried again every second.
	Quarantined map[string]string `json:"quarantined,omitempty"`
	Index       *index.Snapshot   `json:"index,omitempty"`
	Retention   RetentionSnapshot `json:"retention"`
	// Recovery is what Open did; it does not change any more.
	Recovery Recovery `json:"recovery"`
	// SystemCalls has the outcome of the optional system calls: "ok", or the first
	// failure with its errno. A call that is not listed was not tried.
	SystemCalls map[string]string `json:"systemCalls"`
	// SystemCallFailures counts failures, for the calls that failed.
	SystemCallFailures map[string]int64 `json:"systemCallFailures,omitempty"`
}

// Dispatched is the log offset below which messages are found by queue and key;
// 0 with dispatch off. It costs one load.
func (s *Store) Dispatched() int64 {
	if s.dispatch == nil {
		return 0
	}
	return s.dispatch.Offset()
}

// Snapshot returns the state now.
func (s *Store) Snapshot() Snapshot {
	snap := Snapshot{Recovery: s.recovery, SystemCalls: s.optional.Outcomes(), SystemCallFailures: s.optional.Failures()}
	if s.dispatch != nil { // before the log: it follows
		snap.DispatchedOffset, snap.Dispatched = s.dispatch.Offset(), s.dispatch.Records()
		snap.Lag = Lag(s.dispatch.Lag(time.Now()))
		snap.Quarantined = s.dispatch.Quarantined(10)
	}
	if s.index != nil {
		i := s.index.Snapshot()
		snap.Index = &i
	}
	snap.Retention = s.retentionSnapshot()
	snap.CommitLog = s.log.Snapshot()
	return snap
}

// A Lag is how far the queues are behind the log.
type Lag struct {
	Bytes    int64 `json:"bytes"`
	Messages int64 `json:"messages"` // an upper bound
	Ms       int64 `json:"ms"`       // since the first message that waits was stored
}

// A RetentionSnapshot is the state of what deletes files. Files of the commit log
// that were deleted are counted in its own snapshot.
type RetentionSnapshot struct {
	ForcedFiles   int64 `json:"forcedFiles"`   // deleted though not expired, because the disk was full
	LostDelayed   int64 `json:"lostDelayed"`   // delayed messages deleted before they were delivered
	KeptFiles     int64 `json:"keptFiles"`     // that stay beyond their retention because delayed messages wait
	RecycledFiles int64 `json:"recycledFiles"` // deleted files that became the log's next
	FreedBytes    int64 `json:"freedBytes"`    // of the disk, given back by files of all kinds
	HeldFiles     int64 `json:"heldFiles"`     // deleted, but held by readers, at the last pass
	ReaperBacklog int   `json:"reaperBacklog"` // deleted files that wait to be taken down
	WaitingFiles  int   `json:"waitingFiles"`  // deleted files that wait to be recycled
	DiskPercent   int   `json:"diskPercent"`   // in use on the fullest disk, at the last look; 0 unknown
	// PutRejection is why puts are refused, empty while they are accepted.
	PutRejection string `json:"putRejection,omitempty"`
}

func (s *Store) retentionSnapshot() RetentionSnapshot {
	r := RetentionSnapshot{
		ForcedFiles: s.cleaner.forced.Load(), LostDelayed: s.cleaner.lost.Load(), KeptFiles: s.cleaner.kept.Load(), HeldFiles: s.cleaner.held.Load(), DiskPercent: int(s.disk.percent.Load()),
		FreedBytes: s.reaper.FreedBytes(), ReaperBacklog: s.reaper.Backlog(),
	}
	if s.recycler != nil {
		r.RecycledFiles, r.WaitingFiles = s.recycler.Used(), s.recycler.Waiting()
	}
	if err := s.writer.check(); err != nil {
		r.PutRejection = err.Error()
	}
	return r
}
