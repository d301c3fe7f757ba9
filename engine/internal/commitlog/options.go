package commitlog

import (
	"log/slog"
	"time"

	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/service"
	"commitlab/engine/message"
)

// A Checkpoint remembers for recovery up to which offset the log is durable. The note
// is written after each sync, before the appends that wait for the sync return, and
// must be quick. If it fails the flush does, though the log is durable: after a crash
// recovery could take damage of these bytes for a torn end.
type Checkpoint interface {
	NoteLogDurable(offset int64) error
}

// Options configure a Log. They have no defaults; only Checkpoint, Skipped and OnStep may be nil.
type Options struct {
	Files       segment.Options
	Preallocate bool // create the next file in the background
	AppendCRC   bool // records end with a checksum of the whole record
	SpinLock    bool // appends spin instead of blocking on a mutex
	ExactClock  bool // read the system clock for every append
	SyncFlush   bool // WaitDurable is served by group syncs

	// These fields are documented in engine.Options.
	PageCacheBusyTimeout  time.Duration
	SyncPath              segment.SyncPath
	FlushInterval         time.Duration
	FlushLeastPages       int
	FlushThoroughInterval time.Duration
	TransientBuffers      int
	TransientBufferBytes  int64
	WarmTransientBuffers  bool
	CommitInterval        time.Duration
	ColdRead              segment.ColdRead
	ColdAfterBytes        int64

	// Checkpoint, if not nil, notes up to where the log is durable.
	Checkpoint Checkpoint
	// Skipped are the damaged ranges that an earlier recovery has skipped. Settle replaces them.
	Skipped Ranges
	Logger  *slog.Logger
	OnStep  func(service.StepReport) // see service.Options
}

// checksum returns the checksum that recovery and readers verify for each record.
func (o *Options) checksum() message.Checksum {
	if o.AppendCRC {
		return message.ChecksumStrongest
	}
	return message.ChecksumBody
}
