package mmap

import (
	"errors"
	"fmt"
	"sync/atomic"

	"golang.org/x/sys/unix"
)

// Advice is an madvise(2) hint that tells the kernel how a range of a mapping will be accessed. The
// hints affect only performance; they never change the data in a mapped file.
type Advice string

const (
	// Normal selects the kernel's default read-ahead.
	Normal Advice = "normal"
	// Random disables read-ahead.
	Random Advice = "random"
	// WillNeed starts reading the range into the page cache.
	WillNeed Advice = "willneed"
	// DontNeed removes the pages from this mapping's page tables, so the next access faults them in
	// again. It affects only pages that lie entirely within the range.
	DontNeed Advice = "dontneed"
	// HugePage asks the kernel to back the range with huge pages if the file system supports them.
	HugePage Advice = "hugepage"
	// SmallPage cancels HugePage. Huge pages that are already in use are not split.
	SmallPage Advice = "smallpage"
)

// PopulateMode selects whether Region.Populate prepares pages for reading or for writing.
type PopulateMode string

const (
	// PopulateRead maps the pages for reading, and loads them from storage if necessary.
	PopulateRead PopulateMode = "populate read"
	// PopulateWrite maps the pages for writing and marks them dirty. Writes to a page then cause no
	// page fault until the kernel next writes that page back.
	PopulateWrite PopulateMode = "populate write"
)

func (r *region) Advise(off, n int64, a Advice) error {
	return r.withRange("advise "+string(a), off, n, func(mem []byte) error {
		number, known := adviceNumbers[a]
		if !known {
			return errors.ErrUnsupported
		}
		if a == DontNeed {
			mem = r.wholePages(off, n)
			if len(mem) == 0 {
				return nil
			}
		}
		return retry(func() error { return unix.Madvise(mem, number) })
	})
}

func (r *region) Populate(off, n int64, m PopulateMode) error {
	return r.withRange(string(m), off, n, func(mem []byte) error {
		if err := retry(func() error { return populate(mem, m) }); err != nil {
			return populateError(err)
		}
		if populateWorks.Load() {
			return nil
		}
		if lastPageAbsent(mem) {
			return fmt.Errorf("%w: madvise succeeded, but the pages are not in memory", errors.ErrUnsupported)
		}
		populateWorks.Store(true)
		return nil
	})
}

// lastPageAbsent reports whether the last page of mem is known not to be in memory.
func lastPageAbsent(mem []byte) bool {
	var state [1]byte
	err := mincore(mem[pageStart(int64(len(mem)-1)):], state[:])
	return err == nil && state[0]&residentBit == 0
}

// populateWorks says that a call has been seen to have an effect. Some emulators ignore all of
// them.
var populateWorks atomic.Bool

// populateError marks EINVAL from madvise as errors.ErrUnsupported. The range has already been
// validated, so EINVAL means that the kernel does not support MADV_POPULATE_*.
func populateError(err error) error {
	if errors.Is(err, unix.EINVAL) {
		return fmt.Errorf("%w: %w (needs Linux 5.14)", err, errors.ErrUnsupported)
	}
	return err
}

// wholePages returns the pages that lie entirely within the given range, which must be valid. The
// last page of the mapping counts as whole even if the file ends in the middle of it.
func (r *region) wholePages(off, n int64) []byte {
	start := roundUpToPage(off)
	end := off + n
	if end != int64(len(r.mem)) {
		end = pageStart(end)
	}
	if start >= end {
		return nil
	}
	return r.mem[start:end]
}
