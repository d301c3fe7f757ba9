package consumequeue

import (
	"errors"
	"path/filepath"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/segment"
)

// A buffered queue keeps no descriptor and no mapping. Its files are created closed, opened only for
// each write, and synced together with their file system.

// appendUnmapped appends entries to f with pwrite. After an error the write position is unchanged,
// but some of the entries may have been written.
func appendUnmapped(f *segment.File, entries []byte) error {
	if err := f.Write(entries, f.WritePosition()); err != nil {
		return err
	}
	f.Publish(int64(len(entries)))
	return nil
}

// createUnmapped creates the file that starts at byte base of the queue, without mapping it. For
// the queue's first file, it also creates the directories.
func (q *Queue) createUnmapped(base int64) (*segment.File, error) {
	if len(q.files.Files()) == 0 {
		// A new topic directory is durable only after a sync of the root directory. The request
		// for that sync is deferred, so that the sync cannot run before MkdirAll.
		defer q.opt.usage.rootUnsynced.Store(true)
		if err := fsutil.MkdirAll(q.dir); err != nil {
			return nil, err
		}
	}
	return q.files.CreateUnmapped(base)
}

// unmapIfBuffered closes and unmaps the files of a buffered queue, which must keep none open
// between operations. Files that readers hold stay open. The caller must hold writeMu.
func (q *Queue) unmapIfBuffered() (err error) {
	if !q.buffered.Load() {
		return nil
	}
	for _, f := range q.files.Files() {
		if f.Opened() {
			// A write through the mapping may have made the cached first and last entry stale.
			q.buffer.clearCachedEntries()
			err = errors.Join(err, f.Unmap())
		}
	}
	return err
}

// coveredBySyncfs reports whether a sync of the file system on device has made f durable. It has not
// if f is truncated, or if f or its unsynced directory entry is on another device.
func coveredBySyncfs(f *segment.File, device uint64) bool {
	fileDevice, size, err := fsutil.DeviceAndSize(f.Path())
	if err != nil || fileDevice != device || size < f.Size() {
		return false
	}
	if f.MetadataSynced() {
		return true
	}
	dirDevice, _, err := fsutil.DeviceAndSize(filepath.Dir(f.Path()))
	return err == nil && dirDevice == device
}
