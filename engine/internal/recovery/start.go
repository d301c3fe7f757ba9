package recovery

import (
	"fmt"
	"math"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/storedir"
)

// Rules by which FindStart decides.
const (
	Durable   = "durable"   // by the positions that the checkpoint knows to be durable
	First     = "first"     // from the first file
	RocketMQ  = "rocketmq"  // as RocketMQ 4.9
	RocketMQ5 = "rocketmq5" // as RocketMQ 5
)

// A Directory is what is known of a store before its log is verified.
type Directory struct {
	Clean bool             // the store was closed in order
	Heads []commitlog.Head // of all log files
	Saved storedir.Checkpoint

	Dispatch bool // the store keeps consume queues, which know their offsets
	// QueuesWhole: the queues have all units below Saved.Positions.QueuesDurable.
	QueuesWhole bool
	QueuesEnd   int64 // log offset of the end of the last record that any queue has
	Index       bool  // the store keeps an index
	IndexEnd    int64 // log offset of the last record that the index will keep, -1 if none
	IndexWhole  bool  // if Clean, the index has all keys of that record
	// DelaysWhole: the progress of delayed messages is not older than
	// Saved.Positions.DelaysSaved.
	DelaysWhole bool

	Rule      string
	IndexSafe bool // RocketMQ's messageIndexSafe: its rules regard the index
}

// A Start is where recovery starts.
type Start struct {
	File     int   // index of the first log file that is verified
	Dispatch int64 // log offset from which records are dispatched
	Queues   int64 // log offset from which records are put into queues
	// Partial: afterwards queues may lack units of records that the log has.
	Partial bool
	Reason  string // for the log
}

// NormalFiles is how many files at the end of the log are verified after a clean exit.
const NormalFiles = 3

// FindStart decides where recovery starts: by the rule, but not behind a file that is
// missing, whose loss is damage.
func FindStart(d Directory) Start {
	start := d.start()
	for i, h := range d.Heads[:start.File] {
		if h.Missing {
			start.File, start.Reason = i, "a file of the log is missing"
			break
		}
	}
	return start
}

// start decides by the rule.
//
// By the rule Durable a store that is opened later has every unit and every key
// that the log has: whatever was not known to be done and durable is done again. The
// checkpoint of a directory that this store has neither closed nor saved itself is no
// evidence (RocketMQ raises the time of the queues with each unit, synced or not), so
// such a log is read from its first file.
func (d *Directory) start() Start {
	if len(d.Heads) == 0 {
		return Start{Reason: "the log is empty"}
	}
	first, end := d.Heads[0].Base, d.Heads[len(d.Heads)-1].End
	start := Start{Dispatch: first, Queues: first}
	switch {
	case d.Rule == First:
		start.Reason = "option recoverFrom is first"
		return start
	case d.Rule != Durable:
		return d.startAsRocketMQ()
	case !d.Saved.Positions.Known:
		start.Reason = "the checkpoint has no durable offsets"
		return start
	case !d.Dispatch:
		start.Reason = "without dispatch only the log has the queue offsets"
		return start
	}
	p := d.Saved.Positions
	need, reason := p.LogDurable, "durable offset of the log"
	if d.Clean {
		need, reason = d.Heads[max(len(d.Heads)-NormalFiles, 0)].Base, fmt.Sprintf("closed in order: the last %d files are verified", NormalFiles)
	}
	require := func(offset int64, why string) {
		if offset < need {
			need, reason = offset, why
		}
	}
	start.Queues = Clamp(first, p.QueuesDurable, end)
	if !d.QueuesWhole {
		start.Queues = first
		require(first, "a consume queue has lost units")
	}
	require(start.Queues, "durable offset of the consume queues")
	start.Dispatch = start.Queues
	if d.Index {
		indexed := Clamp(first, d.indexed(), end)
		start.Dispatch = min(start.Dispatch, indexed)
		require(indexed, "end of the index")
	}
	delays := Clamp(first, p.DelaysSaved, end)
	if !d.DelaysWhole {
		delays = first
	}
	require(delays, "saved progress of delayed messages")
	for start.File < len(d.Heads)-1 && d.Heads[start.File].End <= need {
		start.File++
	}
	start.Reason = reason
	return start
}

// indexed is the log offset below which the index has all keys. It may lack some of
// the last record that it keeps, unless it was closed in order and has lost no file.
func (d *Directory) indexed() int64 {
	p := d.Saved.Positions
	if !p.Known || d.IndexEnd != p.IndexEnd {
		return d.IndexEnd // -1: from the first record on
	}
	if d.Clean && d.IndexWhole || d.IndexEnd < 0 {
		return p.Indexed
	}
	return d.IndexEnd
}

// Clamp returns offset, or the nearest offset in [first, end].
func Clamp(first, offset, end int64) int64 { return min(max(offset, first), end) }

// checkpointMarginMs is how far RocketMQ goes back behind the times of its checkpoint.
const checkpointMarginMs = 3000

// startAsRocketMQ decides as RocketMQ does. A file matches by its first record.
//
// After a clean exit version 4 verifies the last three files, or more if the queue that is
// furthest ends before them, and dispatches the records behind that end; version 5 starts
// with the last file that begins before it. After any other exit both start with the last
// file that was begun before queues and log were last synced (and the index, if
// messageIndexSafe), and dispatch all of it.
func (d *Directory) startAsRocketMQ() Start {
	last := len(d.Heads) - 1
	c := &d.Saved
	limitMs := max(min(c.CommitLogMs, c.ConsumeQueueMs)-checkpointMarginMs, 0)
	indexMs := int64(math.MaxInt64)
	if d.Index && d.IndexSafe {
		indexMs = min(limitMs, c.IndexMs)
		if d.Rule == RocketMQ5 {
			indexMs = c.IndexMs
		}
	}
	file := last
	matches := func(h commitlog.Head) bool { return h.StoreMs != 0 && h.StoreMs <= limitMs && h.StoreMs <= indexMs }
	reason := "the last file begun before the times of the checkpoint"
	switch {
	case d.Clean && d.Rule == RocketMQ:
		file, reason = max(last-NormalFiles+1, 0), "the third file from the end"
		matches = func(h commitlog.Head) bool { return h.Base <= d.QueuesEnd }
	case d.Clean:
		reason = "the last file begun before the end of the queues"
		matches = func(h commitlog.Head) bool { return h.StoreMs != 0 && h.StoreMs <= indexMs && h.Base <= d.QueuesEnd }
	}
	for file > 0 && !matches(d.Heads[file]) {
		file--
	}
	at := d.Heads[file].Base
	if d.Clean {
		at = Clamp(at, d.QueuesEnd, d.Heads[last].End)
	}
	return Start{File: file, Dispatch: at, Queues: at, Partial: true, Reason: reason}
}
