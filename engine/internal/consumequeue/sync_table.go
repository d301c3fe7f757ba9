package consumequeue

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/segment"
)

// Sync calls [Queue.Sync] on all mapped queues, even if some fail. If leastPages is 0, it also
// writes and syncs all entries of the buffered queues. Otherwise it only writes their buffers that
// have filled a page.
//
// For each queue whose file another process has truncated, it calls the given callback, never
// concurrently.
func (t *Table) Sync(leastPages int, truncated func(q NamedQueue, err error)) (synced int64, err error) {
	t.syncMu.Lock()
	defer t.syncMu.Unlock()
	var mu sync.Mutex // serializes the calls of truncated
	report := func(q *NamedQueue, err error) error {
		if errors.Is(err, segment.ErrTruncated) {
			mu.Lock()
			defer mu.Unlock()
			truncated(*q, err)
		}
		return err
	}

	everything := leastPages <= 0
	dirty, clean, buffered := t.groupForSync(leastPages)
	writeErr := eachPaced(t, buffered, func(q **NamedQueue) error { return report(*q, (*q).writeBuffer()) })
	buffered = slices.DeleteFunc(buffered, func(q *NamedQueue) bool { return !everything || !q.unsynced() })
	if t.tooManyToSync(buffered) && !t.opt.usage.writeFailed.Load() {
		synced, buffered = t.syncTogether(buffered)
	}

	t.writeBack(dirty)
	var sum atomic.Int64
	syncOne := func(q **NamedQueue) error {
		n, err := (*q).Sync(leastPages)
		sum.Add(n)
		return report(*q, err)
	}
	cleanErr := eachParallel(clean, syncOne)
	dirtyErr := t.syncPaced(append(dirty, buffered...), syncOne)
	var rootErr error
	if everything {
		rootErr = t.syncRoot()
	}
	err = errors.Join(writeErr, cleanErr, dirtyErr, rootErr)
	if everything && err == nil {
		t.opt.usage.writeFailed.Store(false)
	}
	return synced + sum.Load(), err
}

// groupForSync returns the mapped queues that have a file to sync, the other mapped queues, and the
// buffered queues whose buffers must be written.
func (t *Table) groupForSync(leastPages int) (dirty, clean, buffered []*NamedQueue) {
	all := t.All()
	for i := range all {
		q := &all[i]
		switch {
		case q.buffered.Load():
			_, entries := q.buffer.unwritten()
			if leastPages <= 0 || len(entries) >= queueBufferBytes {
				buffered = append(buffered, q)
			}
		case q.due(leastPages):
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
		t.opt.usage.rootUnsynced.Store(true)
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

// Recoverable reports whether recovery would find the next offset of every queue without the
// records below a log offset. That is so if each queue is durable or has a later record, which the
// caller must then flush.
func (t *Table) Recoverable(offset int64) bool {
	t.syncMu.Lock()
	defer t.syncMu.Unlock()
	for _, q := range t.All() {
		if q.MaxPhysical() > offset {
			continue
		}
		if _, entries := q.buffer.unwritten(); len(entries) > 0 || q.unsynced() {
			return false
		}
	}
	return !t.opt.usage.rootUnsynced.Load()
}

// mostSeparateSyncs is the number of queues that a slow disk can sync in a few seconds.
const mostSeparateSyncs = 8192

// tooManyToSync reports whether buffered queues should be synced together with their file system.
// That cannot be paced, and also writes everything else that is dirty. It is therefore used only
// for very many queues, or for many new files, each of which would need up to four syncs.
func (t *Table) tooManyToSync(queues []*NamedQueue) bool {
	created := 0
	for _, q := range queues {
		if f := q.files.Last(); f != nil && !f.NameSynced() {
			created++
		}
	}
	return created > t.opt.MaxMapped || len(queues) > mostSeparateSyncs
}

// syncTogether makes the files of buffered queues durable with one sync of the file system. It
// returns the number of bytes synced, and the queues that still need a sync of their own, for
// example because they are on another file system. The caller must hold syncMu.
//
// The sync also fails for a write error in another program's file, and the kernel does not say
// which file failed. All queues are then left to their own syncs, which fail only if they are
// affected.
func (t *Table) syncTogether(queues []*NamedQueue) (synced int64, rest []*NamedQueue) {
	device, _, err := fsutil.DeviceAndSize(t.root)
	if err != nil {
		return 0, queues
	}
	type state struct {
		*NamedQueue
		end, rewrites int64 // before the sync; see markSynced
		synced        int64 // bytes that the sync has made durable
		ok            bool  // the queue needs no sync of its own
	}
	states := make([]state, len(queues))
	for i, q := range queues {
		q.writeMu.Lock()
		states[i] = state{NamedQueue: q, rewrites: q.rewrites}
		if last := q.files.Last(); last != nil {
			states[i].end = last.Base() + last.Wrote()
		}
		q.writeMu.Unlock()
	}
	err = t.opt.Files.Disk.SyncFileSystem(t.rootDir)
	switch {
	case errors.Is(err, errors.ErrUnsupported):
		return 0, queues // no sync was attempted
	case err != nil:
		t.opt.Logger.Warn("the file system reports a write error in some file, which may belong to another program; syncing each consume queue separately",
			"err", err)
		t.opt.usage.writeFailed.Store(true)
		return 0, queues
	}
	eachPaced(t, states, func(s *state) error {
		s.synced, s.ok = s.markSynced(s.end, s.rewrites, device)
		return nil
	})
	for _, s := range states {
		synced += s.synced
		if !s.ok {
			rest = append(rest, s.NamedQueue)
		}
	}
	return synced, rest
}

// markSynced records that a sync of the file system on device has made the queue durable up to the
// byte offset end. It reports false if the sync may have missed a part of that, or if an earlier
// sync of the queue has failed. rewrites is the value of q.rewrites before the sync.
func (q *Queue) markSynced(end, rewrites int64, device uint64) (synced int64, ok bool) {
	q.syncMu.Lock()
	defer q.syncMu.Unlock()
	q.writeMu.Lock()
	defer q.writeMu.Unlock()
	if q.syncErr != nil || segment.WritesLost(q.eraseErr) || q.rewrites != rewrites {
		return 0, false
	}
	for _, f := range unsyncedFiles(q.files) {
		from, to := f.Flushed(), min(end-f.Base(), f.Size())
		if to <= from {
			continue
		}
		if ok := f.MarkSynced(to, device); !ok {
			return synced, false
		}
		synced += to - from
	}
	return synced, true
}
