package consumequeue

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/segment"
)

// DeleteBefore deletes the queue files whose entries all point below minPhysical, the start of the
// commit log. It advances the queue's first offset and returns the number of files deleted. It
// keeps the file with the last expired entry, so that recovery can tell expired files from lost
// ones.
//
// It also frees the unused blocks of a fully expired queue, and deletes unneeded extension files.
//
// A file that readers still hold is unlinked and counted. Its space is freed when the last reader
// releases it.
func (q *Queue) DeleteBefore(minPhysical int64) (deleted int, err error) {
	// Advance Min past the expired entries. That costs a buffered queue a system call, so skip it
	// if it has already been done for this start of the log.
	skipCorrection := q.buffered.Load() && q.minCorrectedFor.Load() == minPhysical
	if !skipCorrection {
		if _, err = q.CorrectMin(minPhysical); err != nil {
			return 0, err
		}
	}
	lastExpired := q.min.Load() - 1
	deleted, err = q.held.deleteBelow(q.files, lastExpired*EntryBytes)
	if err != nil {
		return deleted, fmt.Errorf("delete files of consume queue %s: %w", q.dir, err)
	}
	if err := q.trimIfExpired(); err != nil {
		return deleted, fmt.Errorf("delete files of consume queue %s: %w", q.dir, err)
	}
	if deleted > 0 {
		if err := q.trimExt(); err != nil {
			return deleted, err
		}
	}
	return deleted, nil
}

// MayShrink reports whether DeleteBefore could free any space, given that the log starts at
// minPhysical. That requires either a file before the last one, which could be deleted, or that all
// messages have expired, so that unused blocks could be freed. It does not read the queue.
func (q *Queue) MayShrink(minPhysical int64) bool {
	return len(q.files.Files()) > 1 || q.MaxPhysical() <= minPhysical
}

// trimIfExpired frees the unused disk blocks in the last file of a queue whose messages have all
// expired. It keeps the expired entries, because the queue's next offset is derived from them after
// a restart.
func (q *Queue) trimIfExpired() error {
	hasMessages := func() bool { return q.min.Load() < q.max.Load() }
	if hasMessages() { // checked before locking too, because the locks would delay Put
		return nil
	}
	q.lockFiles()
	defer q.unlockFiles()
	lastFile := q.files.Last()
	if q.closed || lastFile == nil || hasMessages() {
		return nil
	}
	return lastFile.FreeUnusedBlocks()
}

// Reap forgets the deleted files that have been freed, and returns the number still held. It also
// returns any errors from unmapping and closing them.
func (q *Queue) Reap() (held int, err error) {
	held, err = q.held.reap()
	if ext := q.ext.open.Load(); ext != nil {
		extHeld, extErr := ext.Reap()
		held += extHeld
		err = errors.Join(err, extErr)
	}
	return held, err
}

// heldFiles tracks deleted files that readers may still hold. The zero value is empty. It is safe
// for concurrent use.
type heldFiles struct {
	mu    sync.Mutex
	files []*segment.File // guarded by mu
}

func (h *heldFiles) count() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return len(h.files)
}

// deleteFirst deletes f, the first file of list, and reports whether f has left the list. If
// readers still hold f, it is added to h, until reap finds it freed.
//
// If f cannot be unlinked, it stays in the list but is unreadable, and the call may be retried.
// Other errors need no retry.
func (h *heldFiles) deleteFirst(list *segment.List, f *segment.File) (removed bool, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if files := list.Files(); len(files) == 0 || files[0] != f {
		return true, nil // another call has already removed f
	}
	freed, err := f.Destroy()
	if unlinkFailed := err != nil && !freed; unlinkFailed {
		return false, err
	}
	list.RemoveFirst(f)
	if !freed {
		h.files = append(h.files, f)
	}
	return true, err
}

// deleteBelow deletes the files of list that end at or before a byte position, oldest first, and
// returns their number. It never deletes the last file.
func (h *heldFiles) deleteBelow(list *segment.List, end int64) (deleted int, err error) {
	files := list.Files()
	for i, f := range files {
		isLast := i == len(files)-1
		if isLast || f.End() > end {
			break
		}
		removed, err := h.deleteFirst(list, f)
		if removed { // possible even with an error
			deleted++
		}
		if err != nil {
			return deleted, err
		}
	}
	return deleted, nil
}

// deleteAll deletes all files of list, oldest first. It stops at a file that cannot be unlinked.
func (h *heldFiles) deleteAll(list *segment.List) error {
	var errs []error
	for _, f := range list.Files() {
		removed, err := h.deleteFirst(list, f)
		errs = append(errs, err)
		if !removed {
			break
		}
	}
	return errors.Join(errs...)
}

// reap implements [Queue.Reap]. It continues after an error.
func (h *heldFiles) reap() (held int, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	var errs []error
	var stillHeld []*segment.File
	for _, f := range h.files {
		freed, err := f.Destroy()
		errs = append(errs, err)
		if !freed {
			stillHeld = append(stillHeld, f)
		}
	}
	h.files = stillHeld
	return len(h.files), errors.Join(errs...)
}

// removeDirIfEmpty durably removes a directory if it is empty.
func removeDirIfEmpty(dir string, disk segment.Disk) error {
	entries, err := fsutil.List(dir)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("list %s: %w", dir, err)
	}
	if len(entries) > 0 {
		return nil
	}
	if err := errors.Join(disk.Remove(dir), disk.SyncDir(filepath.Dir(dir))); err != nil {
		return fmt.Errorf("remove directory %s: %w", dir, err)
	}
	return nil
}
