package consumequeue

import (
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"commitlab/engine/internal/segment"
)

// An extension holds a queue's extension files, which are opened on first use and reopened after
// the queue is truncated. Opening it discards the extension entries that the queue no longer refers
// to.
//
// If the extension fails, queue entries hold the real tags code, as in a queue without an
// extension. A reader that cannot find an extension entry reads the record instead.
type extension struct {
	open   atomic.Pointer[extFiles] // nil while not open
	mu     sync.Mutex               // serializes opening and closing
	failed bool                     // opening failed or the queue is closed; guarded by mu
}

// useExt returns the queue's extension, opening it if necessary. It returns nil if the queue has no
// extension or the extension cannot be opened.
func (q *Queue) useExt() *extFiles {
	if q.opt.ExtRoot == "" {
		return nil
	}
	if x := q.ext.open.Load(); x != nil {
		return x
	}
	q.ext.mu.Lock()
	defer q.ext.mu.Unlock()
	if x := q.ext.open.Load(); x != nil || q.ext.failed {
		return x
	}
	x, err := q.openExt()
	if err != nil {
		q.ext.failed = true
		q.opt.Logger.Warn("cannot open the extension files of a consume queue; new messages get no extension entries until the store is reopened", "queue", q.dir, "err", err)
		return nil
	}
	q.ext.open.Store(x)
	return x
}

func (q *Queue) openExt() (*extFiles, error) {
	o := *q.opt
	o.Files.FileBytes, o.Files.Allocate, o.Files.Lazy = o.ExtFileBytes, segment.Sparse, false
	_, last, _, err := q.addressBounds()
	if err != nil {
		return nil, err
	}
	x, err := openExtFiles(filepath.Join(o.ExtRoot, filepath.Base(filepath.Dir(q.dir)), filepath.Base(q.dir)), o)
	if err != nil {
		return nil, err
	}
	if err := x.resume(last); err != nil {
		x.Close()
		return nil, err
	}
	return x, nil
}

// closeExt closes the extension if it is open. If the queue is closed, it also prevents reopening.
// Otherwise a late reader would reopen the extension, find no entries in the closed queue, and
// truncate the whole extension.
func (q *Queue) closeExt() {
	q.ext.mu.Lock()
	defer q.ext.mu.Unlock()
	q.ext.failed = q.ext.failed || q.closed
	if x := q.ext.open.Swap(nil); x != nil {
		x.Close()
	}
}

// PutExtended is like Put, but if the queue has an extension, it stores the tags code and the
// message's store time there and puts their address in the queue entry.
func (q *Queue) PutExtended(offset int64, e Entry, storeMs int64) error {
	return q.put(offset, e, &ExtEntry{TagsCode: e.TagsCode, StoreTimestampMs: storeMs})
}

// extend appends an extension entry and returns the value for the queue entry's tags code field:
// the extension address, or the real tags code if the append failed.
func (q *Queue) extend(e *ExtEntry) (tagsCode int64) {
	x := q.useExt()
	if x == nil {
		return e.TagsCode
	}
	address, err := x.Put(*e)
	if err != nil {
		return e.TagsCode // if the disk is full, writing the queue entry reports that
	}
	return address
}

// Extended returns the extension entry whose address is tagsCode. It returns false if there is no
// such entry, in which case the caller must get the real tags code from the record.
func (q *Queue) Extended(tagsCode int64) (ExtEntry, bool) {
	if !IsExtAddress(tagsCode) {
		return ExtEntry{}, false
	}
	x := q.useExt()
	if x == nil {
		return ExtEntry{}, false
	}
	return x.Get(tagsCode, nil)
}

// trimExt deletes the extension files that no live queue entry refers to.
func (q *Queue) trimExt(now time.Time) error {
	if q.opt.ExtRoot == "" {
		return nil
	}
	first, _, ok, err := q.addressBounds()
	if !ok || err != nil {
		return err
	}
	if x := q.useExt(); x != nil {
		_, err = x.DeleteBefore(first, now)
	}
	return err
}

// destroyExt deletes the extension's files, even if the extension has not been opened yet.
func (q *Queue) destroyExt(now time.Time) error {
	x := q.useExt()
	if x == nil {
		return nil
	}
	return errors.Join(x.Destroy(now), removeEmpty(filepath.Dir(x.files.Dir()), q.opt.Files.Disk))
}

// resume truncates the extension after the entry at address last, the highest address in the queue.
// If that entry is lost, the extension continues in a new file after that address, so that no
// address in the queue can ever refer to another message's entry.
func (x *extFiles) resume(last int64) error {
	if _, ok := x.Get(last, nil); ok || !IsExtAddress(last) {
		return x.TruncateAfter(last)
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	if err := x.files.Truncate(-1); err != nil {
		return fmt.Errorf("discard consume queue extension %s: %w", x.files.Dir(), err)
	}
	x.end.Store((ExtOffset(last)/x.opt.Files.FileBytes + 1) * x.opt.Files.FileBytes)
	return nil
}
