package engine

import (
	"time"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/recovery"
)

// A Recovery reports what [Open] found in the directory and how it recovered the store. It is part
// of a [Snapshot]. Offsets are commit log offsets.
type Recovery struct {
	// Clean reports that the store had been shut down cleanly.
	Clean bool `json:"clean"`
	// Reason explains why verification started at StartOffset.
	Reason string `json:"reason"`
	// Duration is how long it took to load and verify the files, and to dispatch records again.
	Duration time.Duration `json:"durationNs"`

	// StartOffset is the log offset at which the verification started. EndOffset is the end of the
	// log.
	StartOffset int64 `json:"startOffset"`
	EndOffset   int64 `json:"endOffset"`
	// Files is the total number of log files. FilesScanned, BytesScanned and RecordsScanned give
	// the amount that was verified.
	Files          int   `json:"files"`
	FilesScanned   int   `json:"filesScanned"`
	BytesScanned   int64 `json:"bytesScanned"`
	RecordsScanned int64 `json:"recordsScanned"`

	// DispatchOffset is the offset from which records were dispatched again to complete the queues
	// and the index. RecordsDispatched is the number of those records.
	DispatchOffset    int64 `json:"dispatchOffset"`
	RecordsDispatched int64 `json:"recordsDispatched"`
	// Queues is the number of consume queues that were found.
	Queues int `json:"queues"`

	// Skipped lists all corrupt ranges of the log that the store skips. NewlySkipped is the number
	// of them that this recovery found.
	Skipped      []LogRange `json:"skipped,omitempty"`
	NewlySkipped int        `json:"newlySkipped"`
}

// A LogRange is the half-open range [From, To) of commit log offsets.
type LogRange struct {
	From int64 `json:"from"`
	To   int64 `json:"to"`
}

func newRecovery(opener *recovery.Opener, duration time.Duration) Recovery {
	r := opener.Report
	return Recovery{
		Clean:             r.Clean,
		Reason:            r.Reason,
		Duration:          duration,
		StartOffset:       r.StartOffset,
		EndOffset:         opener.End.Offset,
		Files:             r.Files,
		FilesScanned:      r.FilesScanned,
		BytesScanned:      r.BytesScanned,
		RecordsScanned:    r.RecordsScanned,
		DispatchOffset:    r.DispatchOffset,
		RecordsDispatched: r.RecordsDispatched,
		Queues:            r.Queues,
		Skipped:           logRanges(r.Skipped),
		NewlySkipped:      r.NewlySkipped,
	}
}

func logRanges(ranges commitlog.Ranges) (all []LogRange) {
	for _, r := range ranges {
		all = append(all, LogRange(r))
	}
	return all
}
