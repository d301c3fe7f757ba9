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

// An extension is the [Ext] of a queue. It is opened when it is first used, and again after
// the queue was cut; then it ends behind the last extension unit that the queue points at.
//
// If the extension fails, the unit of a message has the real tags code, as in a queue
// without extension. A reader that finds no extension unit looks at the record.
type extension struct {
	open   atomic.Pointer[Ext] // nil: not open
	mu     sync.Mutex          // orders what opens and closes it
	failed bool                // guarded by mu; it could not be opened, or is closed for good
}

// useExt returns the extension and opens it if need be; nil if the queue has none, or if it
// could not be opened.
func (q *Queue) useExt() *Ext {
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
		q.opt.Logger.Warn("the extension of a consume queue cannot be opened; its messages get no extension units until the store is opened again", "queue", q.dir, "err", err)
		return nil
	}
	q.ext.open.Store(x)
	return x
}

func (q *Queue) openExt() (*Ext, error) {
	o := *q.opt
	o.Files.FileBytes, o.Files.Allocate, o.Files.Late = o.ExtFileBytes, segment.Sparse, false
	_, last, _, err := q.AddressBounds()
	if err != nil {
		return nil, err
	}
	x, err := OpenExt(filepath.Join(o.ExtRoot, filepath.Base(filepath.Dir(q.dir)), filepath.Base(q.dir)), o)
	if err != nil {
		return nil, err
	}
	if err := x.resume(last); err != nil {
		x.Close()
		return nil, err
	}
	return x, nil
}

// closeExt closes the extension, if it is open; for good if the queue is closed. Otherwise a
// late reader would open it again, for a queue that then has no units, and so cut all of it.
func (q *Queue) closeExt() {
	q.ext.mu.Lock()
	defer q.ext.mu.Unlock()
	q.ext.failed = q.ext.failed || q.closed
	if x := q.ext.open.Swap(nil); x != nil {
		x.Close()
	}
}

// PutExtended is Put for a queue that may have an extension: the tags code goes there, with
// the store time of the message, and the unit has its address.
func (q *Queue) PutExtended(offset int64, u Entry, storeMs int64) error {
	return q.put(offset, u, &ExtEntry{TagsCode: u.TagsCode, StoreTimestampMs: storeMs})
}

// extend puts the extension unit of a message, and returns the tags code for the unit in the
// queue: the address, or if that failed the real one.
func (q *Queue) extend(u *ExtEntry) (tagsCode int64) {
	x := q.useExt()
	if x == nil {
		return u.TagsCode
	}
	address, err := x.Put(*u)
	if err != nil {
		return u.TagsCode // a full disk, which the units of the queue meet as well
	}
	return address
}

// Extended returns the extension unit that a tags code is the address of, and false if there
// is none: the real tags code is then known only from the record.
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

// trimExt deletes files of the extension that no unit points into.
func (q *Queue) trimExt(now time.Time) error {
	if q.opt.ExtRoot == "" {
		return nil
	}
	first, _, ok, err := q.AddressBounds()
	if !ok || err != nil {
		return err
	}
	if x := q.useExt(); x != nil {
		_, err = x.DeleteBefore(first, now)
	}
	return err
}

// destroyExt removes the extension, also one that was not used yet.
func (q *Queue) destroyExt(now time.Time) error {
	x := q.useExt()
	if x == nil {
		return nil
	}
	return errors.Join(x.Destroy(now), removeEmpty(filepath.Dir(x.files.Dir()), q.opt.Files.Disk))
}

// resume makes the extension end behind the unit at the address last, the highest in its
// queue. If that unit is lost the extension goes on in a new file behind it, so that no
// address in the queue comes to lead to the unit of another message.
func (x *Ext) resume(last int64) error {
	if _, ok := x.Get(last, nil); ok || !IsExtAddress(last) {
		return x.TruncateAfter(last)
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	if err := x.files.Truncate(-1); err != nil {
		return fmt.Errorf("drop consume queue extension %s: %w", x.files.Dir(), err)
	}
	x.end.Store((ExtOffset(last)/x.opt.Files.FileBytes + 1) * x.opt.Files.FileBytes)
	return nil
}
