package retention

import (
	"log/slog"
	"time"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/storedir"
)

// Config holds the parts of a store that retention uses, and its settings.
type Config struct {
	Dir       storedir.Layout
	Log       Log
	Queues    *consumequeue.Table
	Index     Index // nil if the index is disabled
	Dispatch  Dispatcher
	Delivery  Delivery
	Disk      *DiskWatch
	Admission *Admission
	Reaper    *segment.Reaper
	Logger    *slog.Logger
	Closing   <-chan struct{}            // closed when the store begins to close, which ends all deletion
	OnDestroy func(segment.DestroyPhase) // may be nil
	// BeforeDelete, if not nil, gets the end offset of a log file before each attempt to delete it.
	// MakeRoom does not call it.
	BeforeDelete func(end int64)

	Policy         Policy
	PassInterval   time.Duration
	Pause          time.Duration // time between two files of a pass
	WaitForReaders bool          // wait for readers before a file is deleted

	// StoreTimesMs are store times of the log's records. The system time may be wrong after a
	// reboot, so for the first hour the age of files counts from the newest of them; see [Clock].
	// Times in the future are ignored.
	StoreTimesMs []int64
}

// Log is what retention needs from the commit log.
type Log interface {
	MinOffset() int64
	Flushed() int64
	Appended() int64
	LastFileEnd() int64
	Flush() error
	FileStates(limit int) []commitlog.FileState
	CloseOldestToReaders() (held bool)
	DeleteOldest(base int64) (removed bool, err error)
	ContinueDeletions() error
	HeldFiles() int
	FilesAwaitingReaper() int
}

// Index is what retention needs from the key index.
type Index interface {
	FullFileBytes() int64
	DeleteBefore(logStart int64) (int, error)
}

// Dispatcher is what retention needs from the dispatcher.
type Dispatcher interface {
	CompleteBelow() int64
	BlockedBefore(offset int64) bool
	DeleteTopic(topic string) error
	PruneDeletions() error
}

// Delivery is what retention needs to know about delayed messages; see schedule.Service.
type Delivery interface {
	OldestUndelivered(logStart int64) (logOffset int64, ok bool)
	CountWaiting(from, to int64) (messages, earliestDueMs int64)
	DeliveredBelow() int64
}
