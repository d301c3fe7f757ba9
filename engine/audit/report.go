package audit

import (
	"fmt"
	"maps"
	"math"
	"slices"
)

// maxListed is the maximum number of notes, and of faults in each Part, that a report lists.
// FaultCount includes the faults that are not listed.
const maxListed = 20

// A Part identifies the component of the store in which a fault was found.
type Part string

// The components of a store.
const (
	CommitLog    Part = "commitlog"
	ConsumeQueue Part = "consumequeue"
	Index        Part = "index"
	Root         Part = "root" // the checkpoint and other metadata files
)

// A Severity classifies a fault by its consequences.
type Severity string

// The severities, in ascending order.
const (
	// Recoverable means that the next engine.Open repairs the fault and no durable record is lost.
	Recoverable Severity = "recoverable"
	// Rebuildable means that no record is lost, but readers may miss messages until the consume
	// queues and the index are rebuilt from the commit log.
	Rebuildable Severity = "rebuildable"
	// Unchecked means that the store uses a RocketMQ feature whose files Verify cannot check.
	// engine.Open rejects such a store, but it may well be intact.
	Unchecked Severity = "unchecked"
	// Fatal means that a durable record is lost, or that corruption makes engine.Open fail.
	Fatal Severity = "fatal"
)

var severities = []Severity{Recoverable, Rebuildable, Unchecked, Fatal}

// queueOrIndexSeverity returns the severity of a fault in a consume queue or the index, depending
// on whether engine.Open repairs the fault.
func queueOrIndexSeverity(repairedByOpen bool) Severity {
	if repairedByOpen {
		return Recoverable
	}
	return Rebuildable
}

// A Fault describes one inconsistency in a store.
type Fault struct {
	Part     Part     `json:"part"`
	File     string   `json:"file"`     // path relative to the store directory
	Position int64    `json:"position"` // byte position in the file
	What     string   `json:"what"`
	Severity Severity `json:"severity,omitempty"` // empty in a FaultLine

	logOffset int64 // only for faults in the commit log
}

func (f Fault) String() string { return fmt.Sprintf("%s at byte %d: %s", f.File, f.Position, f.What) }

// A Report is the result of [Verify].
type Report struct {
	Dir        string       `json:"dir"`
	Severity   Severity     `json:"severity,omitempty"` // highest severity; empty without faults
	FaultCount int          `json:"faultCount"`
	Faults     []Fault      `json:"faults"` // at most 20 for each Part
	Notes      []string     `json:"notes"`  // unusual but valid conditions; at most 20
	CommitLog  LogReport    `json:"commitLog"`
	Queues     QueuesReport `json:"consumeQueues"`
	Index      IndexReport  `json:"index"`
	State      State        `json:"state"`

	faultsPerPart map[Part]int // number of faults, including unlisted ones
}

// newReport returns an empty report. Its slices are not nil, so that JSON shows [] instead of null.
func newReport(dir string) *Report {
	return &Report{
		Dir:           dir,
		Faults:        []Fault{},
		Notes:         []string{},
		faultsPerPart: make(map[Part]int),
	}
}

func (r *Report) clone() *Report {
	c := *r
	c.Faults = slices.Clone(r.Faults)
	c.Notes = slices.Clone(r.Notes)
	c.faultsPerPart = maps.Clone(r.faultsPerPart)
	return &c
}

// Clean reports whether the store has no faults, as expected after a clean shutdown.
func (r *Report) Clean() bool { return r.FaultCount == 0 }

// A LogReport summarizes a scan of the commit log.
type LogReport struct {
	LogStat
	Records int64 `json:"records"`
	Corrupt int64 `json:"corruptRecords"` // included in Records
}

// A QueuesReport summarizes the consume queues.
type QueuesReport struct {
	Queues      int   `json:"queues"`
	Files       int   `json:"files"`
	Entries     int64 `json:"entries"` // all non-empty entries
	Live        int64 `json:"live"`    // those whose record is in the log
	Expired     int64 `json:"expired"` // those whose record has expired
	Prefill     int64 `json:"prefill"`
	Untimed     int64 `json:"untimed"`     // live delayed messages without a delivery time
	PhysicalEnd int64 `json:"physicalEnd"` // log offset after the last live entry's record
}

// An IndexReport summarizes the key index. The index has one item for each key of each record.
type IndexReport struct {
	Files       int   `json:"files"`
	FileSlots   int   `json:"fileSlots"` // hash slots in the last file; 0 if the index is empty
	FileItems   int   `json:"fileItems"` // item capacity of a file, including the unused item 0
	Items       int64 `json:"items"`
	Live        int64 `json:"live"`    // those whose record is in the log
	Expired     int64 `json:"expired"` // those whose record has expired
	Tags        int64 `json:"tags"`    // items for the tags of records in the log
	Keys        int64 `json:"keys"`    // keys of all records in the log
	PhysicalEnd int64 `json:"physicalEnd"`
}

func (r *Report) addFault(s Severity, part Part, file string, position int64, format string, args ...any) {
	r.add(Fault{Part: part, File: file, Position: position, Severity: s}, format, args...)
}

// add counts a fault and updates the report's severity. It lists the fault with the given text,
// unless maxListed has been reached for that part of the store.
func (r *Report) add(f Fault, format string, args ...any) {
	r.FaultCount++
	if slices.Index(severities, f.Severity) > slices.Index(severities, r.Severity) {
		r.Severity = f.Severity
	}
	r.faultsPerPart[f.Part]++
	if r.faultsPerPart[f.Part] <= maxListed {
		f.What = fmt.Sprintf(format, args...)
		r.Faults = append(r.Faults, f)
	}
}

func (r *Report) addNote(format string, args ...any) {
	if len(r.Notes) < maxListed {
		r.Notes = append(r.Notes, fmt.Sprintf(format, args...))
	}
}

// noLimit is greater than every real log offset.
const noLimit = math.MaxInt64
