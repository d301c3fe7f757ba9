package scenario

import (
	"errors"
	"sync/atomic"
	"testing"

	. "commitlab/engine"
	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap/mmaptest"
)

// A seam is a simulated disk for a store, backed by a Heap. Its rule can observe, delay or fail
// calls.
type seam struct{ *mmaptest.Heap }

func newSeam(t testing.TB) *seam { return &seam{newHeap(t)} }

var errPowerOff = errors.New("the power is off")

// powerOffAt lets the first n-1 disk calls succeed and fails all later ones. off reports whether
// call n was reached.
func (s *seam) powerOffAt(n int) (off *atomic.Bool) {
	off = new(atomic.Bool)
	var calls atomic.Int64
	s.SetRule(func(op mmaptest.Op, _ string) error {
		if op.MemoryOnly() || calls.Add(1) < int64(n) {
			return nil
		}
		off.Store(true)
		return errPowerOff
	})
	return off
}

// options returns o changed to use this simulated disk.
func (s *seam) options(o Options) Options {
	o = withSystem(o, s)
	return small(o)
}

var _ segment.Disk = (*seam)(nil)
