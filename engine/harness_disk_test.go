package engine

import (
	"errors"
	"sync/atomic"

	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap/mmaptest"
)

// A seam is the Heap under a store. Its rule may watch, wait, or refuse calls.
type seam struct{ *mmaptest.Heap }

func newSeam() *seam { return &seam{mmaptest.NewHeap()} }

var errPowerOff = errors.New("the power is off")

// powerOffAt lets the first n-1 calls to the disk pass and refuses all that follow; off
// reports whether there were that many.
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

// options are o on this seam.
func (s *seam) options(o Options) Options {
	o.mapper, o.disk = s, s
	return small(o)
}

var _ segment.Disk = (*seam)(nil)
