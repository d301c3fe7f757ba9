package consumequeue

import (
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"sync/atomic"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/segment"
)

// An extension manages a queue's extension files (RocketMQ's ConsumeQueueExt). They are opened on
// first use, and again after the queue is truncated. Opening them discards the entries that the
// queue no longer refers to.
//
// The files are optional. If they cannot be written, queue entries hold the tags code directly. If
// they cannot be read, readers use the record itself.
type extension struct {
	open atomic.Pointer[extFiles] // nil while not open
	mu   sync.Mutex               // serializes opening and closing
}

// ensureExt returns the queue's extension, opening it if necessary. It returns nil if the queue has
// no extension or the extension cannot be opened.
func (q *Queue) ensureExt() *extFiles {
	if q.opt.ExtRoot == "" {
		return nil
	}
	if x := q.ext.open.Load(); x != nil {
		return x
	}
	q.ext.mu.Lock()
	defer q.ext.mu.Unlock()
	if x := q.ext.open.Load(); x != nil { // another goroutine has opened it meanwhile
		return x
	}
	if q.extDisabled {
		return nil
	}
	x, err := q.openExt()
	if fsutil.IsShortage(err) || fsutil.IsDiskFull(err) {
		return nil // the next use tries again
	}
	if err != nil {
		q.extDisabled = true
		q.opt.Logger.Warn("cannot open the extension files of a consume queue; new messages get no extension entries until the store is reopened",
			"queue", q.dir, "err", err)
		return nil
	}
	q.ext.open.Store(x)
	return x
}

// openExt opens the extension files and discards the entries that the queue does not refer to.
func (q *Queue) openExt() (*extFiles, error) {
	o := *q.opt
	o.Files.FileBytes = o.ExtFileBytes
	o.Files.Allocate = segment.Sparse
	o.Files.LazyOpen = false
	// Nothing rebuilds an extension file that another process removes. An open descriptor keeps
	// such a file usable.
	o.Files.CloseFullFiles = false
	// If the queue refers to no extension entry, highestAddress is 0, and all are discarded.
	_, highestAddress, _, err := q.extAddressBounds()
	if err != nil {
		return nil, err
	}
	topic := filepath.Base(filepath.Dir(q.dir))
	id := filepath.Base(q.dir)
	x, err := openExtFiles(filepath.Join(o.ExtRoot, topic, id), o)
	if err != nil {
		return nil, err
	}
	if err := x.resumeAfter(highestAddress); err != nil {
		x.Close()
		return nil, err
	}
	return x, nil
}

// closeExt closes the queue's extension files if they are open. The next use opens them again,
// unless the queue itself is closed.
func (q *Queue) closeExt() {
	q.ext.mu.Lock()
	defer q.ext.mu.Unlock()
	if q.closed {
		// Prevent reopening, which discards the extension entries that the queue does not refer to.
		// A closed queue cannot be read, so it would seem to refer to none.
		q.extDisabled = true
	}
	if x := q.ext.open.Swap(nil); x != nil {
		x.Close()
	}
}

// PutExtended is like Put, but if the queue has an extension, it stores the tags code and the
// message's store time there and puts their address in the queue entry.
func (q *Queue) PutExtended(offset int64, e Entry, storeMs int64) error {
	_, err := q.put(offset, []Entry{e}, &ExtEntry{TagsCode: e.TagsCode, StoreTimestamp: storeMs})
	return err
}

// appendExt appends an extension entry and returns the value for the queue entry's tags code field:
// the extension address, or the real tags code if the append failed.
func (q *Queue) appendExt(e *ExtEntry) (tagsCode int64) {
	x := q.ensureExt()
	if x == nil { // the queue has no extension, or cannot open it
		return e.TagsCode
	}
	address, err := x.Put(*e)
	if err != nil {
		return e.TagsCode // if the disk is full, writing the queue entry reports that
	}
	return address
}

// ReadExt returns the extension entry whose address is tagsCode. It returns false if there is no
// such entry, in which case the caller must get the real tags code from the record.
func (q *Queue) ReadExt(tagsCode int64) (ExtEntry, bool) {
	if !IsExtAddress(tagsCode) {
		return ExtEntry{}, false
	}
	x := q.ensureExt()
	if x == nil {
		return ExtEntry{}, false
	}
	return x.Get(tagsCode, nil)
}

// trimExt deletes the extension files that precede the first one that an unexpired entry refers to.
// It does nothing if there is no such entry, or if the extension is disabled or unavailable.
func (q *Queue) trimExt() error {
	if q.opt.ExtRoot == "" {
		return nil
	}
	lowestAddress, _, hasAddresses, err := q.extAddressBounds()
	if err != nil {
		return err
	}
	if !hasAddresses {
		return nil
	}
	x := q.ensureExt()
	if x == nil {
		return nil
	}
	_, err = x.DeleteBefore(lowestAddress)
	return err
}

// destroyExt deletes the extension's files, even if the extension has not been opened yet.
// It also removes the topic's extension directory if that is then empty.
func (q *Queue) destroyExt() error {
	x := q.ensureExt()
	if x == nil {
		return nil
	}
	err := x.Destroy()
	topicDir := filepath.Dir(x.files.Dir())
	return errors.Join(err, removeDirIfEmpty(topicDir, q.opt.Files.Disk))
}

// resumeAfter prepares the extension files for appending. It removes the entries after lastAddress,
// the highest address that the queue refers to. If the queue refers to none, lastAddress is 0, and
// all entries are removed. They are also removed if the entry at lastAddress is lost.
func (x *extFiles) resumeAfter(lastAddress int64) error {
	_, found := x.Get(lastAddress, nil)
	if IsExtAddress(lastAddress) && !found {
		return x.restartAfterLoss(lastAddress)
	}
	return x.TruncateAfter(lastAddress)
}

// restartAfterLoss deletes all extension files, and continues at the first file boundary after a
// lost entry. The queue still refers to that entry, so no new one may get its address.
func (x *extFiles) restartAfterLoss(lostAddress int64) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	if err := x.files.Truncate(-1); err != nil { // before all files
		return fmt.Errorf("discard consume queue extension %s: %w", x.files.Dir(), err)
	}
	nextFileIndex := ExtOffset(lostAddress)/x.opt.Files.FileBytes + 1
	x.end.Store(nextFileIndex * x.opt.Files.FileBytes)
	return nil
}
