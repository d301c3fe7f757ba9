package commitlog

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"commitlab/engine/internal/coldread"
	"commitlab/engine/internal/putwait"
	"commitlab/engine/internal/queuemap"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/service"
	"commitlab/engine/message"
)

// These errors are returned by Log. An append that fails with ErrClosing, ErrSyncFailed or
// ErrOverloaded has stored nothing.
var (
	// ErrClosing is returned by appends after the log has started to close.
	ErrClosing = errors.New("commit log is closing")
	// ErrSyncFailed is returned by all appends and flushes after a sync has failed.
	ErrSyncFailed = errors.New("a sync of the commit log failed: " +
		"unsynced messages may be lost, and writes are rejected until the store is reopened")
	// ErrOverloaded is returned by an append that has stopped waiting.
	ErrOverloaded = putwait.ErrOverloaded
	// ErrRecordTooLarge is returned for a record or batch that does not fit in a file, and for a
	// batch that does not fit in a transient buffer.
	ErrRecordTooLarge = message.ErrRecordTooLarge
	// ErrFlushTimeout is returned when the wait for a sync times out. The record is stored and may
	// become durable later.
	ErrFlushTimeout = errors.New("record is stored, but was not synced in time")
	// ErrUnreadable means that an I/O error prevented reading at an offset, so it is unknown
	// whether a record starts there.
	ErrUnreadable = errors.New("record cannot be read")
	// ErrNotFound means that no record starts at the requested log offset.
	ErrNotFound = errors.New("no record at this offset")
)

// A Log is an open commit log.
type Log struct {
	opt            Options
	policy         flushPolicy
	files          *segment.List
	prealloc       *preallocator
	window         *window           // nil unless pages are prefaulted ahead of the writer
	folios         *folioWriter      // nil unless the window creates the folios
	buffers        *transientBuffers // nil if appends write to the mapping
	loader         *coldread.Loader
	maxAppendBytes int64  // immutable; for a record or a batch
	skippedRanges  Ranges // immutable after ApplyRecovery

	lock appendLock
	// The append lock guards the following fields.
	nextQueueOffsets queuemap.Map[int64]
	resumeQueueAt    func(topic string, id int32) int64 // see ResumeQueuesAt; may be nil
	allocationDone   chan error                         // see allocate; nil if no allocation is in progress
	unfinishedBytes  int64                              // see eraseUnfinished
	lastSample       flushPoint                         // see sampleGrowth
	clock            storeClock

	bulk bulkWriter

	counts      appendCounts // written under lock
	lastStoreMs atomic.Int64 // store time of the last published append; written under lock

	failedReads atomic.Int64

	retired retired

	rejectErr atomic.Pointer[error] // why appends are rejected; nil while they are accepted

	syncMu          sync.Mutex   // serializes syncs; its holder never waits for the append lock
	commitMu        sync.Mutex   // serializes commits, which continue during a sync; acquired after syncMu
	committedOffset atomic.Int64 // written under commitMu
	zeroedTo        int64        // guarded by commitMu; log offset up to which zeroAhead has written
	flushedOffset   atomic.Int64 // written under syncMu
	durableMs       atomic.Int64 // written under syncMu; see DurableMs
	syncs           syncCounts
	group           group

	strideMu  sync.Mutex
	strideEnd flushPoint // see finishedStride; guarded by strideMu

	services Services
}

// Services are the background work of a log. Its owner runs them after Start, and ends them in this
// order: RejectAppends, Flush, Commit, Window, StopPrealloc, Prealloc, Finish.
type Services struct{ Prealloc, Window, Commit, Flush Background }

// A Background is a service together with the service.Options that the log provides for it.
type Background struct {
	Service service.Service // nil if the options do not call for it
	Waker   *service.Waker
	Idle    func() time.Duration // may be nil
}

// Services returns the log's background services.
func (l *Log) Services() Services { return l.services }

// Open loads the commit log files in dir without modifying them. The caller must then set the end
// of the log with ApplyRecovery, which also creates dir if necessary, and call Start.
func Open(dir string, o Options) (*Log, error) {
	l := &Log{opt: o, skippedRanges: o.Skipped, lock: newAppendLock(), policy: newFlushPolicy(&o)}
	flushService := &flusher{log: l, nextFlushAt: time.Now().Add(o.FlushInterval)}
	l.clock.start = time.Now()
	l.services = Services{
		Prealloc: Background{Waker: service.NewWaker()},
		Window:   Background{Waker: service.NewWaker()},
		Commit:   Background{Waker: service.NewWaker()},
		Flush:    Background{Service: flushService, Waker: service.NewWaker(), Idle: flushService.idleDuration},
	}
	l.bulk.from.Store(noBulkLoad)
	l.opt.Files.AllocateWhole = o.WarmUp || o.MemoryLock
	l.lastStoreMs.Store(time.Now().UnixMilli())               // stands in until the first append
	l.maxAppendBytes = o.Files.FileBytes - message.BlankBytes // each file ends with a blank record
	if o.SyncPath == segment.SyncPwrite {
		if err := l.openBuffers(); err != nil {
			return nil, err
		}
	}
	files, err := segment.LoadList(dir, &l.opt.Files, o.Logger)
	if err != nil {
		return nil, errors.Join(err, l.buffers.close())
	}
	l.files = files
	l.loader = coldread.New(files, coldread.Options{
		Enabled:         o.ManagePageCache,
		ColdAfterBytes:  o.ColdAfterBytes,
		CacheBytes:      o.ColdCacheBytes,
		Committed:       l.Committed,
		PutsWaitForDisk: l.putsWaitForDisk,
		OptionalCalls:   o.Files.OptionalCalls,
	})
	l.prealloc = newPreallocator(l)
	l.services.Prealloc.Service = l.prealloc
	if o.PopulateWindowBytes > 0 {
		l.window = &window{log: l}
		l.window.stepBytes.Store(folioBytes)
		l.services.Window.Service = l.window
	}
	if o.CreateFolios {
		l.folios = newFolioWriter()
	}
	return l, nil
}

// openBuffers allocates the transient buffers. With SyncFlush, the flush service writes them to the
// file. Otherwise openBuffers adds a commit service to do so.
func (l *Log) openBuffers() (err error) {
	commitWaker := l.services.Flush.Waker
	if !l.opt.SyncFlush {
		l.services.Commit.Service = &committer{log: l}
		commitWaker = l.services.Commit.Waker
	}
	l.buffers, err = newTransientBuffers(&l.opt, commitWaker.Wake)
	return err
}

// Start prepares a recovered log for appends and requests its next file. The caller then runs the
// Services.
func (l *Log) Start() {
	l.loader.Start()
	tail := l.files.Last()
	if tail != nil {
		tail.AdviseWriting()
	}
	if l.window != nil { // it must see the end of the log before the first append
		_, _ = l.window.Step(time.Now()) // never fails
	}
	l.prealloc.RequestAfter(tail)
}

// MinOffset returns the lowest offset that is still in the log.
func (l *Log) MinOffset() int64 { return l.files.MinOffset() }

// LastFileEnd returns the log offset at which the current file ends, or 0 if the log has no files.
func (l *Log) LastFileEnd() int64 {
	if tail := l.files.Last(); tail != nil {
		return tail.End()
	}
	return 0
}

// Appended returns the log offset just past the last appended record.
func (l *Log) Appended() int64 {
	if tail := l.files.Last(); tail != nil {
		return tail.Base() + l.appendPosition(tail)
	}
	return 0
}

// Committed returns the log offset up to which records can be read.
func (l *Log) Committed() int64 {
	if l.buffers == nil {
		return l.Appended()
	}
	return l.committedOffset.Load()
}

// Flushed returns the log offset up to which records are durable.
func (l *Log) Flushed() int64 { return l.flushedOffset.Load() }

// DurableMs returns a Unix time in milliseconds such that all records with an earlier store time
// are durable, or 0 before the first sync. If the wall clock is set back, the value decreases at
// the next sync.
func (l *Log) DurableMs() int64 { return l.durableMs.Load() }

// reject makes all further appends fail with err, unless they are already being rejected.
func (l *Log) reject(err error) { l.rejectErr.CompareAndSwap(nil, &err) }

// SyncFailure returns the error of a failed sync, after which the log rejects all appends, or nil.
func (l *Log) SyncFailure() error {
	if rejection := l.rejectErr.Load(); rejection != nil && errors.Is(*rejection, ErrSyncFailed) {
		return *rejection
	}
	return nil
}

// RejectAppends waits for an append in progress, and makes all later ones fail with ErrClosing.
func (l *Log) RejectAppends() {
	l.lock.Lock()
	defer l.lock.Unlock()
	l.reject(ErrClosing)
	if l.allocationDone != nil {
		<-l.allocationDone // wait for the allocation that a timed-out append left running
		l.allocationDone = nil
	}
}

// StopPrealloc deletes the preallocated file and prevents the creation of another. Stop the Window
// service first, because it may hold that file.
func (l *Log) StopPrealloc() error { return l.prealloc.Stop() }

// Finish flushes the log, and ends all waits for a flush. The log remains readable until Close. If
// the flush fails, the error describes the data that is not durable. Otherwise Finish also erases
// what a failed append has left.
func (l *Log) Finish() error {
	err := l.Flush()
	l.group.close(err) // the waiting appends get the result, whether success or failure
	if err != nil {
		return fmt.Errorf("final flush: %w", err)
	}
	l.lock.Lock()
	defer l.lock.Unlock()
	if l.unfinishedBytes > 0 { // recovery after a clean shutdown might not erase it
		return l.eraseUnfinished()
	}
	return nil
}

// Close unmaps all files of the log. If Start was called, Finish must be called before Close. Views
// that are still held remain valid until they are released.
func (l *Log) Close() error {
	l.loader.Close()
	l.files.Close()
	return l.buffers.close()
}
