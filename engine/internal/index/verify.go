package index

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"

	"commitlab/engine/internal/segment"
)

// An empty slot and the end of a chain are both stored as zeros, so a zeroed sector looks like keys
// that were never added. The checks in this file tell the two apart. They read much of an index
// file, so they run only if there is a reason for doubt.

// A slotCheck holds the result of the one check of a full file's slots.
type slotCheck struct {
	passed atomic.Bool
	mu     sync.Mutex // held during the check
	fault  error      // guarded by mu
}

// zeroRunBytes is the size of the aligned run of zeros that makes an empty slot doubtful. It lies in
// one sector and in the slot's CPU cache line. A full file rarely has such a run, unless it has few
// distinct keys.
const zeroRunBytes = 64

// checkEmptySlot returns a fault if a slot of a full file may be empty only because it was zeroed.
// mapped is a view of the whole file. It is safe for concurrent use, and may cause a memory fault.
func (f *File) checkEmptySlot(mapped []byte, slot int) (fault, err error) {
	check := &f.slotCheck
	if check.passed.Load() {
		return nil, nil
	}
	from := f.layout.slotPosition(slot) &^ (zeroRunBytes - 1)
	run := mapped[from:min(from+zeroRunBytes, len(mapped))]
	if f.slotsAreCold.Load() {
		run = f.readCold(run, from)
	}
	if !allZero(run) {
		return nil, nil
	}
	check.mu.Lock()
	defer check.mu.Unlock()
	if check.fault == nil && !check.passed.Load() {
		if check.fault, err = f.checkSlots(); err != nil {
			return nil, err
		}
		check.passed.Store(check.fault == nil)
	}
	return check.fault, nil
}

// checkSlots is like Reader.checkSlots, but reads no holes of a sparse file.
func (f *File) checkSlots() (fault, err error) {
	extents, err := f.seg.DataExtents(HeaderBytes, f.layout.slotsEnd())
	if err != nil {
		return nil, err
	}
	return Reader{f.seg, f.layout}.checkSlots(f.Header(), extents)
}

// checkSlots returns a fault if the file has lost slots. It counts the used slots in the given
// ranges of the file, and reads the items only if the header h gives another number. That alone is no
// fault, because RocketMQ before 4.7.1 counts items instead. Nobody may be writing the file.
func (r Reader) checkSlots(h Header, extents []segment.Extent) (fault, err error) {
	var usedSlots int32
	for _, e := range extents {
		err := r.each(e.From, int(e.To-e.From)/SlotBytes, SlotBytes, func(_ int, b []byte) {
			if n := int32(binary.BigEndian.Uint32(b)); n > noItem && n < h.Count {
				usedSlots++
			}
		})
		if err != nil {
			return nil, err
		}
	}
	if usedSlots == h.UsedSlots {
		return nil, nil
	}
	return r.checkChains(h)
}

// checkChains reads the whole file, and returns the first contradiction among its slots and items.
// Nobody may be writing the file.
func (r Reader) checkChains(h Header) (fault, err error) {
	const unfinished = false
	_, _, err = r.auditChains(h, unfinished, func(what string) {
		if fault == nil {
			fault = errors.New(what)
		}
	})
	return fault, err
}

// CheckChainEnd returns a fault if the chain of a slot may end only because a sector was zeroed. last
// is the number of the chain's oldest item, or 0 if the slot is empty. Nobody may be writing the file.
func (r Reader) CheckChainEnd(h Header, slot, last int) (fault, err error) {
	if h.items() > r.Layout.capacity() {
		return fmt.Errorf("the header counts %d items, but only %d fit", h.items(), r.Layout.capacity()), nil
	}
	// The zero that ends the chain is the slot, or the last field of the item.
	position := r.Layout.slotPosition(slot)
	if last != noItem {
		position = r.Layout.itemPosition(last) + previousAt
	}
	run := make([]byte, zeroRunBytes)
	n, err := r.File.ReadAt(run, int64(position&^(zeroRunBytes-1)))
	switch {
	case err != nil && !errors.Is(err, io.EOF):
		return nil, err
	case !allZero(run[:n]):
		return nil, nil
	case last != noItem:
		return r.checkChains(h)
	default:
		return r.checkSlots(h, []segment.Extent{{From: HeaderBytes, To: r.Layout.slotsEnd()}})
	}
}

// checkBeforeUse returns the faults of a durable file that a search could not detect later. A new
// item hides that its slot was lost, and the last item has no successor that shows a zeroed sector.
// It may cause a memory fault.
func (f *File) checkBeforeUse() (fault, err error) {
	itemsEnd := f.layout.itemPosition(f.Len() + 1)
	if f.spansSectors(f.Len()) && allZero(f.mapped[itemsEnd&^(sectorBytes-1):itemsEnd]) {
		return Reader{f.seg, f.layout}.checkChains(f.Header())
	}
	if !f.full.Load() {
		return f.checkSlots()
	}
	return nil, nil
}

func allZero(b []byte) bool { return !slices.ContainsFunc(b, func(c byte) bool { return c != 0 }) }
