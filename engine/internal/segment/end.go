package segment

import (
	"errors"
	"sync"
	"sync/atomic"
	"time"
)

// A state is how far the end of a file has come; see the picture in the package
// comment. It only grows, except that Destroy takes a file that was shut down back to
// retired, to remove its name.
type state int

const (
	serving  state = iota // the log reads and writes the file
	retired               // Destroy was called; the name is still there
	unnamed               // the name is gone, or stays for good after Shutdown
	revoked               // by force: readers see zeros; the descriptor keeps the blocks
	emptied               // by force: the blocks are free; readers hold addresses of zeros
	unmapped              // no reader is left, nor the mapping
	closed                // nothing is left
)

// An action is what leads from one state to the next: some system calls, of which one
// may be slow.
type action int

const (
	nothing      action = iota
	removeName          // unlink or rename, and sync the directory
	replacePages        // exchange the pages under readers for zeros
	unmap               // remove the mapping
	closeFile           // close the descriptor, which frees the blocks
	recycle             // give mapping and descriptor to the Recycler
	forget              // a file that was never opened has neither
)

// ofCaller reports whether the caller of Destroy takes the action. All others are the
// reaper's.
func (a action) ofCaller() bool { return a == removeName || a == replacePages }

// A situation is what else decides about the next action.
type situation struct {
	idle    bool // the last reference is gone
	opened  bool // there are mapping and descriptor; a file of a Late queue may have none
	renamed bool // the file went to the Recycler's directory
	overdue bool // its readers have had their time
}

// next returns the action that is due in a state, and the state that it leads to.
// nothing means that the end waits: for Destroy, or for the last Release.
func next(s state, by situation) (due action, to state) {
	switch {
	case s == retired:
		return removeName, unnamed
	case s == unnamed && by.idle && !by.opened:
		return forget, closed
	case s == unnamed && by.idle && by.renamed:
		return recycle, closed
	case s == unnamed && by.idle:
		return unmap, unmapped
	case s == unnamed && by.overdue && by.opened:
		return replacePages, revoked
	case s == revoked:
		return closeFile, emptied
	case s == emptied && by.idle:
		return unmap, closed
	case s == unmapped:
		return closeFile, closed
	}
	return nothing, s
}

// ending is the end of a file, from the first Destroy or Shutdown on. The only system
// calls under mu are those of the first use of a file. One goroutine at a time takes an
// action; what happens meanwhile, it sees when it looks for the next one.
type ending struct {
	reaper    *Reaper     // immutable; nil: the last Release takes the file down
	destroyed atomic.Bool // Destroy was called: the log begins behind this file

	mu          sync.Mutex
	state       state     // guarded by mu
	acting      bool      // guarded by mu; a goroutine takes an action
	overdue     bool      // guarded by mu; see situation
	offered     bool      // guarded by mu; see OfferRecycling
	recycled    string    // guarded by mu; the path in the Recycler's directory, if it went there
	destroyedAt time.Time // guarded by mu; of the first Destroy, by its caller's clock
	began       time.Time // guarded by mu; the same by the clock of the process
	err         error     // guarded by mu; of giving mapping and descriptor back
}

// due returns the action that is due. The caller holds mu.
func (f *File) due() (due action, to state) {
	e := &f.end
	return next(e.state, situation{idle: f.life.idle(), opened: f.opened.Load(), renamed: e.recycled != "", overdue: e.overdue})
}

// act takes the action that is due, if it is one of the caller of Destroy's, or else
// one of the reaper's, and no other goroutine takes one. It reports whether it did, and
// how many bytes of the disk that freed. An action of the caller's that failed is due
// again; the error of another one is kept for Destroy.
func (f *File) act(asCaller bool) (acted bool, freed int64, err error) {
	e := &f.end
	e.mu.Lock()
	due, to := f.due()
	if due == nothing || e.acting || due.ofCaller() != asCaller {
		e.mu.Unlock()
		return false, 0, nil
	}
	e.acting = true
	recycled, began := e.recycled, e.began
	e.mu.Unlock()

	freed, err = f.perform(due, recycled)
	e.mu.Lock()
	e.acting = false
	if asCaller && err != nil {
		e.mu.Unlock()
		return true, 0, err
	}
	e.err = errors.Join(e.err, err)
	e.state = to
	e.mu.Unlock()
	if to == closed && f.end.destroyed.Load() {
		f.observe(StepTotal, began, f.size)
	}
	return true, freed, nil
}

// takeDown takes the actions of the reaper that are due and returns how many bytes of
// the disk that freed.
func (f *File) takeDown() (freed int64) {
	for {
		acted, n, _ := f.act(false)
		if !acted {
			return freed
		}
		freed += n
	}
}

// handOver gives the file to the reaper if there is something for it to do. A file that
// stays on disk is taken down at once: its log is being closed.
func (f *File) handOver() {
	f.end.mu.Lock()
	due, _ := f.due()
	f.end.mu.Unlock()
	switch {
	case due == nothing || due.ofCaller():
	case f.end.destroyed.Load():
		f.end.reaper.give(f)
	default:
		f.takeDown()
	}
}

// lastRelease runs once, when the last reference is gone. A reader may run it.
func (f *File) lastRelease() {
	if f.stage != nil {
		f.stage.drop()
	}
	if f.end.destroyed.Load() {
		f.end.mu.Lock()
		began := f.end.began
		f.end.mu.Unlock()
		f.observe(StepWait, began, f.size)
	}
	f.handOver()
}
