package segment

import (
	"errors"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

// A state records how far the deletion or closing of a file has progressed. The package comment has
// a diagram. States only advance, with one exception: deleting a file that was already shut down
// moves it back to the unlinkPending state.
type state uint8

const (
	serving       state = iota // in normal use
	unlinkPending              // Destroy was called, but the file is not deleted yet
	unnamed                    // deleted, or kept on disk after Shutdown
	unmapped                   // no readers and no mapping
	closed                     // all resources released
)

// An action is the group of system calls that moves a file from one teardown state to the next.
type action int

const (
	noAction   action = iota
	removeName        // unlink the file
	unmap             // remove the mapping
	closeFile         // close the descriptor, which frees the blocks
	markClosed        // no system call, because the file was never opened
)

// runsInDestroy reports whether this cleanup action runs on the goroutine that calls Destroy. All
// other actions are left to the Reaper, the background service that unmaps and closes files.
func (a action) runsInDestroy() bool { return a == removeName }

// An actor is the role in which a goroutine performs teardown actions.
type actor int

const (
	// destroyCaller deletes the file. A failure is returned, and the next call tries again.
	destroyCaller actor = iota
	// reaperOrLastReader unmaps and closes the file. A failure is saved for Destroy to return.
	reaperOrLastReader
)

// conditions holds the facts, other than its state, that determine a file's next teardown action.
type conditions struct {
	unreferenced bool
	opened       bool // the file is mapped; files of a LazyOpen list may not be
}

// nextAction returns the next action needed to release a file in state s, and the state that the
// action leads to. The action is noAction if the file is fully released, or if the file must
// first wait for Destroy or for its last reader.
func nextAction(s state, file conditions) (step action, nextState state) {
	switch {
	case s == unlinkPending:
		return removeName, unnamed
	case s == unnamed && file.unreferenced && !file.opened:
		return markClosed, closed
	case s == unnamed && file.unreferenced:
		return unmap, unmapped
	case s == unmapped:
		return closeFile, closed
	}
	return noAction, s
}

// teardown tracks the release of a file's resources after the first Destroy or Shutdown. Only one
// goroutine at a time may perform a cleanup action, such as unmapping, and it does not hold mu
// meanwhile. mu is also held while a file is opened on first use.
type teardown struct {
	shrinkFile       *os.File    // used only by the action in progress; see openForShrink
	destroyRequested atomic.Bool // Destroy or RejectReaders was called

	mu          sync.Mutex
	state       state      // guarded by mu
	stepRunning bool       // guarded by mu
	requestedAt *time.Time // set once, under mu and before destroyRequested
	err         error      // guarded by mu; errors from unmapping and closing
}

// nextTeardownStep returns the file's next teardown action and the resulting state. The caller
// holds the teardown mutex.
func (f *File) nextTeardownStep() (step action, nextState state) {
	t := &f.teardown
	return nextAction(t.state, conditions{
		unreferenced: f.refs.allReleased(),
		opened:       f.opened.Load(),
	})
}

// runTeardownStep performs the next action needed to release the file, if that action belongs to
// the given role. A destroyCaller unlinks the file. A reaperOrLastReader unmaps and closes it.
// Nothing is done while another action is in progress.
//
// acted is true if an action was attempted, even if it failed.
func (f *File) runTeardownStep(role actor) (acted bool, freedBytes int64, err error) {
	isDestroyCaller := role == destroyCaller
	t := &f.teardown
	t.mu.Lock()
	step, nextState := f.nextTeardownStep()
	forOtherRole := step.runsInDestroy() != isDestroyCaller
	if step == noAction || t.stepRunning || forOtherRole {
		t.mu.Unlock()
		return false, 0, nil
	}
	t.stepRunning = true
	t.mu.Unlock()

	freedBytes, err = f.perform(step)
	t.mu.Lock()
	t.stepRunning = false
	if isDestroyCaller && err != nil { // keep the state, so that the next Destroy retries
		t.mu.Unlock()
		return true, 0, err
	}
	t.err = errors.Join(t.err, err) // unmapping and closing are not retried; Destroy reports this
	t.state = nextState
	t.mu.Unlock()
	if nextState == closed && f.teardown.destroyRequested.Load() {
		f.reportPhase(PhaseTotal, *t.requestedAt, noPause)
	}
	return true, freedBytes, nil
}

// tearDown unmaps and closes the file, unless readers still hold it. It returns the number of
// disk bytes freed.
func (f *File) tearDown() (freedBytes int64) {
	for {
		acted, n, _ := f.runTeardownStep(reaperOrLastReader) // errors are saved for Destroy
		if !acted {
			return freedBytes
		}
		freedBytes += n
	}
}

// scheduleTeardown arranges for the file to be unmapped and closed, if that is now possible. A
// deleted file is passed to the background Reaper. A file whose log is merely closing is handled
// immediately. Nothing is scheduled if Destroy itself will take the next step.
func (f *File) scheduleTeardown() {
	f.teardown.mu.Lock()
	step, _ := f.nextTeardownStep()
	f.teardown.mu.Unlock()
	if step == noAction || step.runsInDestroy() {
		return
	}
	if f.Destroying() {
		f.opt.Reaper.submit(f)
	} else {
		f.tearDown()
	}
}

// release releases a reference that refs.tryAcquire has given.
func (f *File) release() {
	if f.refs.release() {
		f.onLastRelease()
		f.scheduleTeardown()
	}
}

// onLastRelease reports the wait for readers. It runs once,
// when the last reference is released, possibly on a reader's goroutine.
func (f *File) onLastRelease() {
	if f.teardown.destroyRequested.Load() {
		f.reportPhase(PhaseWait, *f.teardown.requestedAt, noPause)
	}
}
