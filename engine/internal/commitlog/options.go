package commitlog

import (
	"log/slog"
	"time"

	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/service"
)

// A Checkpoint records the offset up to which the commit log is durable. Recovery needs that offset
// to tell corruption from a torn write, so a flush fails if the offset cannot be recorded.
// NoteLogDurable must be fast, because it is called after each sync while appends are still
// waiting.
type Checkpoint interface {
	NoteLogDurable(offset int64) error
}

// Options configure a Log. They have no defaults; only Checkpoint, GrowthWakers and Skipped may be
// nil.
type Options struct {
	Files     segment.Options
	SyncFlush bool // WaitDurable is served by group syncs
	// PopulateWindowBytes is how far ahead of a fast writer pages are prefaulted; 0 means not at all.
	PopulateWindowBytes int64
	// CreateFolios makes that window create the pages too, in place of the kernel's read-ahead.
	// Files.WriteAdvice must turn read-ahead off.
	CreateFolios bool
	// ManagePageCache makes readers load uncached records with system calls, and read long backlogs
	// with direct I/O. Without it, they take page faults.
	ManagePageCache bool

	// The following settings are documented under the same names in engine.Options.
	WarmUp                bool
	MemoryLock            bool
	AppendStallTimeout    time.Duration
	SyncPath              segment.SyncPath
	FlushInterval         time.Duration
	FlushLeastPages       int
	FlushThoroughInterval time.Duration
	TransientBuffers      int
	TransientBufferBytes  int64
	ColdAfterBytes        int64
	ColdCacheBytes        int64 // size of the blockcache.Cache

	// MaxUnflushedFiles returns the number of files that may be unflushed. It must be fast.
	MaxUnflushedFiles func() int64
	// DispatchWaker is woken when Flushed advances. Without SyncFlush, it is woken when Committed
	// does.
	DispatchWaker *service.Waker
	// GrowthWakers lists the services that are woken once in each stride, soon after its start.
	GrowthWakers []*service.Waker
	// Checkpoint, if not nil, is updated with the durable offset after each sync.
	Checkpoint Checkpoint
	// Skipped lists the corrupt ranges that an earlier recovery skipped. ApplyRecovery replaces it.
	Skipped Ranges
	Logger  *slog.Logger
}

// hugePages reports whether the file that is being written asks for huge pages.
func (o *Options) hugePages() bool { return o.Files.WriteAdvice == segment.AdviseHugePage }
