package consumequeue

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"commitlab/engine/internal/segment"
)

// DeleteBefore moves Min as CorrectMin does and then deletes the files that lie
// wholly below it, oldest first, but for the one just before it: the first file begins with
// a message that is gone, or else files before it were lost; see LostFirst. It returns the
// number of files deleted. A file that readers hold counts: it has lost its name
// and is off the queue, and its space is free with the last Release, or by force
// in a Reap.
func (q *Queue) DeleteBefore(minPhysical int64, now time.Time) (deleted int, err error) {
	first, err := q.CorrectMin(minPhysical)
	if err != nil {
		return 0, err
	}
	deleted, err = q.held.dropBelow(q.files, (first-1)*EntryBytes, now)
	if err == nil {
		err = q.trim()
	}
	if err != nil {
		return deleted, fmt.Errorf("delete files of consume queue %s: %w", q.dir, err)
	}
	if deleted > 0 {
		if err := q.trimExt(now); err != nil {
			return deleted, err
		}
	}
	return deleted, nil
}

// trim gives back the blocks that the last file has for units to come, if there is no live
// unit. Those of units that are gone stay: by them RocketMQ, and load, find Max.
func (q *Queue) trim() error {
	q.putMu.Lock()
	defer q.putMu.Unlock()
	last := q.files.Last()
	if q.closed || last == nil || q.min.Load() < q.max.Load() {
		return nil
	}
	return last.Trim()
}

// Reap looks after deleted files that readers held, and returns how many are
// still held. At least force after the deletion it takes the pages from under the
// readers, whose Entries are then revoked, and frees the space.
func (q *Queue) Reap(now time.Time, force time.Duration) (held int, err error) {
	held, err = q.held.reap(now, force)
	if x := q.ext.open.Load(); x != nil {
		n, failed := x.Reap(now, force)
		held, err = held+n, errors.Join(err, failed)
	}
	return held, err
}

// heldFiles are files that were deleted and may still be held by readers. The
// zero value is empty. Safe for concurrent use.
type heldFiles struct {
	mu    sync.Mutex
	files []*segment.File // guarded by mu
}

func (h *heldFiles) count() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return len(h.files)
}

// drop destroys f, the first file of list, takes it off and reports that; if it is
// off already there is nothing to do. If its name cannot be removed the file stays
// first, unavailable, and drop may be called again: a younger file must not go before
// it. Any other error leaves nothing to try again.
func (h *heldFiles) drop(list *segment.Queue, f *segment.File, now time.Time) (off bool, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if files := list.Files(); len(files) == 0 || files[0] != f {
		return true, nil
	}
	const never = math.MaxInt64 // do not take the pages from under readers here
	gone, err := f.Destroy(now, never)
	if err != nil && !gone {
		return false, err
	}
	list.RemoveFirst(f)
	if !gone {
		h.files = append(h.files, f)
	}
	return true, err
}

// dropBelow destroys the files of list that end at or below a byte position, the oldest
// first, and returns how many. The last file stays.
func (h *heldFiles) dropBelow(list *segment.Queue, end int64, now time.Time) (deleted int, err error) {
	files := list.Files()
	for _, f := range files[:max(len(files)-1, 0)] {
		if f.End() > end {
			break
		}
		off, err := h.drop(list, f, now)
		if off {
			deleted++
		}
		if err != nil {
			return deleted, err
		}
	}
	return deleted, nil
}

// dropAll destroys all files of list, the oldest first, up to one whose name cannot be removed.
func (h *heldFiles) dropAll(list *segment.Queue, now time.Time) error {
	var errs []error
	for _, f := range list.Files() {
		off, err := h.drop(list, f, now)
		errs = append(errs, err)
		if !off {
			break
		}
	}
	return errors.Join(errs...)
}

func (h *heldFiles) reap(now time.Time, force time.Duration) (held int, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	var errs []error
	h.files = slices.DeleteFunc(h.files, func(f *segment.File) bool {
		gone, err := f.Destroy(now, force)
		errs = append(errs, err)
		return gone
	})
	return len(h.files), errors.Join(errs...)
}

// removeEmpty unlinks a directory, unless it has entries.
func removeEmpty(dir string, disk segment.Disk) error {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("list %s: %w", dir, err)
	}
	if err != nil || len(entries) > 0 {
		return nil
	}
	if err := errors.Join(disk.Remove(dir), disk.SyncDir(filepath.Dir(dir))); err != nil {
		return fmt.Errorf("remove directory %s: %w", dir, err)
	}
	return nil
}
