package commitlog

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/putwait"
	"commitlab/engine/internal/segment"
)

// retryAfter is how long to wait before trying again after a log file could not be created. During
// this delay, preallocator.Take returns the previous error, unless a full disk has gained space.
const retryAfter = 100 * time.Millisecond

// noFile is the value of preallocator.wantedBase while no file is requested.
const noFile = -1

// preallocator is the background service that creates the next file while the current one is
// being written, so that the appender gets a file that is already allocated, mapped and locked.
type preallocator struct {
	log  *Log
	wake func() // called when Step has work to do

	mu                  sync.Mutex
	wantedBase          int64           // guarded by mu; log offset of the file to create, or noFile
	postponedBy         *segment.File   // guarded by mu; the current file, until the next is due
	readyFile           *segment.File   // guarded by mu; created and not yet taken
	createErr           error           // guarded by mu; error of the last attempt
	freedFilesAtAttempt int64           // guarded by mu; Reaper.FreedFiles before the last attempt
	retryAt             time.Time       // guarded by mu; earliest time of the next attempt
	filesToUnlock       []*segment.File // guarded by mu; full files still to be unlocked
	attemptDone         chan struct{}   // guarded by mu; closed and replaced by wakeWaiters
	stopped             bool            // guarded by mu
}

func newPreallocator(l *Log) *preallocator {
	return &preallocator{log: l, wake: l.services.Prealloc.Waker.Wake, wantedBase: noFile, attemptDone: make(chan struct{})}
}

// Name implements service.Service.
func (p *preallocator) Name() string { return "prealloc" }

// Step reserves more blocks for the current file, unlocks the pages of files that have become full,
// and creates the next file if it is due. It returns the number of files unlocked or created.
func (p *preallocator) Step(now time.Time) (int, error) {
	if err := p.allocateAhead(); err != nil {
		return 0, err
	}
	p.mu.Lock()
	fullFiles := p.filesToUnlock
	p.filesToUnlock = nil
	base := p.wantedBase
	shouldCreate := p.needsFile() && !p.stopped && !now.Before(p.retryAt)
	p.mu.Unlock()
	for _, f := range fullFiles {
		if err := unlockPages(f); !errors.Is(err, segment.ErrClosed) { // unmapping unlocks too
			p.log.opt.Files.OptionalCalls.Record("munlock", err, "pages stay locked until the file is unmapped")
		}
	}
	if !shouldCreate {
		return len(fullFiles), nil
	}
	createdFiles, err := p.createNext(base, now)
	return len(fullFiles) + createdFiles, err
}

// needsFile reports whether the next file should be created now. The caller holds mu.
func (p *preallocator) needsFile() bool {
	requested := p.wantedBase != noFile
	due := requested && p.postponedBy == nil
	return due && p.readyFile == nil
}

// createNext creates the file at the log offset base, stores the result for Take, and wakes the
// waiting appender. It returns 1 if a file has become ready, and otherwise 0.
func (p *preallocator) createNext(base int64, now time.Time) (createdFiles int, err error) {
	freedFiles := p.log.opt.Files.Reaper.FreedFiles() // lets Take retry early if space is freed from now on
	file, err := p.log.createFile(base)

	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stopped { // Stop was called while the file was being created
		if err != nil {
			return 0, err
		}
		_, err = file.Destroy()
		return 0, err
	}
	p.readyFile = file
	p.createErr = err
	p.freedFilesAtAttempt = freedFiles
	p.wakeWaiters()
	if err != nil {
		p.retryAt = now.Add(retryAfter)
		return 0, err
	}
	return 1, nil
}

// allocateAhead allocates more disk blocks for p.postponedBy, the file being written. While that
// field is set, the creation of the next file is postponed. allocateAhead clears the field once it
// is time to create that file.
func (p *preallocator) allocateAhead() error {
	p.mu.Lock()
	f := p.postponedBy
	p.mu.Unlock()
	if f == nil {
		return nil
	}
	nextFileDue, err := f.AllocateAhead(p.log.appendPosition(f)) // nextFileDue is valid even after an error
	p.mu.Lock()
	defer p.mu.Unlock()
	stillPostponed := p.postponedBy == f // may have changed while mu was released
	if nextFileDue && !p.justRolledTo(f) && stillPostponed {
		p.postponedBy = nil
	}
	return err
}

// justRolledTo reports whether the log has only just moved on from a full file to f. The oldest
// file is often deleted at that moment. Creating the next file should then wait, because its syncs
// would delay the deletion. The result is always false for a small file.
func (p *preallocator) justRolledTo(f *segment.File) bool {
	const largeFileBytes = 8 * StrideBytes
	hasPredecessor := f.Base() > 0
	large := f.Size() >= largeFileBytes
	return hasPredecessor && large && p.log.appendPosition(f) < StrideBytes
}

// wakeWaiters wakes all goroutines waiting in Take. The caller holds mu.
func (p *preallocator) wakeWaiters() {
	close(p.attemptDone)
	p.attemptDone = make(chan struct{})
}

// RequestAfter asks the background service to create the file after tail, or the first file if tail
// is nil. The creation is postponed if tail has only a part of its disk blocks, or if the writer
// has only just entered it. Step ends the postponement, so it must be called as tail grows.
func (p *preallocator) RequestAfter(tail *segment.File) {
	p.mu.Lock()
	p.wantedBase = 0 // the first file
	p.postponedBy = nil
	if tail != nil {
		p.wantedBase = tail.End()
		if !tail.HasBlocksTo(tail.Size()) || p.justRolledTo(tail) {
			p.postponedBy = tail
		}
	}
	p.mu.Unlock()
	p.wake()
}

// Idle reports whether no log file is currently being created in the background.
func (p *preallocator) Idle() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return !p.needsFile() || p.createErr != nil
}

// peekReady returns the file that the next Take will return, or nil if it has not been created yet.
func (p *preallocator) peekReady() *segment.File {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.readyFile
}

// Take returns the file that starts at the log offset base. It waits for the background service to
// create the file. If the creation fails, Take returns the error, and a later call tries again.
func (p *preallocator) Take(base int64, d *putwait.Deadline) (*segment.File, error) {
	alreadyRequested := false
	for {
		file, attemptDone, err := p.takeOrRequest(base, alreadyRequested)
		if err != nil {
			return nil, err
		}
		if file != nil {
			return file, nil
		}
		alreadyRequested = true
		began := time.Now()
		p.wake()
		select {
		case <-attemptDone:
			d.RecordWait(putwait.NextFile, began)
		case <-d.Done():
			d.RecordWait(putwait.NextFile, began)
			return nil, d.Err(putwait.NextFile)
		}
	}
}

// takeOrRequest is the non-blocking part of Take. Exactly one of its results is not nil:
//   - file, if the file at the log offset base is ready.
//   - attemptDone, if the file has been requested. It is closed after the attempt to create it.
//   - err, if the file cannot be provided, usually because a recent attempt has failed.
//
// alreadyRequested means that the caller has waited for an attempt and now wants its outcome.
func (p *preallocator) takeOrRequest(
	base int64, alreadyRequested bool,
) (file *segment.File, attemptDone <-chan struct{}, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stopped {
		return nil, nil, ErrClosing
	}
	if file := p.readyFile; file != nil {
		if file.Base() != base {
			return nil, nil, fmt.Errorf("the preallocated file starts at log offset %d, expected %d",
				file.Base(), base)
		}
		p.readyFile = nil
		p.wantedBase = noFile
		return file, nil, nil
	}
	p.wantedBase = base
	p.postponedBy = nil // the file is needed now, so stop postponing it
	// Report a recent failure instead of retrying, unless a full disk has gained space since.
	attemptIsRecent := alreadyRequested || time.Now().Before(p.retryAt)
	spaceFreedSince := fsutil.IsDiskFull(p.createErr) && p.log.opt.Files.Reaper.FreedFiles() > p.freedFilesAtAttempt
	if p.createErr != nil && attemptIsRecent && !spaceFreedSince {
		return nil, nil, p.createErr
	}
	// Let the next Step try at once.
	p.createErr = nil
	p.retryAt = time.Time{}
	return nil, p.attemptDone, nil
}

// UnlockFullFile makes the next Step release the memory lock of a file that the writer has left.
func (p *preallocator) UnlockFullFile(f *segment.File) {
	if !p.log.opt.MemoryLock {
		return
	}
	p.mu.Lock()
	p.filesToUnlock = append(p.filesToUnlock, f)
	p.mu.Unlock()
	p.wake()
}

// Stop rejects further requests and deletes the preallocated file if it was never taken.
func (p *preallocator) Stop() error {
	p.mu.Lock()
	p.stopped = true
	p.postponedBy = nil
	ready := p.readyFile
	p.readyFile = nil
	p.wakeWaiters()
	p.mu.Unlock()
	if ready == nil {
		return nil
	}
	_, err := ready.Destroy()
	return err
}
