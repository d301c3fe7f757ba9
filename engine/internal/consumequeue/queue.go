package consumequeue

import (
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"

	"commitlab/engine/internal/segment"
)

// Options configures the queues of a Table.
type Options struct {
	// Files configures the files of each queue. FileBytes must be a multiple of EntryBytes.
	Files segment.Options
	// CleanShutdown reports that the store was shut down cleanly, so all entries in the files are
	// durable.
	CleanShutdown bool
	// BinarySearchEnd lets loading pass over the durable entries with a binary search. The caller
	// must check the result: a search can pass the end if stale entries follow it, as RocketMQ may
	// leave them.
	BinarySearchEnd bool
	// DurableLogEnd is the log offset below which all queue entries are known to be durable after
	// an unclean shutdown. Loading trusts those entries and validates the later ones.
	DurableLogEnd int64
	Logger        *slog.Logger

	// MaxMapped is the number of queues that may keep their files open and mapped; the others are
	// buffered. If it is not positive, or extension files are enabled, all queues stay mapped. So
	// do the queues of the topic AlwaysMappedTopic. Buffering requires Files.DeferMetadataSync.
	MaxMapped         int
	AlwaysMappedTopic string
	// MaxMappedInProcess, if positive, is like MaxMapped for all tables of the process together.
	MaxMappedInProcess int

	// WriteBack makes a sync of many queues write them all before it syncs any.
	WriteBack bool

	// ExtRoot is the root directory of the extension files, or empty to disable them. ExtFileBytes
	// is the size of each extension file.
	ExtRoot      string
	ExtFileBytes int64

	usage *usage // set by LoadTable
}

func (o *Options) check() error {
	if o.Files.FileBytes <= 0 || o.Files.FileBytes%EntryBytes != 0 {
		return fmt.Errorf("consume queue file size is %d bytes; it must be a positive multiple of %d",
			o.Files.FileBytes, EntryBytes)
	}
	return nil
}

// A Queue is the consume queue for one topic and queue id. A store can have hundreds of
// thousands, so the struct is kept within Go's size class of 320 bytes.
type Queue struct {
	dir   string        // immutable
	opt   *Options      // immutable
	files *segment.List // safe for concurrent use

	firstPhysical int64 // log offset in the first entry when the queue was loaded; immutable
	needsRebuild  bool  // see MarkForRebuild
	extDisabled   bool  // the extension cannot be opened, or the queue is closed; guarded by ext.mu

	mayBuffer bool        // immutable; the queue can change between mapped and buffered
	buffered  atomic.Bool // written with Table.syncMu, putMu and writeMu held
	used      atomic.Bool // see Table.rebalanceMappings

	// The files and the fields below are changed by Put if the queue is mapped, with putMu held,
	// and by writeBuffer if it is buffered, with writeMu held. Everything else holds both; see
	// lockFiles.
	putMu        sync.Mutex
	writeMu      sync.Mutex // acquired after putMu
	closed       bool
	needsErase   bool  // stale bytes may follow the last entry in the files
	eraseErr     error // last error from eraseStale, or the first that may have lost writes
	rewriteCount int64 // counts changes other than appends, which a concurrent syncfs may have missed

	buffer         buffer
	readAheadBatch *cursor // guarded by putMu; nil if empty; see readSequential

	// These fields are the bounds of the queue. They are written with putMu held, except that
	// CorrectMin raises q.min without the lock.
	min         atomic.Int64 // queue offset
	max         atomic.Int64 // queue offset
	maxPhysical atomic.Int64 // log offset

	minCorrectedFor atomic.Int64 // minPhysical of the last successful CorrectMin

	syncMu  sync.Mutex // acquired before putMu
	syncErr error      // first sync failure; guarded by syncMu

	catchUps atomic.Pointer[catchUps] // nil until a consumer has needed the disk

	ext extension

	held heldFiles // deleted files that readers still hold
}

// load opens the queue's directory and finds its end without changing any file. The queue is
// read-only until makeWritable is called.
func (q *Queue) load() (err error) {
	if q.files, err = segment.OpenList(q.dir, &q.opt.Files, q.opt.Logger); err != nil {
		q.markClosed() // instead of Close, because there are no files to close
		return fmt.Errorf("open consume queue: %w", err)
	}
	if err := q.recover(); err != nil {
		q.Close()
		return fmt.Errorf("recover consume queue %s: %w", q.dir, err)
	}
	return nil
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

// MarkForRebuild makes [Table.MakeWritable] empty the queue, so that it is rebuilt from the log.
func (q *Queue) MarkForRebuild() { q.needsRebuild = true }

// Files returns the number of files in the queue and its open extension, including deleted files
// that readers hold. In a mapped queue, each file in use costs a mapping.
func (q *Queue) Files() int {
	n := len(q.files.Files()) + q.held.count()
	if x := q.ext.open.Load(); x != nil {
		n += len(x.files.Files()) + x.held.count()
	}
	return n
}

// FullFileBytes returns the size of all files of the queue but the last.
func (q *Queue) FullFileBytes() int64 {
	files := q.files.Files()
	if len(files) == 0 {
		return 0
	}
	return files[len(files)-1].Base() - files[0].Base()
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

// Close closes the files without writing the buffer or syncing. Entries that readers hold stay
// valid until they are released.
func (q *Queue) Close() {
	q.lockFiles()
	defer q.unlockFiles()
	q.markClosed()
	q.closeExt()
	q.files.Close()
}

// Destroy closes the queue and deletes its files, and its directory if that is then empty. Files
// that readers hold are unlinked at once and freed by the last Release.
func (q *Queue) Destroy() error {
	q.lockFiles()
	defer q.unlockFiles()
	q.markClosed()
	if err := q.destroyExt(); err != nil {
		return err
	}
	q.raiseMin(q.max.Load()) // readers now see an empty queue
	q.discardBuffer()
	if err := q.held.deleteAll(q.files); err != nil {
		return fmt.Errorf("destroy consume queue %s: %w", q.dir, err)
	}
	return removeDirIfEmpty(q.dir, q.opt.Files.Disk)
}
