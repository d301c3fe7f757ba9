package segment

import "sync/atomic"

// A lifetime counts the references to a file. Exactly one call of release or shutdown reports
// that it has released the last one.
//
//	state = references<<1 | closed
//
// The file's owner holds the first reference, which shutdown releases.
type lifetime struct {
	state atomic.Int64
}

const (
	closedBit    = 1
	oneReference = 2
)

func (l *lifetime) init() { l.state.Store(oneReference) }

// tryAcquire acquires a reference. It returns false if the file has been shut down.
func (l *lifetime) tryAcquire() bool {
	for {
		s := l.state.Load()
		if s&closedBit != 0 {
			return false
		}
		if l.state.CompareAndSwap(s, s+oneReference) {
			return true
		}
	}
}

// release releases a reference, and reports whether it was the last one. It panics if there are
// more releases than references.
func (l *lifetime) release() (last bool) {
	state := l.state.Add(-oneReference)
	if state < closedBit { // the count is negative, or has reached 0 before shutdown
		panic("segment: a file reference was released more often than it was acquired")
	}
	return state == closedBit
}

// shutdown rejects new references and releases the owner's reference. It reports whether this was
// the first call, and whether it has released the last reference.
func (l *lifetime) shutdown() (first, last bool) {
	for {
		state := l.state.Load()
		if state&closedBit != 0 {
			return false, false
		}
		closedWithoutOwner := (state | closedBit) - oneReference
		if l.state.CompareAndSwap(state, closedWithoutOwner) {
			return true, state == oneReference
		}
	}
}

// available reports whether the file still accepts new references.
func (l *lifetime) available() bool { return l.state.Load()&closedBit == 0 }

// onlyOwner reports whether the file is in use and only its owner holds a reference.
func (l *lifetime) onlyOwner() bool { return l.state.Load() == oneReference }

// allReleased reports whether the file has been shut down and all references have been released.
func (l *lifetime) allReleased() bool { return l.state.Load() == closedBit }
