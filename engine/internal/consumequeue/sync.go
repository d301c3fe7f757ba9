package consumequeue

import (
	"errors"
	"fmt"
	"io/fs"
	"syscall"

	"commitlab/engine/internal/segment"
)

// pageBytes is the page of leastPages, whatever the platform's.
const pageBytes = 4096

// Sync makes units durable and returns how many bytes that were: those of each
// file that is full or has at least leastPages dirty pages of 4096 bytes; with 0
// all units put before the call, and zeros behind them. After a failed sync it fails
// for good, with [ErrSyncFailed], so that no checkpoint can come to trust the queue; the next
// start builds the units again. It may be called again if only the directory was not there, or
// another process had cut a file.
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
				if !isAway(err) {
					q.syncErr = err
				}
				return synced, err
			}
		}
		n, err := f.Sync(q.opt.SyncPath)
		synced += n
		if errors.Is(err, segment.ErrClosed) {
			continue // deleted meanwhile
		}
		if errors.Is(err, segment.ErrCut) || isAway(err) { // the system has lost nothing; see Repair
			return synced, fmt.Errorf("consume queue: %w", err)
		}
		if err != nil {
			q.syncErr = fmt.Errorf("%w: %w", ErrSyncFailed, err)
			return synced, q.syncErr
		}
	}
	return synced, nil
}

// isAway reports whether a sync failed only because the directory is not there. Nothing is lost.
func isAway(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
}

// finishErase does what Open has left to the first Put. One that failed, here or
// there, counts as a failed sync: it syncs the file. syncMu is held.
func (q *Queue) finishErase() error {
	q.putMu.Lock()
	defer q.putMu.Unlock()
	if q.closed {
		return nil
	}
	err := q.erase()
	if q.eraseErr != nil {
		q.syncErr = fmt.Errorf("%w: %w", ErrSyncFailed, q.eraseErr)
		return q.syncErr
	}
	return err
}

// unsyncedFiles is the end of the list of files behind the last one that is durable as
// a whole.
func unsyncedFiles(list *segment.Queue) []*segment.File {
	files := list.Files()
	i := len(files)
	for i > 0 && files[i-1].Flushed() < files[i-1].Size() {
		i--
	}
	return files[i:]
}

// due reports whether a file that is durable up to flushed and readable up to end is worth
// a sync.
func due(flushed, end, size, leastPages int64) bool {
	return end > flushed && (end == size || leastPages <= 0 || end/pageBytes-flushed/pageBytes >= leastPages)
}
