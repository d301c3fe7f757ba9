package commitlog

import (
	"log/slog"

	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/service"
)

// A Checkpoint remembers for recovery up to which offset the log is durable. The note
// is written after each sync, before the appends that wait for the sync return, and
// must be quick. If it fails the flush does, though the log is durable: after a crash
// recovery could take damage of these bytes for a torn end.
type Checkpoint interface {
	NoteLogDurable(offset int64) error
}

// Options are what Open needs. All fields must be set but Checkpoint, Skipped and OnStep.
type Options struct {
	Settings // resolved
	// Files describes the files; FileBytes is CommitLogFileBytes.
	Files segment.Options
	// Checkpoint, if not nil, notes up to where the log is durable.
	Checkpoint Checkpoint
	// Skipped are the damaged ranges that an earlier recovery has skipped. Settle replaces them.
	Skipped Ranges
	Logger  *slog.Logger
	OnStep  func(service.StepReport) // see service.Options
}
