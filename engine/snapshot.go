package engine

import (
	"fmt"
	"slices"
	"time"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/putwait"
	"commitlab/engine/internal/recovery"
)

// A Snapshot holds a store's counters and state at one moment, for monitoring and reports. It can
// be encoded as JSON.
type Snapshot struct {
	CommitLog CommitLogSnapshot `json:"commitLog"`
	// DispatchedOffset is the value of [Store.Dispatched]. Dispatched is the number of records that
	// were dispatched since Open began.
	DispatchedOffset int64             `json:"dispatchedOffset"`
	Dispatched       int64             `json:"dispatched"`
	Lag              Lag               `json:"lag"`
	Index            *IndexSnapshot    `json:"index,omitempty"` // nil if the index is disabled
	Retention        RetentionSnapshot `json:"retention"`
	// Failures lists the parts of the store whose sync to disk has failed, as "commitlog",
	// "consumequeue" and "index", each with the reason. Only reopening the store ends this state.
	// It also lists "dispatch" while dispatch waits for a shortage to end, or has stopped. It lists
	// "delayed" while a delayed message that is due cannot be written, and from the moment that one
	// is found to be corrupt or undeliverable. It lists "positions" while the positions of
	// consumers cannot be saved.
	Failures map[string]string `json:"failures,omitempty"`
	// PutWaits says how often and how long puts have waited, by cause.
	PutWaits PutWaits `json:"putWaits"`
	// LogSyncs times the successful syncs of the commit log.
	LogSyncs Timing `json:"logSyncs"`
	// DirectReads times the reads of old messages with direct I/O, including read-ahead. Reads that
	// are submitted together count as one.
	DirectReads Timing `json:"directReads"`
	// Recovery reports what Open did. It never changes.
	Recovery Recovery `json:"recovery"`
	// SystemCalls gives the outcome of each optional system call, such as madvise or mlock: "ok",
	// or the first failure with its errno. A call that is not listed has not been tried.
	SystemCalls map[string]string `json:"systemCalls"`
	// SystemCallFailures counts the failures of each optional system call that has failed.
	SystemCallFailures map[string]int64 `json:"systemCallFailures,omitempty"`
}

// Dispatched returns the commit log offset below which all messages can be read by queue and by
// key. It takes no lock and is cheap enough to poll.
func (s *Store) Dispatched() int64 {
	return s.dispatch.NextOffset()
}

// Snapshot returns the current counters and state of the store. The caller owns the result.
func (s *Store) Snapshot() Snapshot {
	snap := Snapshot{
		Recovery:           s.recovery,
		SystemCalls:        s.optionalCalls.Outcomes(),
		SystemCallFailures: s.optionalCalls.Failures(),
	}
	// Read dispatch first, so that its offset is never past the log's.
	snap.DispatchedOffset = s.dispatch.NextOffset()
	snap.Dispatched = s.dispatch.Records()
	snap.Lag = Lag(s.dispatch.Lag(time.Now()))
	if s.index != nil {
		snap.Index = new(IndexSnapshot(s.index.Snapshot()))
	}
	snap.Retention = s.retentionSnapshot()
	snap.CommitLog = CommitLogSnapshot(s.log.Snapshot())
	snap.Recovery.Skipped = slices.Clone(snap.Recovery.Skipped) // the caller may change it
	snap.Failures = s.failures(snap.Index)
	snap.PutWaits = putWaits(s.writer.Waits)
	snap.LogSyncs = Timing(s.log.Syncs())
	directReads, _ := s.log.Loader().DirectReads()
	snap.DirectReads = Timing(directReads)
	return snap
}

// failures returns the reason for each part of the store that has failed, or nil if none has. index
// is nil if the index is disabled.
func (s *Store) failures(index *IndexSnapshot) map[string]string {
	failures := make(map[string]string)
	if err := s.log.SyncFailure(); err != nil {
		failures["commitlog"] = err.Error()
	}
	if err := s.dispatch.Err(); err != nil {
		failures["dispatch"] = err.Error()
	}
	if err := s.queues.Failure(); err != nil {
		failures["consumequeue"] = err.Error()
	}
	if _, err := s.delivery.Faults(); err != nil {
		failures["delayed"] = err.Error()
	}
	if err := s.positions.Err(); err != nil {
		failures["positions"] = err.Error()
	}
	if index != nil && index.SyncFailed != "" {
		failures["index"] = index.SyncFailed
	}
	if len(failures) == 0 {
		return nil
	}
	return failures
}

// A CommitLogSnapshot holds the offsets and counters of the commit log. Counters start at zero in
// Open.
type CommitLogSnapshot struct {
	MinOffset       int64 `json:"minOffset"`       // start of the oldest file
	AppendedOffset  int64 `json:"appendedOffset"`  // end of the last record
	CommittedOffset int64 `json:"committedOffset"` // end of the readable records
	FlushedOffset   int64 `json:"flushedOffset"`   // end of the durable records
	Files           int   `json:"files"`           // files in the log
	Prepared        bool  `json:"prepared"`        // false while the next file is being created

	Appends     int64 `json:"appends"`     // records appended
	AppendBytes int64 `json:"appendBytes"` // their total size
	Rolls       int64 `json:"rolls"`       // moves to the next file

	Syncs          int64 `json:"syncs"`          // syncs to disk
	SyncGroups     int64 `json:"syncGroups"`     // syncs that puts waited for, with FlushSync
	GroupedAppends int64 `json:"groupedAppends"` // puts that waited for those syncs

	RetiredFiles int64 `json:"retiredFiles"` // files deleted by retention

	FailedReads      int64 `json:"failedReads"`      // reads that failed with an I/O error
	DirectBlockBytes int64 `json:"directBlockBytes"` // read with direct I/O into the block cache
}

// CheckWatermarks returns an error unless the minimum, flushed, committed and appended offsets are
// in ascending order. An error means a bug in the store.
func (s CommitLogSnapshot) CheckWatermarks() error {
	offsets := []int64{s.MinOffset, s.FlushedOffset, s.CommittedOffset, s.AppendedOffset}
	if !slices.IsSorted(offsets) {
		return fmt.Errorf("commit log offsets are out of order: expected minimum <= flushed <= committed <= appended, got %d", offsets)
	}
	return nil
}

// An IndexSnapshot holds the state and counters of the key index. Offsets are commit log offsets,
// and times are Unix times in milliseconds.
type IndexSnapshot struct {
	Files         int    `json:"files"`                // index files
	Items         int64  `json:"items"`                // keys in all files
	UnsyncedFiles int    `json:"unsyncedFiles"`        // full files that are not yet durable
	HeldFiles     int    `json:"heldFiles"`            // deleted files that a query is still reading
	BeginPhysical int64  `json:"beginPhysical"`        // offset of the first record, or -1
	EndPhysical   int64  `json:"endPhysical"`          // offset of the last record, or -1
	EndMs         int64  `json:"endMs"`                // store time of the last record
	DurableMs     int64  `json:"durableMs"`            // store time up to which keys are durable
	Rolls         int64  `json:"rolls"`                // files created since Open
	CorruptFiles  int64  `json:"corruptFiles"`         // files known to be corrupt
	SyncFailed    string `json:"syncFailed,omitempty"` // why a sync has failed, if one has
}

// A Lag describes the messages that are in the commit log but not yet in their consume queues.
type Lag struct {
	Bytes    int64 `json:"bytes"`
	Messages int64 `json:"messages"` // an upper bound on their number
	Ms       int64 `json:"ms"`       // age of the oldest one, in milliseconds
}

// A RetentionSnapshot holds the state of file deletion and disk usage. The total number of deleted
// commit log files is in Snapshot.CommitLog.
type RetentionSnapshot struct {
	ForcedFiles   int64 `json:"forcedFiles"`   // unexpired files deleted on a full disk
	LostDelayed   int64 `json:"lostDelayed"`   // delayed messages that were deleted, corrupt or undeliverable
	KeptFiles     int64 `json:"keptFiles"`     // files kept only for delayed messages
	FreedBytes    int64 `json:"freedBytes"`    // disk space freed by all deletions
	HeldFiles     int64 `json:"heldFiles"`     // deleted files that were still being read in the last pass
	ReaperBacklog int   `json:"reaperBacklog"` // deleted files waiting to be unmapped
	DiskPercent   int   `json:"diskPercent"`   // last usage of the fullest disk; 0 if unknown
	// PutRejection is the reason why puts are rejected (a full disk), or empty.
	PutRejection string `json:"putRejection,omitempty"`
	// Stalled is the reason why the oldest commit log file is kept although it is due for deletion:
	// the next offset of a consume queue cannot be saved. It is empty otherwise.
	Stalled string `json:"stalled,omitempty"`
}

func (s *Store) retentionSnapshot() RetentionSnapshot {
	stats := s.cleaner.Stats()
	undeliverable, _ := s.delivery.Faults() // Snapshot.Failures has the error
	r := RetentionSnapshot{
		ForcedFiles:   stats.ForcedFiles,
		LostDelayed:   stats.LostDelayed + undeliverable,
		KeptFiles:     stats.KeptFiles,
		HeldFiles:     stats.HeldFiles,
		Stalled:       stats.StallReason,
		DiskPercent:   s.diskWatch.UsedPercent(),
		FreedBytes:    s.reaper.FreedBytes(),
		ReaperBacklog: s.reaper.Backlog(),
	}
	if err := s.admission.Rejection(); err != nil {
		r.PutRejection = err.Error()
	}
	return r
}

// A Timing sums up one kind of event since [Open]. An event counts when it ends. Concurrent events
// each count in full, so Total can grow faster than the clock. In JSON, durations are nanoseconds.
type Timing struct {
	Count   int64         `json:"count"`
	Total   time.Duration `json:"totalNs"`
	Longest time.Duration `json:"longestNs"`
}

// PutWaits says why puts have waited, including those that then failed. A batch counts as one put,
// and so does the append of a delayed message that is due. One put can wait several times, but its
// waits do not overlap. Time in the kernel, such as a page fault of the append, is not included.
type PutWaits struct {
	// FlushBacklog and DispatchBacklog are waits because too much of the log was unflushed or
	// undispatched. Retention is the wait for the deletion of old files. If the cause changes among
	// these three during a wait, the whole wait counts for the last one.
	FlushBacklog    Timing `json:"flushBacklog"`
	DispatchBacklog Timing `json:"dispatchBacklog"`
	Retention       Timing `json:"retention"`

	// Lock is the wait for other appends. A put first spins briefly, which is not counted.
	Lock Timing `json:"lock"`

	// A put holds the lock during these three waits, so other puts meanwhile wait for Lock.
	NextFile   Timing `json:"nextFile"`   // for the creation of the next commit log file
	DiskBlocks Timing `json:"diskBlocks"` // for space in the current file to be allocated or zeroed
	Buffer     Timing `json:"buffer"`     // for a free transient buffer, with SyncPwrite

	// Flush is the wait after the append until the message is on disk, with FlushSync.
	Flush Timing `json:"flush"`
}

func putWaits(c *putwait.Counters) PutWaits {
	return PutWaits{
		FlushBacklog:    Timing(c[putwait.FlushBacklog].Timing()),
		DispatchBacklog: Timing(c[putwait.DispatchBacklog].Timing()),
		Retention:       Timing(c[putwait.Retention].Timing()),
		Lock:            Timing(c[putwait.Lock].Timing()),
		NextFile:        Timing(c[putwait.NextFile].Timing()),
		DiskBlocks:      Timing(c[putwait.DiskBlocks].Timing()),
		Buffer:          Timing(c[putwait.Buffer].Timing()),
		Flush:           Timing(c[putwait.Flush].Timing()),
	}
}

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
	// RecordsErased is the number of valid records that were erased because they followed an invalid
	// one at EndOffset. It does not count those of a write that a crash has interrupted.
	RecordsErased int64 `json:"recordsErased"`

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

func newRecovery(r recovery.Result, logEnd int64, duration time.Duration) Recovery {
	return Recovery{
		Clean:             r.Clean,
		Reason:            r.Reason,
		Duration:          duration,
		StartOffset:       r.StartOffset,
		EndOffset:         logEnd,
		Files:             r.Files,
		FilesScanned:      r.FilesScanned,
		BytesScanned:      r.BytesScanned,
		RecordsScanned:    r.RecordsScanned,
		RecordsErased:     r.RecordsErased,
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
