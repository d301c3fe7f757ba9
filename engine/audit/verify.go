package audit

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/handover"
	"commitlab/engine/internal/index"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
)

// Options configures [Verify]. The zero value suits most stores.
type Options struct {
	// IndexSlots and IndexItems are the number of hash slots and items in each index file. If both
	// are zero, Verify infers them from the header and the first and last item of each file.
	IndexSlots, IndexItems int
	// EvenLocked allows Verify to run while another process has the store open.
	EvenLocked bool
}

// Errors that indicate an invalid argument.
var (
	// ErrNoStore means that the directory has neither a commit log nor a checkpoint.
	ErrNoStore = errors.New("not a store directory")
	// ErrOptions means that the index layout in Options is invalid.
	ErrOptions = errors.New("invalid audit option")
)

// pin returns a path that refers to the same store directory until unpin is called, even if the
// directory is renamed or replaced; see [fsutil.Pin].
func pin(path string) (dir string, unpin func()) {
	layout, unpin := storedir.Pin(path)
	return string(layout), unpin
}

// Unsupported returns the RocketMQ features in use at path that make engine.Open reject the
// directory. The other functions in this package skip the files of those features.
func Unsupported(path string) ([]*handover.UnsupportedError, error) {
	dir, unpin := pin(path)
	defer unpin()
	return handover.Unsupported(storedir.Layout(dir))
}

// CheckStore returns an error wrapping [ErrNoStore] if path has neither a commit log nor a
// checkpoint. A checkpoint alone is enough, because RocketMQ can be configured to keep its log in
// another directory.
func CheckStore(path string) error {
	dir, unpin := pin(path)
	defer unpin()
	return checkStore(dir)
}

// checkStore returns an error wrapping ErrNoStore unless it finds a commit log or a checkpoint in
// dir, a path returned by pin. A missing permission is reported as such.
func checkStore(dir string) error {
	if err := storedir.Layout(dir).CheckFinished(); err != nil {
		return fmt.Errorf("audit: %s: %w", dir, err)
	}
	log, logErr := fsutil.Stat(storedir.Layout(dir).CommitLogDir())
	checkpoint, checkpointErr := fsutil.Stat(storedir.Layout(dir).CheckpointPath())
	hasLog := logErr == nil && log.IsDir()
	hasCheckpoint := checkpointErr == nil && !checkpoint.IsDir()
	if hasLog || hasCheckpoint {
		return nil
	}
	if errors.Is(logErr, fs.ErrPermission) {
		return fmt.Errorf("audit: %w", logErr)
	}
	return fmt.Errorf("audit: %s: %w: it has no commitlog subdirectory", dir, ErrNoStore)
}

// State holds the contents of a store's lock, checkpoint and other metadata files.
type State struct {
	LockedBy    *int                  `json:"lockedBy"` // pid, 0 if unknown; nil if unlocked
	Abort       bool                  `json:"abort"`    // open, or not shut down cleanly
	Checkpoint  *storedir.Checkpoint  `json:"checkpoint"`
	DelayOffset storedir.DelayOffsets `json:"delayOffset,omitempty"`
	// Skipped lists the corrupt ranges of the commit log that the store skips when reading. Verify
	// does not check them.
	Skipped []commitlog.Range `json:"skipped,omitempty"`
	// DeletedTopics gives, for each deleted topic, the log offset below which its records belong to
	// no queue.
	DeletedTopics storedir.DeletedTopics `json:"deletedTopics,omitempty"`
	// Unsupported lists the RocketMQ features that make engine.Open reject the directory. Verify
	// skips their files.
	Unsupported []*handover.UnsupportedError `json:"unsupported,omitempty"`
}

// Verify checks the store at path and returns a report. Corruption is described in the report and
// is not an error.
//
// Verify fails with [ErrNoStore], [ErrOptions], a read error, or the error of ctx. If the store is
// open and EvenLocked is false, it fails with a *fsutil.LockedError.
func Verify(ctx context.Context, path string, o Options) (*Report, error) {
	dir, unpin := pin(path)
	defer unpin()
	layout := index.Layout{Slots: o.IndexSlots, Items: o.IndexItems}
	if layout != (index.Layout{}) { // a zero layout is inferred from the files
		if err := layout.Check(); err != nil {
			return nil, fmt.Errorf("%w: %w", ErrOptions, err)
		}
	}
	report := newReport(dir)
	var err error
	if report.State, err = readState(report, dir, o); err != nil {
		return nil, err
	}
	if report.State.uses(handover.DLedger) {
		return report, nil // without the log, every queue entry and index item would seem wrong
	}
	// The first pass may discover that RocketMQ has deleted topics. It has then reported false
	// faults for their records, so a second pass must start again from this copy of the report.
	secondPass := report.clone()
	newDeletions, deletedTopics, err := report.audit(ctx, layout)
	if err != nil {
		return nil, err
	}
	if len(newDeletions) == 0 {
		report.Dir = path // show the caller's path instead of the pinned one
		return report, nil
	}
	secondPass.State.DeletedTopics = deletedTopics
	if _, _, err := secondPass.audit(ctx, layout); err != nil {
		return nil, err
	}
	for _, d := range newDeletions {
		secondPass.addNote(
			"the records of queue %s/%d before log offset %d belong to a topic that RocketMQ has deleted",
			d.Topic, d.ID, d.Before)
	}
	secondPass.Dir = path
	return secondPass, nil
}

// audit checks the log, the queues and the index, and adds the results to r. The caller must have
// set r.State.
//
// audit also finds the queues that RocketMQ has deleted. newDeletions lists the deletions that are
// missing from r.State, and deletedTopics includes both those and the known ones.
func (r *Report) audit(
	ctx context.Context, indexLayout index.Layout,
) (newDeletions []handover.Deletion, deletedTopics storedir.DeletedTopics, err error) {
	dir := r.Dir
	log, err := newLogWalk(r, dir)
	if err != nil {
		return nil, nil, err
	}
	log.history = r.State.shutdownHistory()
	logFileBytes := max(log.files.mostCommonSize(), storedir.MinLogFileBytes)
	log.files.auditSizes(r, CommitLog, logFileBytes)
	queues, err := loadQueues(r, dir)
	if err != nil {
		return nil, nil, err
	}
	indexItems, err := loadIndex(r, dir, indexLayout, log)
	if err != nil {
		return nil, nil, err
	}
	// Match each record with its queue entry and index items. Then check the entries and items that
	// no record has matched.
	log.visit = func(rec *message.Record) error {
		log.checkQueueOffset(rec)
		r.checkSupported(rec, log.files)
		if err := queues.checkRecord(rec); err != nil {
			return err
		}
		return indexItems.checkRecord(rec)
	}
	if err := log.scan(ctx); err != nil {
		return nil, nil, err
	}
	if err := errors.Join(queues.checkRemaining(log), indexItems.checkRemaining()); err != nil {
		return nil, nil, err
	}
	r.auditState(queues)
	end := log.findEnd(queues)
	r.auditConfig(end, queues)
	newDeletions, deletedTopics = r.findDeletions(end, queues)
	return newDeletions, deletedTopics, r.auditSkipped(ctx)
}

// checkSupported reports the first record that uses each unsupported RocketMQ feature.
func (r *Report) checkSupported(rec *message.Record, logFiles chain) {
	feature, found := handover.UnsupportedIn(rec)
	if !found || r.State.uses(feature) {
		return
	}
	file := logFiles[logFiles.indexOf(rec.PhysicalOffset)]
	u := &handover.UnsupportedError{Feature: feature, Path: file.Path}
	r.State.Unsupported = append(r.State.Unsupported, u)
	r.addUnsupported(u)
}

// readState reads the store's lock, checkpoint and other metadata files, and adds their faults and
// notes to r. It fails if the store is locked, unless o.EvenLocked is set.
func readState(r *Report, dir string, o Options) (state State, err error) {
	layout := storedir.Layout(dir)
	if err := checkStore(dir); err != nil {
		return state, err
	}
	err = fsutil.CheckLock(layout.LockPath())
	var locked *fsutil.LockedError
	switch {
	case errors.As(err, &locked) && o.EvenLocked:
		state.LockedBy = &locked.HolderPID
		r.addNote("%v; concurrent writes may be reported as corruption", err)
	case err != nil:
		return state, fmt.Errorf("audit: %w", err)
	}
	if state.Abort, err = layout.AbortMarker().Present(); err != nil {
		return state, fmt.Errorf("audit: %w", err)
	}
	if state.Abort && locked == nil { // an open store always has the marker
		r.addNote("the abort marker exists, so the store was not shut down cleanly; opening it truncates any partly written records and adds missing queue entries and index items")
	}
	if state.Unsupported, err = handover.Unsupported(layout); err != nil {
		return state, fmt.Errorf("audit: %w", err)
	}
	for _, u := range state.Unsupported {
		r.addUnsupported(u)
	}
	state.readCheckpoint(r, layout)
	state.readConfig(r, layout)
	return state, nil
}

// readCheckpoint reads the checkpoint file into s. An unreadable file is a fault. A missing file or
// a replicated log gets a note.
func (s *State) readCheckpoint(r *Report, layout storedir.Layout) {
	c, err := layout.ReadCheckpoint()
	switch {
	case err == nil:
		s.Checkpoint = &c
		if c.Replicated {
			r.addNote("the log is replicated, so records after the confirm offset, %d, may be missing from the consume queues and the index",
				c.ConfirmOffset)
		}
	case errors.Is(err, fs.ErrNotExist):
		r.addNote("the store has no checkpoint file")
	default:
		r.addFault(Fatal, Root, "checkpoint", 0, "%v", err)
	}
}

// readConfig reads the files in the config directory. Each unreadable file is a fault.
func (s *State) readConfig(r *Report, layout storedir.Layout) {
	var err error
	if s.DelayOffset, err = layout.LoadDelayOffsets(); err != nil {
		r.addFault(Fatal, Root, "config/delayOffset.json", 0, "%v", err)
	}
	if s.Skipped, err = layout.LoadSkipped(); err != nil {
		r.addFault(Fatal, Root, "config/skippedRanges.json", 0, "%v", err)
	}
	for _, gap := range s.Skipped {
		r.addNote("the log is corrupt from offset %d to %d, and the store skips that range", gap.From, gap.To)
	}
	if s.DeletedTopics, err = layout.LoadDeletedTopics(); err != nil {
		r.addFault(Fatal, Root, "config/deletedTopics.json", 0, "%v", err)
	}
	// The audit does not use the other files. It only checks that they can be read.
	if _, err := layout.LoadQueueEnds(); err != nil {
		r.addFault(Fatal, Root, "config/queueEnds.json", 0, "%v", err)
	}
	errs := layout.CheckConfig()
	for _, name := range slices.Sorted(maps.Keys(errs)) {
		r.addFault(Fatal, Root, "config/"+name, 0, "%v", errs[name])
	}
}

// addUnsupported reports a RocketMQ feature that makes engine.Open reject the directory.
func (r *Report) addUnsupported(u *handover.UnsupportedError) {
	name, _ := filepath.Rel(r.Dir, u.Path) // cannot fail, because Path begins with Dir
	severity := Unchecked
	switch u.Feature {
	case handover.PendingTimers: // timer messages are checked like any other record
		r.addNote("only RocketMQ 5 can open this store, because it has %s; see %s", u.Feature, name)
		return
	case handover.LogElsewhere: // cannot be distinguished from lost files
		severity = Fatal
	}
	r.addFault(severity, Root, name, 0,
		"this path belongs to an unsupported RocketMQ feature, so it was not checked and this engine cannot open the store: %s",
		u.Feature)
}

// uses reports whether the store uses an unsupported feature.
func (s *State) uses(feature handover.Feature) bool {
	return slices.ContainsFunc(s.Unsupported, func(u *handover.UnsupportedError) bool { return u.Feature == feature })
}

// isConfirmed reports whether replication allows a record to be added to the queues and the index.
// A replicated store dispatches only up to the confirm offset in its checkpoint. In any other
// store, every record is confirmed.
func (s *State) isConfirmed(rec *message.Record) bool {
	c := s.Checkpoint
	if c == nil || !c.Replicated {
		return true
	}
	return rec.PhysicalOffset+int64(rec.Size) <= c.ConfirmOffset
}

// needsEntry reports whether a record must have an entry in the consume queue files.
func (s *State) needsEntry(rec *message.Record) bool {
	unsupportedQueues := s.uses(handover.BatchQueues) || s.uses(handover.RocksDBQueues)
	return !unsupportedQueues && s.isConfirmed(rec)
}

// durablePositions returns the durable offsets saved in the checkpoint, or zeros if there are none.
func (s *State) durablePositions() storedir.Positions {
	if s.Checkpoint == nil {
		return storedir.Positions{}
	}
	return s.Checkpoint.Positions
}

// skippedRangeAt returns the skipped range that contains a log offset, if any.
func (r *Report) skippedRangeAt(offset int64) (gap commitlog.Range, ok bool) {
	for _, gap := range r.State.Skipped {
		if offset >= gap.From && offset < gap.To {
			return gap, true
		}
	}
	return gap, false
}

// auditState checks the metadata in r.State. The checkpoint's timestamps must not be negative.
// Delayed messages wait in one queue per delay level, and the offset up to which a level has been
// delivered must lie within that queue.
func (r *Report) auditState(queues *queueTable) {
	if c := r.State.Checkpoint; c != nil && min(c.CommitLogMs, c.ConsumeQueueMs, c.IndexMs) < 0 {
		r.addFault(Rebuildable, Root, "checkpoint", 0,
			"the checkpoint has a negative timestamp: commit log %d, consume queues %d, index %d",
			c.CommitLogMs, c.ConsumeQueueMs, c.IndexMs)
	}
	for _, level := range slices.Sorted(maps.Keys(r.State.DelayOffset)) {
		queueID := int32(level - 1) // levels start at 1
		queueEnd := int64(0)        // a missing queue counts as empty
		if q := queues.byName[message.ScheduleTopic][queueID]; q != nil {
			queueEnd = q.nextOffset
		}
		if deliveredTo := r.State.DelayOffset[level]; deliveredTo < 0 || deliveredTo > queueEnd {
			r.addFault(Recoverable, Root, "config/delayOffset.json", 0,
				"delay level %d is recorded as delivered up to queue offset %d, but its queue ends at %d",
				level, deliveredTo, queueEnd)
		}
	}
}
