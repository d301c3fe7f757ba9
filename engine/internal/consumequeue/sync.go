package consumequeue

import (
	"errors"
	"fmt"
	"io/fs"
	"syscall"

	"commitlab/engine/internal/segment"
)

// pageBytes is the page size in which Sync counts leastPages, regardless of the system's page size.
const pageBytes = 4096

// Sync syncs each file that is full or has at least leastPages dirty pages of 4096 bytes, and
// returns the number of bytes made durable. If leastPages is 0, it makes all earlier entries
// durable and erases any stale entries after them.
//
// After a sync fails, every later call returns errSyncFailed, so that no checkpoint records the
// queue as durable and the next startup rebuilds the entries. A missing directory or a file
// truncated by another process is not permanent, and Sync may be retried.
func (q *Queue) Sync(leastPages int) (synced int64, err error) {
	q.syncMu.Lock()
	defer q.syncMu.Unlock()
	if q.syncErr != nil {
		return 0, q.syncErr
	}
	if leastPages <= 0 {
		if err := q.finishErase(); err != nil {
			return 0, err
		}
	}
	for _, f := range unsyncedFiles(q.files) {
		if !due(f.Flushed(), f.ReadPosition(), f.Size(), int64(leastPages)) {
			continue
		}
		if x := q.ext.open.Load(); x != nil {
			if err := x.Sync(); err != nil {
				if !isMissingDir(err) {
					q.syncErr = err
				}
				return synced, err
			}
		}
		n, err := f.Sync(q.opt.SyncPath)
		synced += n
		if errors.Is(err, segment.ErrClosed) {
			continue // the file was deleted concurrently
		}
		if errors.Is(err, segment.ErrTruncated) || isMissingDir(err) {
			// The kernel dropped no dirty pages; see Repair.
			return synced, fmt.Errorf("consume queue: %w", err)
		}
		if err != nil {
			q.syncErr = fmt.Errorf("%w: %w", errSyncFailed, err)
			return synced, q.syncErr
		}
	}
	return synced, nil
}

// isMissingDir reports whether a sync failed only because the directory is missing. Such a failure
// loses no data.
func isMissingDir(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
}

// finishErase runs the erase that loading deferred, unless a Put has already done so. Because erase
// syncs the file, any failure of it is treated as a failed sync. The caller must hold syncMu.
func (q *Queue) finishErase() error {
	q.putMu.Lock()
	defer q.putMu.Unlock()
	if q.closed {
		return nil
	}
	err := q.erase()
	if q.eraseErr != nil {
		q.syncErr = fmt.Errorf("%w: %w", errSyncFailed, q.eraseErr)
		return q.syncErr
	}
	return err
}

// unsyncedFiles returns the files that follow the last completely synced file of list.
func unsyncedFiles(list *segment.Queue) []*segment.File {
	files := list.Files()
	i := len(files)
	for i > 0 && files[i-1].Flushed() < files[i-1].Size() {
		i--
	}
	return files[i:]
}

// due reports whether to sync a file that is written up to end and durable up to flushed.
func due(flushed, end, size, leastPages int64) bool {
	return end > flushed && (end == size || leastPages <= 0 || end/pageBytes-flushed/pageBytes >= leastPages)
}
