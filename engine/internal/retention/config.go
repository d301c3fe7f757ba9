package retention

import (
	"cmp"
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
	ReaderGrace    time.Duration // how long readers may hold a deleted file; 0 means no limit
	WaitForReaders bool          // wait for readers before a file is deleted

	// StoreTimesMs are store times of the log's records. The system time may be wrong after a
	// reboot, so for the first hour the age of files counts from the newest of them; see [Clock].
	// Times in the future are ignored.
	StoreTimesMs []int64
}

// grace returns the time after which a deleted file is taken from its readers.
func (c *Config) grace() time.Duration { return cmp.Or(c.ReaderGrace, segment.UnlimitedGrace) }

// readerWait returns how long a deletion waits for readers with WaitForReaders. Without a
// ReaderGrace, the file is then deleted although they keep its pages.
func (c *Config) readerWait() time.Duration { return cmp.Or(c.ReaderGrace, 2*time.Minute) }

// Log is what retention needs from the commit log.
type Log interface {
	MinOffset() int64
	Flushed() int64
	Appended() int64
	LastFileEnd() int64
	Flush() error
	FileStates(limit int) []commitlog.FileState
	CloseOldestToReaders(now time.Time, grace time.Duration) (held bool)
	DeleteOldest(base int64, now time.Time) (removed bool, err error)
	ContinueDeletions(now time.Time, grace time.Duration) error
	HeldFiles() (paths []string)
	FilesAwaitingReaper() int
}

// Index is what retention needs from the key index.
type Index interface {
	FullFileBytes() int64
	DeleteBefore(logStart int64, now time.Time, grace time.Duration) (int, error)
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
