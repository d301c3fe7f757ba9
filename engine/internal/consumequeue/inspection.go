package consumequeue

import (
	"fmt"
	"slices"
	"sort"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/segment"
)

// These limit the entries that one call of Inspection.Step and of Inspection.FillStep handles.
const (
	scanStepEntries = 8192
	fillStepEntries = 512
)

// An Inspection prepares a queue for rebuilding after a write has failed, or another process has
// truncated or removed its files. It restores the files to full length, so that lost entries read
// as zeros, and then finds those entries. The queue's end offset does not change.
//
// It works in short steps, because a queue may have billions of entries. Only the goroutine that
// writes to the queue may use it.
type Inspection struct {
	queue          *Queue
	restoredToByte int64  // byte position in the queue below which the files have their full length
	unscanned      []Hole // the ranges that have yet to be searched for lost entries, in order
	holes          []Hole // the lost entries found so far, in order; they precede unscanned
}

// Inspect returns an inspection of all unexpired entries. It does no I/O.
func (q *Queue) Inspect() *Inspection {
	return &Inspection{queue: q, unscanned: []Hole{{0, q.Max()}}}
}

// Restart makes the inspection check the length of every file again, and reread the entries that it
// has found lost. Intact entries are reread only if a file has been truncated or removed since.
func (in *Inspection) Restart() {
	in.restoredToByte = 0
	in.unscanned = slices.Concat(in.holes, in.unscanned)
	in.holes = nil
}

// Step restores the length of one file. Once all files are restored, it searches a few thousand
// entries for lost ones instead. It reports whether the inspection is done.
func (in *Inspection) Step() (done bool, err error) {
	files := in.queue.files.Files()
	firstUnrestored := sort.Search(len(files), func(i int) bool { return files[i].End() > in.restoredToByte })
	switch {
	case firstUnrestored < len(files):
		err = in.restoreFile(files[firstUnrestored])
	case len(in.unscanned) > 0:
		err = in.scan()
	default:
		// in.restoreFile creates a missing directory, but runs only for a queue that has files.
		err = fsutil.MkdirAll(in.queue.dir)
		done = true
	}
	if err != nil {
		return false, fmt.Errorf("repair consume queue %s: %w", in.queue.dir, err)
	}
	return done, nil
}

// restoreFile gives a truncated file its full length again, or creates it if it is missing. The
// lost entries then read as zeros.
func (in *Inspection) restoreFile(f *segment.File) error {
	q := in.queue
	q.lockFiles()
	defer q.unlockFiles()
	if q.closed {
		return ErrClosed
	}
	q.rewriteCount++ // tells a concurrent syncfs that it may have missed a change
	q.buffer.clearCachedEntries()
	if err := fsutil.MkdirAll(q.dir); err != nil {
		return err
	}
	if f.Full() {
		// A full file keeps only its mapping, which may belong to a file that has been removed.
		// Unmap it, so that the next use opens the path again.
		if err := f.Unmap(); err != nil {
			return err
		}
	}
	if f.CheckLength() != nil { // entries were lost, so search the whole queue again
		in.holes = nil
		in.unscanned = []Hole{{From: 0, To: q.Max()}}
	}
	if err := f.RestoreLength(); err != nil {
		return err
	}
	in.restoredToByte = f.End()
	return nil
}

// scan does one step of the search for lost entries. It takes a few thousand entries from the front
// of in.unscanned, and adds the ranges of invalid ones to in.holes.
func (in *Inspection) scan() error {
	piece := in.firstPiece(in.unscanned, scanStepEntries)
	holes, err := in.queue.Holes(piece)
	if err != nil {
		return err
	}
	in.holes = append(in.holes, holes...)
	in.unscanned = dropBefore(in.unscanned, piece.To)
	return nil
}

// firstPiece returns the queue offsets to handle in the next step: normally the first stepEntries
// unexpired entries of ranges[0]. The piece never crosses the end of a file. Here a Hole is just a
// range of queue offsets, whose entries may be valid.
func (in *Inspection) firstPiece(ranges []Hole, stepEntries int64) Hole {
	from := max(ranges[0].From, in.queue.Min())
	to := min(ranges[0].To, in.queue.fileEnd(from))
	// Split only if a whole step remains afterward. A short remainder would get no read-ahead.
	if to-from >= 2*stepEntries {
		to = from + stepEntries
	}
	return Hole{from, to}
}

// dropBefore removes the entries below a queue offset from the first of the ranges.
func dropBefore(ranges []Hole, offset int64) []Hole {
	if offset >= ranges[0].To {
		return ranges[1:]
	}
	ranges[0].From = offset
	return ranges
}

// HasHoles reports whether the inspection has found lost entries that FillStep has yet to handle.
func (in *Inspection) HasHoles() bool { return len(in.holes) > 0 }

// ReplayFrom returns the log offset from which the caller must dispatch records to the queue again,
// once the inspection is done. When Put returns a [ConflictError], the caller overwrites that entry
// with Replace.
func (in *Inspection) ReplayFrom() int64 {
	if !in.HasHoles() {
		return in.queue.MaxPhysical()
	}
	// If no message precedes the hole, the zero entry gives offset 0: the whole log is replayed.
	_, lastIntact, _ := in.queue.lastMessageBefore(in.holes[0].From)
	return lastIntact.End()
}

// FillStep handles the lost entries that dispatching the log again has not restored. Each call
// rereads the next few hundred entries of in.holes, calls fill for each range that is still
// invalid, and removes all the reread entries from in.holes. HasHoles must be true.
func (in *Inspection) FillStep(fill func(Hole) error) error {
	piece := in.firstPiece(in.holes, fillStepEntries)
	stillLost, err := in.queue.Holes(piece)
	if err != nil {
		return err
	}
	for _, hole := range stillLost {
		if err := fill(hole); err != nil {
			return err
		}
	}
	in.holes = dropBefore(in.holes, piece.To)
	return nil
}
