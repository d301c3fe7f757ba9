package consumequeue

import (
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"commitlab/engine/internal/segment"
)

// Options configures the queues of a Table.
type Options struct {
	// Files configures the files of each queue. FileBytes must be a multiple of EntryBytes, and
	// Transient must be nil.
	Files segment.Options
	// SyncPath selects the system call that makes entries durable: msync or fdatasync.
	SyncPath segment.SyncPath
	// Clean reports that the store was shut down cleanly, so all entries in the files are durable.
	Clean bool
	// Durable is the log offset below which all queue entries are known to be durable after an
	// unclean shutdown. Loading trusts those entries and validates the later ones.
	Durable int64
	Logger  *slog.Logger

	// ExtRoot is the root directory of the extension files, or empty to disable them. ExtFileBytes
	// is the size of each extension file.
	ExtRoot      string
	ExtFileBytes int64
}

func (o *Options) check() error {
	switch {
	case o.Files.FileBytes <= 0 || o.Files.FileBytes%EntryBytes != 0:
		return fmt.Errorf("consume queue file size is %d bytes; it must be a positive multiple of %d", o.Files.FileBytes, EntryBytes)
	case o.Files.Transient != nil || o.SyncPath == segment.SyncPwrite:
		return fmt.Errorf("consume queues cannot use transient buffers, and their sync method is %q but must be %s or %s", o.SyncPath, segment.SyncMsync, segment.SyncFdatasync)
	}
	return nil
}

// A Queue is the consume queue for one topic and queue id.
type Queue struct {
	dir   string         // immutable
	opt   *Options       // immutable
	files *segment.Queue // safe for concurrent use

	// These fields cache the first and last message that the queue had when it was loaded, so that
	// they can be read without opening a file. They never change.
	first, last   message
	firstPhysical int64
	discard       bool // set by Discard; makes settle empty the queue

	putMu    sync.Mutex // serializes writing, truncating and closing
	closed   bool       // guarded by putMu
	unerased bool       // stale bytes may follow Max; guarded by putMu
	eraseErr error      // first error from erase; guarded by putMu

	// These fields are the bounds of the queue. They are written with putMu held, except that
	// CorrectMin raises q.min without the lock.
	min         atomic.Int64 // queue offset
	max         atomic.Int64 // queue offset
	maxPhysical atomic.Int64 // log offset

	correctedFor atomic.Int64 // minPhysical of the last successful CorrectMin

	syncMu  sync.Mutex // acquired before putMu
	syncErr error      // first sync failure; guarded by syncMu

	ext extension

	held heldFiles // deleted files that readers still hold
}

// load opens a queue and finds its end without changing any file. The queue is read-only until its
// settle method is called.
func load(dir string, o *Options) (*Queue, error) {
	files, err := segment.OpenQueue(dir, &o.Files, o.Logger)
	if err != nil {
		return nil, fmt.Errorf("open consume queue: %w", err)
	}
	q := &Queue{dir: dir, opt: o, files: files}
	if err := q.recover(); err != nil {
		files.Close()
		return nil, fmt.Errorf("recover consume queue %s: %w", dir, err)
	}
	return q, nil
}

// Dir returns the queue's directory.
func (q *Queue) Dir() string { return q.dir }

// Min returns the queue offset of the first unexpired entry. If there is none, it returns the same
// offset as Max.
func (q *Queue) Min() int64 { return q.min.Load() }

// Max returns the queue offset that the next entry will have.
func (q *Queue) Max() int64 { return q.max.Load() }

// MaxPhysical returns the log offset at which the queue's last record ends, or 0 if the queue has
// no entries. Deleting expired files does not lower it. Put updates this value first and the result
// of Max second.
func (q *Queue) MaxPhysical() int64 { return q.maxPhysical.Load() }

// FirstPhysical returns the log offset in the first entry that the queue had when it was loaded, or
// 0 if it had none. Recovery uses it to detect deleted topics.
func (q *Queue) FirstPhysical() int64 { return q.firstPhysical }

// Discard makes [Table.Settle] empty the queue, so that it is rebuilt from the log.
func (q *Queue) Discard() { q.discard = true }

// Files returns the number of files in the queue and its open extension, including deleted files
// that readers hold. Each file that has been used costs a mapping and a descriptor.
func (q *Queue) Files() int {
	n := len(q.files.Files()) + q.held.count()
	if x := q.ext.open.Load(); x != nil {
		n += len(x.files.Files()) + x.held.count()
	}
	return n
}

// raiseMin sets Min to offset unless Min is already greater.
func (q *Queue) raiseMin(offset int64) {
	for {
		old := q.min.Load()
		if offset <= old || q.min.CompareAndSwap(old, offset) {
			return
		}
	}
}

// Close closes the files without syncing them. Entries that readers hold stay valid until they are
// released.
func (q *Queue) Close() {
	q.putMu.Lock()
	defer q.putMu.Unlock()
	q.closed = true
	q.closeExt()
	q.files.Close()
}

// Destroy closes the queue and deletes its files, and its directory if that is then empty. Files
// that readers hold are unlinked at once and freed by the last Release or by Reap.
func (q *Queue) Destroy(now time.Time) error {
	q.putMu.Lock()
	defer q.putMu.Unlock()
	q.closed = true
	if err := q.destroyExt(now); err != nil {
		return err
	}
	q.raiseMin(q.max.Load())
	if err := q.held.dropAll(q.files, now); err != nil {
		return fmt.Errorf("destroy consume queue %s: %w", q.dir, err)
	}
	return removeEmpty(q.dir, q.opt.Files.Disk)
}
