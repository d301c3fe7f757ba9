package consumequeue

import (
	"errors"
	"fmt"

	"commitlab/engine/internal/segment"
)

// TruncateAfter durably removes the extension entries after the one at address. Recovery calls it
// with the highest address that remains in the queue. If address is not an extension address, all
// entries are removed.
func (x *extFiles) TruncateAfter(address int64) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	files := x.files.Files()
	if len(files) == 0 {
		return nil
	}
	end := files[0].Base()
	if IsExtAddress(address) {
		e, ok := x.Get(address, nil)
		if !ok {
			return fmt.Errorf("%w: no extension entry at offset %d of %s",
				ErrNotFound, ExtOffset(address), x.files.Dir())
		}
		end = ExtOffset(address) + e.size()
	}
	if end >= x.end.Load() {
		return nil
	}
	if err := x.truncateAndErase(end); err != nil {
		return fmt.Errorf("truncate consume queue extension %s at byte %d: %w", x.files.Dir(), end, err)
	}
	return nil
}

// DeleteBefore deletes the files that lie entirely below address, oldest first, and returns their
// number. The caller passes the lowest address in the queue's live entries. The last file is always
// kept. Files that readers hold are handled as in [Queue.DeleteBefore].
func (x *extFiles) DeleteBefore(address int64) (deleted int, err error) {
	if !IsExtAddress(address) {
		return 0, nil
	}
	deleted, err = x.held.deleteBelow(x.files, ExtOffset(address))
	if err != nil {
		return deleted, fmt.Errorf("delete files of consume queue extension %s: %w", x.files.Dir(), err)
	}
	return deleted, nil
}

// Reap is [Queue.Reap] for the extension files.
func (x *extFiles) Reap() (held int, err error) {
	return x.held.reap()
}

// Sync makes all extension entries durable. Call it before syncing the queue entries that refer to
// them. The caller must not retry after an error for which segment.WritesLost is true.
func (x *extFiles) Sync() error {
	for _, f := range unsyncedFiles(x.files) {
		// A file that was deleted or closed meanwhile is skipped.
		if _, err := f.Sync(segment.SyncMsync); err != nil && !errors.Is(err, segment.ErrClosed) {
			return fmt.Errorf("consume queue extension: %w", err)
		}
	}
	return nil
}

// Close closes the files without syncing them.
func (x *extFiles) Close() {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.files.Close()
}

// Destroy deletes the extension's files and directory.
func (x *extFiles) Destroy() error {
	x.mu.Lock()
	defer x.mu.Unlock()
	if err := x.held.deleteAll(x.files); err != nil {
		return fmt.Errorf("destroy consume queue extension %s: %w", x.files.Dir(), err)
	}
	return removeDirIfEmpty(x.files.Dir(), x.opt.Files.Disk)
}
