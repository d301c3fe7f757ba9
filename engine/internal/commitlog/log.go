package commitlog

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"commitlab/engine/internal/option"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/service"
	"commitlab/engine/message"
)

// Errors of a Log. ErrClosing, ErrSyncFailed and ErrBusy end one append;
// nothing was stored.
var (
	// ErrClosing refuses appends while the log closes.
	ErrClosing = errors.New("commit log is closing")
	// ErrSyncFailed refuses appends for good after a failed sync.
	ErrSyncFailed = errors.New("a sync of the commit log failed: what was not durable may be lost, and nothing more is accepted until the store is opened again")
	// ErrBusy refuses an append because another one has held the append lock
	// for too long.
	ErrBusy = errors.New("page cache is busy: an append is taking too long")
	// ErrRecordTooLarge refuses a record that fits no file.
	ErrRecordTooLarge = message.ErrRecordTooLarge
	// ErrFlushTimeout ends the wait for a sync. The record is stored and may
	// become durable later.
	ErrFlushTimeout = errors.New("record is stored, but was not synced in time")
	// ErrUnreadable means that the bytes at an offset cannot be read from the disk: whether
	// a record begins there is not known.
	ErrUnreadable = errors.New("record cannot be read")
	// ErrNotFound means that no record begins at an offset.
	ErrNotFound = errors.New("no record at this offset")
)

// A Log is an open commit log.
type Log struct {
	opt      Options
	queue    *segment.Queue
	prealloc *segment.Prealloc
	window   *segment.Window // nil unless pages are populated ahead
	pool     *segment.Pool   // nil unless appends go to transient buffers
	clock    *clock
	largest  int64  // immutable; bytes that one append may have
	skipped  Ranges // immutable after Settle
	busy     atomic.Bool

	lock appendLock
	// Guarded by lock.
	offsets QueueMap[int64] // next queue offset, in units
	counts  AppendCounts

	lastCounts atomic.Pointer[AppendCounts] // as of the last snapshot that got the lock

	storedMs atomic.Int64 // store time of the last published append; written under lock

	failedReads atomic.Int64

	retired retired

	refused atomic.Pointer[error] // why appends are refused; nil while accepted

	syncMu    sync.Mutex   // orders commits and syncs
	committed atomic.Int64 // written under syncMu
	flushed   atomic.Int64 // written under syncMu
	durableMs atomic.Int64 // written under syncMu; see DurableMs
	syncs     syncCounts
	group     group

	loops      []*service.Loop // in the order in which they start
	commitLoop *service.Loop   // nil unless transient buffers are committed apart from flushes
	flushLoop  *service.Loop
}

// Open loads the files of the log in dir, which Settle creates if absent. Where the log
// ends is not known until Settle, and no service runs until Start.
func Open(dir string, o Options) (*Log, error) {
	l := &Log{opt: o, skipped: o.Skipped, clock: newClock(o.Clock == ClockExact)}
	onError := service.WarnOnce(o.Logger)
	loop := func(svc service.Service, so service.Options) *service.Loop {
		so.OnError, so.OnStep = onError, o.OnStep
		return service.New(svc, so)
	}
	l.flushLoop = loop(&flusher{log: l}, service.Options{Interval: ms(o.FlushIntervalMs), Timed: !o.groupSync(), Before: l.group.gather})
	l.retired.firstMs = make(map[int64]int64)
	l.lock.spin = o.AppendLock == LockSpin
	l.storedMs.Store(l.clock.nowMs())
	l.largest = o.Files.FileBytes - message.BlankBytes
	if o.SyncPath == segment.SyncPwrite {
		l.largest = min(l.largest, o.TransientBufferBytes)
		starved := l.flushLoop.Wake
		if !o.groupSync() {
			l.commitLoop = loop(&committer{log: l}, service.Options{Interval: ms(o.CommitIntervalMs)})
			starved = l.commitLoop.Wake
		}
		pool, err := segment.NewPool(o.TransientBuffers, o.TransientBufferBytes, &l.opt.Files, o.TransientReady == option.On, starved)
		if err != nil {
			return nil, err
		}
		l.pool, l.opt.Files.Transient = pool, pool
	}
	queue, err := segment.LoadQueue(dir, &l.opt.Files, o.Logger)
	if err != nil {
		return nil, errors.Join(err, l.closePool())
	}
	l.queue = queue
	wanted := service.NewWaker()
	l.prealloc = segment.NewPrealloc(dir, &l.opt.Files, o.Preallocate == option.Off, wanted.Wake)
	l.loops = append(l.loops, loop(l.prealloc, service.Options{Interval: time.Second, Waker: wanted}))
	beat := &pulse{log: l, limit: ms(o.PageCacheBusyMs)}
	if o.Files.Populate == segment.PopulateWindow {
		l.window = segment.NewWindow(queue)
		beat.window = loop(l.window, service.Options{Interval: time.Second})
		beat.second = loop(secondWindow{l.window}, service.Options{Interval: time.Hour})
		l.loops = append(l.loops, beat.window, beat.second)
	}
	if l.commitLoop != nil {
		l.loops = append(l.loops, l.commitLoop)
	}
	l.loops = append(l.loops, l.flushLoop, loop(beat, service.Options{Interval: pulseInterval, Timed: true}))
	return l, nil
}

// Start begins the background services, in the order in which data flows.
func (l *Log) Start() {
	l.clock.set(time.Now()) // recovery may have taken long
	for _, loop := range l.loops {
		loop.Start()
	}
	var next int64
	if tail := l.queue.Last(); tail != nil {
		next = tail.End()
	}
	l.prealloc.Request(next)
}

// Min is the offset of the first byte still in the log.
func (l *Log) Min() int64 { return l.queue.MinOffset() }

// End is the offset behind the file that is written.
func (l *Log) End() int64 {
	if tail := l.queue.Last(); tail != nil {
		return tail.End()
	}
	return 0
}

// Appended is the offset behind the last appended byte.
func (l *Log) Appended() int64 {
	if tail := l.queue.Last(); tail != nil {
		return tail.Base() + tail.Wrote()
	}
	return 0
}

// Committed is the offset up to which records can be read.
func (l *Log) Committed() int64 {
	if l.pool == nil {
		return l.Appended()
	}
	return l.committed.Load()
}

// Flushed is the offset up to which the log is durable.
func (l *Log) Flushed() int64 { return l.flushed.Load() }

// DurableMs is a time in epoch milliseconds such that every record with an
// earlier store time is durable; 0 before the first sync. If the wall clock is
// set back it follows, with the next sync.
func (l *Log) DurableMs() int64 { return l.durableMs.Load() }

// refuse ends acceptance with err. The first reason stays.
func (l *Log) refuse(err error) { l.refused.CompareAndSwap(nil, &err) }

// Failed reports whether a sync failed.
func (l *Log) Failed() bool {
	r := l.refused.Load()
	return r != nil && errors.Is(*r, ErrSyncFailed)
}

// Stop refuses further appends, ends the services, makes everything appended
// durable and removes the file prepared ahead. Reads go on until Close. The
// error names what is not durable.
func (l *Log) Stop() error {
	l.lock.lock() // after this an append that began before is complete
	l.refuse(ErrClosing)
	l.lock.unlock()

	errs := []error{l.prealloc.Stop()}
	for _, loop := range slices.Backward(l.loops) {
		loop.Stop()
	}
	err := l.Flush()
	l.group.close(err)
	if err != nil {
		errs = append(errs, fmt.Errorf("final flush: %w", err))
	} else {
		errs = append(errs, l.eraseRecycled())
	}
	return errors.Join(errs...)
}

// eraseRecycled erases what a recycled tail shows of an earlier file behind the end of the
// log: a log that was closed in order has only zeros there.
func (l *Log) eraseRecycled() error {
	tail := l.queue.Last()
	if tail == nil || !tail.Recycled() {
		return nil
	}
	return tail.Erase(tail.Wrote(), true, &l.opt.Files)
}

// Close unmaps all files of a log that was stopped, or never started.
// Views that are still held stay valid until their Release.
func (l *Log) Close() error {
	l.queue.Close()
	return l.closePool()
}

func (l *Log) closePool() error {
	if l.pool == nil {
		return nil
	}
	return l.pool.Close()
}
