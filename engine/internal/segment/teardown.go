package segment

import (
	"errors"
	"sync"
	"sync/atomic"
	"time"
)

// A state is a stage in the teardown of a file; the package comment has the diagram. States only
// advance, except that Destroy moves a file that was shut down back to retired in order to delete
// it.
type state int

const (
	serving  state = iota // in normal use
	retired               // Destroy was called, but the file is not deleted yet
	unnamed               // deleted, or kept on disk after Shutdown
	revoked               // pages replaced with zeros; the descriptor still holds the blocks
	emptied               // descriptor closed; readers still hold the zero pages
	unmapped              // no readers and no mapping
	closed                // all resources released
)

// An action is the group of system calls that moves a file from one teardown state to the next.
type action int

const (
	nothing      action = iota
	removeName          // unlink or rename, and sync the directory
	replacePages        // replace the pages that readers hold with zeros
	unmap               // remove the mapping
	closeFile           // close the descriptor, which frees the blocks
	recycle             // pass the mapping and descriptor to the Recycler
	forget              // no system call, because the file was never opened
)

// byCaller reports whether the caller of Destroy performs the action. The reaper performs the rest.
func (a action) byCaller() bool { return a == removeName || a == replacePages }

// conditions holds the facts, other than its state, that determine a file's next teardown action.
type conditions struct {
	idle    bool // no references are left
	opened  bool // the file is mapped; files of a Lazy queue may not be
	renamed bool // the file was moved to the Recycler's directory
	overdue bool // the readers' grace period has expired
}

// next returns the next teardown action and the state that results from it. It returns nothing if
// the teardown is complete or must wait for Destroy or for the last Release.
func next(s state, by conditions) (due action, to state) {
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

// teardown tracks the release of a file's resources after the first Destroy or Shutdown. Only one
// goroutine at a time performs an action, and it does so without holding mu. The only system calls
// made under mu are those that open a file on first use.
type teardown struct {
	reaper    *Reaper     // immutable; if nil, the last Release tears the file down
	destroyed atomic.Bool // Destroy or Withdraw was called

	mu          sync.Mutex
	state       state     // guarded by mu
	acting      bool      // guarded by mu; an action is in progress
	overdue     bool      // guarded by mu; the grace period has expired
	offered     bool      // guarded by mu; see OfferRecycling
	recycled    string    // guarded by mu; path in the Recycler's directory, if moved there
	destroyedAt time.Time // guarded by mu; the time passed to the first Destroy
	began       time.Time // guarded by mu; the real time of the first Destroy
	err         error     // guarded by mu; errors from unmapping and closing
}

// due returns the file's next teardown action and the resulting state. The caller holds the
// teardown mutex.
func (f *File) due() (due action, to state) {
	e := &f.teardown
	return next(e.state, conditions{idle: f.life.idle(), opened: f.opened.Load(), renamed: e.recycled != "", overdue: e.overdue})
}

// act performs the next teardown action, provided that no other action is in progress and that the
// action belongs to the given role: the caller of Destroy if asCaller is set, otherwise the reaper.
// It reports whether it acted and how many disk bytes were freed. A failed caller action is
// returned and remains due. The error of a failed reaper action is saved for Destroy to return.
func (f *File) act(asCaller bool) (acted bool, freed int64, err error) {
	e := &f.teardown
	e.mu.Lock()
	due, to := f.due()
	if due == nothing || e.acting || due.byCaller() != asCaller {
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
	if to == closed && f.teardown.destroyed.Load() {
		f.observe(StepTotal, began, f.size)
	}
	return true, freed, nil
}

// tearDown performs all reaper actions that are due and returns the number of disk bytes freed.
func (f *File) tearDown() (freed int64) {
	for {
		acted, n, _ := f.act(false)
		if !acted {
			return freed
		}
		freed += n
	}
}

// scheduleTeardown passes a destroyed file to the reaper if a reaper action is due. A file that was
// only shut down, because its log is closing, is unmapped and closed immediately.
func (f *File) scheduleTeardown() {
	f.teardown.mu.Lock()
	due, _ := f.due()
	f.teardown.mu.Unlock()
	switch {
	case due == nothing || due.byCaller():
	case f.teardown.destroyed.Load():
		f.teardown.reaper.give(f)
	default:
		f.tearDown()
	}
}

// lastRelease runs once, when the last reference is released, possibly on a reader's goroutine.
func (f *File) lastRelease() {
	if f.stage != nil {
		f.stage.drop()
	}
	if f.teardown.destroyed.Load() {
		f.teardown.mu.Lock()
		began := f.teardown.began
		f.teardown.mu.Unlock()
		f.observe(StepWait, began, f.size)
	}
	f.scheduleTeardown()
}
