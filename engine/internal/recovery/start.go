package recovery

import (
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/storedir"
)

// The rules by which [FindStart] can choose where recovery starts.
const (
	Durable = "durable" // start at the durable offsets saved in the checkpoint
	First   = "first"   // start at the first log file
)

// A Directory holds the facts about a store that are known before its commit log is scanned.
type Directory struct {
	Clean bool             // the store was shut down cleanly
	Heads []commitlog.Head // one for each log file
	Saved storedir.Checkpoint

	Dispatch bool // the store maintains consume queues
	// QueuesComplete reports that the queues have all entries below Saved.Positions.QueuesDurable.
	QueuesComplete bool
	Index          bool  // the store has a key index, and it could be loaded
	IndexEnd       int64 // log offset of the last record that the index keeps; -1 if none
	IndexComplete  bool  // the index has all keys of that record
	// DelaysComplete reports that the saved delivery progress of delayed messages is at least as
	// recent as Saved.Positions.DelaysSaved.
	DelaysComplete bool

	Rule string // FromDurable or FromFirstFile
}

// A Start says where recovery begins to verify and dispatch the commit log.
type Start struct {
	File     int    // index of the first log file to verify
	Offset   int64  // log offset before which nothing needs to be verified
	Dispatch int64  // log offset from which records are dispatched again
	Queues   int64  // log offset from which records are added to the queues again
	Reason   string // why recovery starts here, as text for the operator
}

// After a clean shutdown, the last normalBytes of the log are verified, but at most NormalFiles
// files. That finds a log that has lost its end. Reads verify the other records.
const (
	NormalFiles = 3
	normalBytes = 16 << 20
)

// FindStart decides where in the commit log recovery starts, according to d.Rule. If an earlier log
// file is missing, recovery starts there instead, so that the loss is reported as corruption.
func FindStart(d Directory) Start {
	start := d.start()
	for i, h := range d.Heads[:start.File] {
		if h.Missing {
			start.File = i
			start.Offset = 0 // verify this file and all later ones in full
			start.Reason = "a commit log file is missing"
			break
		}
	}
	return start
}

// start chooses where in the commit log recovery begins, according to d.Rule.
//
// The default rule redoes all work that is not known to be durable, so the queues and the index end
// up complete. If RocketMQ wrote the checkpoint, this means starting at the first log file.
// RocketMQ's checkpoint cannot be trusted, because it also covers queue entries that were never
// synced.
func (d *Directory) start() Start {
	if len(d.Heads) == 0 {
		return Start{Reason: "the log is empty"}
	}
	var reason string
	switch {
	case d.Rule == First:
		reason = "the recoverFrom option is set to \"first\""
	case !d.Saved.Positions.Known:
		reason = "the checkpoint does not record up to which offset the log is durable"
	case !d.Dispatch:
		reason = "dispatch is disabled, so the queue offsets must be read from the whole log"
	default:
		return d.startAtCheckpoint()
	}
	first := d.Heads[0].Base
	return Start{Dispatch: first, Queues: first, Reason: reason}
}

// startAtCheckpoint returns where recovery starts according to the checkpoint. The log, the queues,
// the index and the delivery progress are each complete up to some log offset. Verification starts
// at the lowest of these offsets.
func (d *Directory) startAtCheckpoint() Start {
	logStart, logEnd := d.Heads[0].Base, d.Heads[len(d.Heads)-1].End
	saved := d.Saved.Positions
	start := Start{Offset: saved.LogDurable, Reason: "the log is known to be durable up to here"}
	if d.Clean {
		oldestAllowedFile := d.Heads[max(len(d.Heads)-NormalFiles, 0)]
		start.Offset = max(oldestAllowedFile.Base, saved.LogDurable-normalBytes)
		start.Reason = "after a clean shutdown, the end of the log is verified"
	}

	if d.QueuesComplete {
		start.Queues = Clamp(logStart, saved.QueuesDurable, logEnd)
		start.lowerTo(start.Queues, "the consume queues are known to be durable up to here")
	} else {
		start.Queues = logStart
		start.lowerTo(logStart, "a consume queue has lost entries")
	}

	start.Dispatch = start.Queues
	if d.Index {
		indexed := Clamp(logStart, d.indexedBefore(), logEnd)
		start.Dispatch = min(start.Dispatch, indexed)
		start.lowerTo(indexed, "the index ends here")
	}

	deliveriesFrom := logStart
	if d.DelaysComplete {
		deliveriesFrom = Clamp(logStart, saved.DelaysSaved, logEnd)
	}
	start.lowerTo(deliveriesFrom, "the delivery progress of delayed messages was saved up to here")
	start.File = d.fileIndexAt(start.Offset)
	return start
}

// fileIndexAt returns the index of the first log file that ends past offset, or else of the last.
func (d *Directory) fileIndexAt(offset int64) int {
	i := 0
	for i < len(d.Heads)-1 && d.Heads[i].End <= offset {
		i++
	}
	return i
}

// lowerTo makes the verification start at offset, unless it already starts there or earlier.
func (s *Start) lowerTo(offset int64, reason string) {
	if offset < s.Offset {
		s.Offset = offset
		s.Reason = reason
	}
}

// indexedBefore returns the log offset below which the index has all keys, or -1 if the whole log
// must be indexed.
//
// The safe answer is d.IndexEnd, the offset of the last record in the index. The checkpoint may
// give a higher offset, because it also counts the later records that have no keys. That offset is
// valid only if the index still ends at the same record as when the checkpoint was saved.
func (d *Directory) indexedBefore() int64 {
	saved := d.Saved.Positions
	if !saved.Known || d.IndexEnd != saved.IndexEnd {
		return d.IndexEnd
	}
	indexIsEmpty := d.IndexEnd < 0
	if d.IndexComplete || indexIsEmpty {
		return saved.Indexed
	}
	return d.IndexEnd
}

// Clamp returns offset, or the nearest offset in [first, end].
func Clamp(first, offset, end int64) int64 { return min(max(offset, first), end) }
