package consumequeue

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/segment"
)

// Sync syncs the queues, even if some fail, and returns the number of bytes made durable.
//
//   - If leastPages is Everything (0), it makes all entries of all queues durable.
//   - Otherwise, mapped queues sync the files that are full or have leastPages dirty pages.
//     Buffered queues, which collect entries in memory, only write the buffers that have filled a
//     page.
//
// Sync calls truncated for each queue whose file another process has truncated. These calls never
// overlap.
func (t *Table) Sync(leastPages int, truncated func(q NamedQueue, err error)) (synced int64, err error) {
	t.syncMu.Lock()
	defer t.syncMu.Unlock()
	var mu sync.Mutex // serializes the calls of truncated
	reportIfTruncated := func(q *NamedQueue, err error) error {
		if errors.Is(err, segment.ErrTruncated) {
			mu.Lock()
			defer mu.Unlock()
			truncated(*q, err)
		}
		return err
	}

	everything := leastPages <= Everything
	dirtyMapped, cleanMapped, buffered := t.groupForSync(leastPages)
	// Write the buffers. The files of buffered queues are synced only in a sync of everything.
	writeErr := eachPaced(t, buffered, func(q **NamedQueue) error {
		return reportIfTruncated(*q, (*q).writeBuffer())
	})
	bufferedToSync := buffered[:0]
	for _, q := range buffered {
		if everything && q.hasUnsynced() {
			bufferedToSync = append(bufferedToSync, q)
		}
	}
	// One sync of the whole file system can replace very many separate ones. It is not used after
	// a write error, because only separate syncs show which queues were affected.
	if t.prefersFileSystemSync(bufferedToSync) && !t.opt.usage.syncfsFailed.Load() {
		synced, bufferedToSync = t.syncFileSystem(bufferedToSync)
	}

	// Sync the remaining queues separately. Even a clean queue may have stale entries to erase.
	t.writeBack(dirtyMapped)
	var syncedSeparately atomic.Int64
	syncOne := func(q **NamedQueue) error {
		n, err := (*q).Sync(leastPages)
		syncedSeparately.Add(n)
		return reportIfTruncated(*q, err)
	}
	cleanErr := eachParallel(cleanMapped, syncOne)
	dirtyErr := t.syncPaced(append(dirtyMapped, bufferedToSync...), syncOne)
	var rootErr error
	if everything {
		rootErr = t.syncRoot()
	}
	err = errors.Join(writeErr, cleanErr, dirtyErr, rootErr)
	if everything && err == nil {
		t.opt.usage.syncfsFailed.Store(false) // every queue has proved to be intact
	}
	return synced + syncedSeparately.Load(), err
}

// groupForSync returns the mapped queues that have a file to sync, the other mapped queues, and the
// buffered queues whose buffers must be written. leastPages is as in [Queue.Sync].
func (t *Table) groupForSync(leastPages int) (dirty, clean, buffered []*NamedQueue) {
	all := t.All()
	for i := range all {
		q := &all[i]
		switch {
		case q.buffered.Load():
			_, entries := q.buffer.unwritten()
			syncAll := leastPages <= Everything
			bufferFull := len(entries) >= queueBufferBytes
			if syncAll || bufferFull {
				buffered = append(buffered, q)
			}
		case q.syncDue(leastPages):
			dirty = append(dirty, q)
		default:
			clean = append(clean, q)
		}
	}
	return dirty, clean, buffered
}

// syncRoot syncs the root directory if a buffered queue may have created a topic directory in it.
func (t *Table) syncRoot() error {
	unsynced := t.opt.usage.rootUnsynced.Swap(false)
	if !unsynced {
		return nil
	}
	if err := t.opt.Files.Disk.SyncDir(t.root); err != nil {
		t.opt.usage.rootUnsynced.Store(true) // so that the next call retries
		return fmt.Errorf("sync the consume queue directory: %w", err)
	}
	return nil
}

// Failure returns the first permanent failure of a sync, or nil; see [Queue.Sync].
func (t *Table) Failure() error {
	if err := t.opt.usage.failure.Load(); err != nil {
		return *err
	}
	return nil
}

// CanDeleteLogBelow reports whether the records below logStart can be deleted without the risk that
// a crash makes a queue forget its next offset. Recovery gets that offset either from the queue's
// synced files or from its last record in the log. The caller must flush the log, so that the
// remaining records are durable.
func (t *Table) CanDeleteLogBelow(logStart int64) bool {
	t.syncMu.Lock()
	defer t.syncMu.Unlock()
	for _, q := range t.All() {
		if q.MaxPhysical() > logStart {
			continue // the queue's last record stays in the log
		}
		if _, entries := q.buffer.unwritten(); len(entries) > 0 || q.hasUnsynced() {
			return false
		}
	}
	return !t.opt.usage.rootUnsynced.Load() // a crash could otherwise lose a whole topic directory
}

// maxSeparateSyncs is the number of queues that a slow disk can sync in a few seconds.
const maxSeparateSyncs = 8192

// prefersFileSystemSync reports whether one sync of the file system should replace the separate
// syncs of the buffered (unmapped) queues. A file system sync cannot be paced, and also writes
// unrelated dirty data. It pays off only for very many queues, or for many new files, which need up
// to four syncs each. MaxMapped also serves as the limit on new files.
func (t *Table) prefersFileSystemSync(queues []*NamedQueue) bool {
	newFiles := 0
	for _, q := range queues {
		if f := q.files.Last(); f != nil && !f.MetadataSynced() {
			newFiles++
		}
	}
	return newFiles > t.opt.MaxMapped || len(queues) > maxSeparateSyncs
}

// syncFileSystem makes the files of buffered queues durable with one sync of the file system. It
// returns the number of bytes synced, and the queues that still need a sync of their own, for
// example because they are on another file system. The caller must hold syncMu.
//
// The sync also fails for a write error in another program's file, and the kernel does not say
// which file failed. All queues are then left to their own syncs, which fail only if they are
// affected.
func (t *Table) syncFileSystem(queues []*NamedQueue) (synced int64, stillUnsynced []*NamedQueue) {
	device, _, err := fsutil.DeviceAndSize(t.root)
	if err != nil {
		return 0, queues // without the device, it is unknown which files the sync would cover
	}
	// Entries that are added or rewritten during the sync may miss it, so note each queue's state
	// beforehand.
	type state struct {
		queue          *NamedQueue
		endBefore      int64 // in bytes
		rewritesBefore int64
		synced         int64 // bytes that the sync has made durable
		ok             bool  // the queue needs no sync of its own
	}
	states := make([]state, len(queues))
	for i, q := range queues {
		q.writeMu.Lock()
		states[i] = state{queue: q, rewritesBefore: q.rewriteCount}
		if last := q.files.Last(); last != nil {
			states[i].endBefore = last.Base() + last.WritePosition()
		}
		q.writeMu.Unlock()
	}
	if !t.trySyncfs() {
		return 0, queues
	}
	eachPaced(t, states, func(s *state) error {
		s.synced, s.ok = s.queue.markSynced(s.endBefore, s.rewritesBefore, device)
		return nil
	})
	for _, s := range states {
		synced += s.synced
		if !s.ok {
			stillUnsynced = append(stillUnsynced, s.queue)
		}
	}
	return synced, stillUnsynced
}

// trySyncfs syncs the whole file system and reports whether that succeeded.
func (t *Table) trySyncfs() bool {
	err := t.opt.Files.Disk.SyncFileSystem(t.rootDir)
	if err != nil && !errors.Is(err, errors.ErrUnsupported) {
		t.opt.Logger.Warn("the file system reports a write error in some file, which may belong to another program; syncing each consume queue separately",
			"err", err)
		t.opt.usage.syncfsFailed.Store(true)
	}
	return err == nil
}

// markSynced is called after a sync of the whole file system on device. It records that the queue
// is now durable up to queueEndByte, and returns the number of newly durable bytes. queueEndByte
// and rewritesBeforeSync are the queue's end and q.rewriteCount from before that sync.
//
// ok is false if the queue still needs a sync of its own.
func (q *Queue) markSynced(queueEndByte, rewritesBeforeSync int64, device uint64) (syncedBytes int64, ok bool) {
	q.syncMu.Lock()
	defer q.syncMu.Unlock()
	q.writeMu.Lock()
	defer q.writeMu.Unlock()
	failedEarlier := q.syncErr != nil || segment.WritesLost(q.eraseErr)
	// A rewrite is any change other than an append. The sync may have missed a new one.
	if failedEarlier || q.rewriteCount != rewritesBeforeSync {
		return 0, false
	}
	for _, f := range unsyncedFiles(q.files) {
		fromPos, toPos := f.FlushedPosition(), min(queueEndByte-f.Base(), f.Size())
		if toPos <= fromPos {
			continue
		}
		if !coveredBySyncfs(f, device) || !f.MarkSynced(toPos) {
			return syncedBytes, false
		}
		syncedBytes += toPos - fromPos
	}
	return syncedBytes, true
}
