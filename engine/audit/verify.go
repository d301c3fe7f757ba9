package audit

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/index"
	"commitlab/engine/internal/recovery"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
)

// Options are what the files of a store do not have. The zero value suits a store
// of the usual configuration.
type Options struct {
	// IndexSlots and IndexItems are the layout of index files. With zeros it is
	// found from the header and the first and last item of each file.
	IndexSlots, IndexItems int
	// EvenLocked: go on when the store is open.
	EvenLocked bool
	// LogEnd, if not nil, is the log offset at which recovery is going to truncate the log. The
	// bytes from there on are ignored.
	LogEnd *int64
}

// Errors of the caller.
var (
	// ErrNoStore: the directory has no commit log.
	ErrNoStore = errors.New("not a store directory")
	// ErrOptions: no store can have such options.
	ErrOptions = errors.New("bad audit option")
)

// Unsupported returns the features of a store directory for which Open rejects it. The functions of
// this package skip their files.
func Unsupported(dir string) ([]*storedir.UnsupportedError, error) {
	return storedir.Layout(dir).Unsupported()
}

// CheckStore fails with ErrNoStore if a directory has neither a commit log nor a checkpoint. A
// store whose log is elsewhere has only the latter.
func CheckStore(dir string) error {
	log, logErr := os.Stat(storedir.Layout(dir).CommitLog())
	checkpoint, checkpointErr := os.Stat(storedir.Layout(dir).Checkpoint())
	if logErr == nil && log.IsDir() || checkpointErr == nil && !checkpoint.IsDir() {
		return nil
	}
	return fmt.Errorf("audit: %s: %w: no directory commitlog", dir, ErrNoStore)
}

// State is what the files in the root of a store hold.
type State struct {
	LockedBy    *int                  `json:"lockedBy"` // process id, 0 if unknown; nil: not locked
	Abort       bool                  `json:"abort"`    // the store is open, or was not closed in order
	Checkpoint  *storedir.Checkpoint  `json:"checkpoint"`
	DelayOffset storedir.DelayOffsets `json:"delayOffset,omitempty"`
	// Skipped are damaged ranges of the log that reading skips: nothing in them is
	// audited.
	Skipped []storedir.SkippedRange `json:"skipped,omitempty"`
	// DeletedTopics have records before a log offset that belong to no queue.
	DeletedTopics storedir.DeletedTopics `json:"deletedTopics,omitempty"`
	// Unsupported are the features for which Open rejects the directory. Their files are skipped.
	Unsupported []*storedir.UnsupportedError `json:"unsupported,omitempty"`
}

// Verify audits the store in a directory. It fails with ErrNoStore, ErrOptions, with a
// *fsutil.LockedError unless EvenLocked, with what kept it from reading a file, and
// with the error of ctx. What is wrong with the store is no error but in the report.
func Verify(ctx context.Context, dir string, o Options) (*Report, error) {
	layout := index.Layout{Slots: o.IndexSlots, Items: o.IndexItems}
	if layout != (index.Layout{}) {
		if err := layout.Check(); err != nil {
			return nil, fmt.Errorf("%w: %w", ErrOptions, err)
		}
	}
	r := newReport(dir)
	var err error
	if r.State, err = readState(r, dir, o.EvenLocked); err != nil {
		return nil, err
	}
	again := r.clone()
	found, all, err := r.audit(ctx, layout, o.LogEnd)
	if err != nil {
		return nil, err
	}
	if len(found) == 0 {
		return r, nil
	}
	// Only the whole log shows which records were deleted, so it is read a second time.
	again.State.DeletedTopics = all
	if _, _, err := again.audit(ctx, layout, o.LogEnd); err != nil {
		return nil, err
	}
	for _, d := range found {
		again.note("RocketMQ deleted the records of %s/%d before offset %d: %s", d.Topic, d.ID, d.Before, d.Reason)
	}
	return again, nil
}

// audit reads log, queues and index into a report that has its State. It returns the deletions
// that are not in the State, and all deletions.
func (r *Report) audit(ctx context.Context, layout index.Layout, logEnd *int64) (found []recovery.Deletion, all storedir.DeletedTopics, err error) {
	dir := r.Dir
	l, err := newLogWalk(r, dir)
	if err != nil {
		return nil, nil, err
	}
	if logEnd != nil {
		l.limit = *logEnd
	}
	l.history = r.State.history(dir)
	l.files.auditSizes(r, CommitLog, l.files.usualSize(), false)
	queues, err := loadQueues(r, dir)
	if err != nil {
		return nil, nil, err
	}
	items, err := loadIndex(r, dir, layout, l)
	if err != nil {
		return nil, nil, err
	}
	innerBatches := false
	l.visit = func(rec *message.Record) error {
		if rec.SysFlag&message.FlagInnerBatch != 0 && !innerBatches {
			innerBatches = true
			u := &storedir.UnsupportedError{Feature: storedir.InnerBatches, Path: l.files[l.files.at(rec.PhysicalOffset)].path}
			r.State.Unsupported = append(r.State.Unsupported, u)
			r.unsupported(u)
		}
		if err := queues.record(rec); err != nil {
			return err
		}
		return items.record(rec)
	}
	if err := l.run(ctx); err != nil {
		return nil, nil, err
	}
	if err := errors.Join(queues.unclaimed(l), items.unclaimed()); err != nil {
		return nil, nil, err
	}
	r.auditState(queues)
	found, all = r.findDeletions(l.findEnd(queues), queues)
	return found, all, nil
}

// readState reads what lies in the root.
func readState(r *Report, dir string, evenLocked bool) (s State, err error) {
	layout := storedir.Layout(dir)
	if err := CheckStore(dir); err != nil {
		return s, err
	}
	err = fsutil.CheckLock(layout.Lock())
	var locked *fsutil.LockedError
	switch {
	case errors.As(err, &locked) && evenLocked:
		s.LockedBy = &locked.HolderPID
		r.note("%v: what changes meanwhile looks like damage", err)
	case err != nil:
		return s, fmt.Errorf("audit: %w", err)
	}
	if s.Abort, err = layout.AbortMarker().Present(); err != nil {
		return s, fmt.Errorf("audit: %w", err)
	}
	if s.Abort && locked == nil {
		r.note("the abort marker is there: the store was not closed in order; opening it cuts a torn end off and builds what is missing behind")
	}
	if s.Unsupported, err = layout.Unsupported(); err != nil {
		return s, fmt.Errorf("audit: %w", err)
	}
	for _, u := range s.Unsupported {
		r.unsupported(u)
	}
	c, err := layout.ReadCheckpoint()
	switch {
	case err == nil:
		if s.Checkpoint = &c; c.Replicated {
			r.note("the log is replicated: queues and index may lack the records behind the confirm offset, %d", c.ConfirmOffset)
		}
	case errors.Is(err, fs.ErrNotExist):
		r.note("there is no checkpoint")
	default:
		r.fault(Fatal, Root, "checkpoint", 0, "%v", err)
	}
	if s.DelayOffset, err = layout.LoadDelayOffsets(); err != nil {
		r.fault(Fatal, Root, "config/delayOffset.json", 0, "%v", err)
	}
	if s.Skipped, err = layout.LoadSkipped(); err != nil {
		r.fault(Fatal, Root, "config/skippedRanges.json", 0, "%v", err)
	}
	for _, gap := range s.Skipped {
		r.note("the log is damaged from offset %d to %d, and the store skips that range", gap.From, gap.To)
	}
	if s.DeletedTopics, err = layout.LoadDeletedTopics(); err != nil {
		r.fault(Fatal, Root, "config/deletedTopics.json", 0, "%v", err)
	}
	return s, nil
}

// unsupported adds the fault that Open rejects the directory for a feature.
func (r *Report) unsupported(u *storedir.UnsupportedError) {
	name, _ := filepath.Rel(r.Dir, u.Path) // Path begins with Dir
	r.fault(Fatal, Root, name, 0, "skipped, and the store cannot be opened; not supported: %s", u.Feature)
}

// undispatched adds the fault that a queue or the index lacks a record, unless the record waits
// to be confirmed, or its entry may be in files that were skipped.
func (r *Report) undispatched(rec *message.Record, s Severity, part Part, file string, position int64, format string, args ...any) {
	for _, u := range r.State.Unsupported {
		if part == ConsumeQueue && (u.Feature == storedir.BatchQueues || u.Feature == storedir.RocksDBQueues) {
			return
		}
	}
	if c := r.State.Checkpoint; c == nil || !c.Replicated || rec.PhysicalOffset+int64(rec.Size) <= c.ConfirmOffset {
		r.fault(s, part, file, position, format, args...)
	}
}

// positions returns the durable positions of the checkpoint; zero if it has none.
func (s *State) positions() storedir.Positions {
	if s.Checkpoint == nil {
		return storedir.Positions{}
	}
	return s.Checkpoint.Positions
}

// skipped returns the skipped range around a log offset.
func (r *Report) skipped(offset int64) (gap storedir.SkippedRange, ok bool) {
	for _, gap := range r.State.Skipped {
		if offset >= gap.From && offset < gap.To {
			return gap, true
		}
	}
	return gap, false
}

// auditState checks what lies in the root of the store: the times of the checkpoint, and
// that the progress of delayed messages lies within their queues.
func (r *Report) auditState(queues *queueTable) {
	if c := r.State.Checkpoint; c != nil && min(c.CommitLogMs, c.ConsumeQueueMs, c.IndexMs) < 0 {
		r.fault(Rebuildable, Root, "checkpoint", 0, "times %d, %d, %d: negative", c.CommitLogMs, c.ConsumeQueueMs, c.IndexMs)
	}
	for _, level := range slices.Sorted(maps.Keys(r.State.DelayOffset)) {
		end := int64(0)
		if q := queues.byName[message.ScheduleTopic][int32(level-1)]; q != nil {
			end = q.end
		}
		if offset := r.State.DelayOffset[level]; offset < 0 || offset > end {
			r.fault(Recoverable, Root, "config/delayOffset.json", 0, "level %d was delivered up to %d, but its queue ends at %d", level, offset, end)
		}
	}
}
