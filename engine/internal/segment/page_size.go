package segment

import (
	"math"
	"sync/atomic"
	"time"
)

// The kernel writes a huge page only as a whole, so a flush waits until the writer has left its
// page. Huge pages are turned on once a flush covers hugePagesOn of them. The wait is then a tenth
// of the flush interval. They are turned off when a flush covers fewer than hugePagesOff.
const hugePagesOn, hugePagesOff = 10, 8

// kernelWritebackTime is about how long the kernel lets a page stay dirty if nothing flushes it.
const kernelWritebackTime = 5 * time.Second

// A pageSize chooses between huge and small pages for the part of a log that is about to be
// written.
type pageSize struct {
	flushEvery time.Duration
	huge       bool         // new pages are huge
	hugeTo     int64        // log offset up to which pages may be huge
	hugeNow    atomic.Bool  // a copy of huge for other goroutines
	bypassTo   atomic.Int64 // see Window.Bypass
}

// choose selects huge or small pages for the write rate, and reports whether the choice has
// changed. Separate thresholds for switching on and off keep the choice stable.
// It also sets the log offset up to which writes bypass the mapping.
func (p *pageSize) choose(rate *writeRate) (changed bool) {
	if rate.slow() { // a slow writer uses pwrite for the remaining huge pages; see Window.Bypass
		p.bypassTo.Store(p.hugeTo)
	} else {
		p.bypassTo.Store(0) // every write goes through the mapping
	}
	interval := min(p.flushEvery, kernelWritebackTime)
	pagesPerFlush := rate.perSecond * interval.Seconds() / hugePageBytes
	wasHuge := p.huge
	if wasHuge {
		p.huge = pagesPerFlush >= hugePagesOff
	} else {
		p.huge = pagesPerFlush >= hugePagesOn
	}
	p.hugeNow.Store(p.huge)
	return p.huge != wasHuge
}

// HugePages reports whether the writer is fast enough to get huge pages. It is safe for concurrent
// use.
func (w *Window) HugePages() bool { return w.pages.hugeNow.Load() }

// Bypass reports whether size bytes at a log offset should be written with pwrite instead of
// through the mapping. It returns true for a writer that has slowed down but is still within huge
// pages. Writing through the mapping would make every flush write a whole huge page, whereas pwrite
// dirties only the changed blocks.
//
// pwrite is too slow for a burst, and Step notices a burst late, so Bypass measures the write rate
// itself. It never blocks. Only the writer may call it, once per write.
func (w *Window) Bypass(offset, size int64) bool {
	if offset >= w.pages.bypassTo.Load() {
		return false
	}
	totalBytes := w.bypassRate.offset + size // this rate counts only the writes that get here
	w.bypassRate.observe(totalBytes, time.Now())
	return w.bypassRate.slow()
}

// advise chooses the page size, and applies the madvise advice for writing to tail and the next
// file. It returns true if huge pages are configured but the writer is too slow for them.
func (w *Window) advise(tail *File) (smallPages bool) {
	o := w.queue.opt
	sizeFollowsRate := o.WriteAdvice == AdviseHugePage && !o.preparesWholeFile()
	if sizeFollowsRate {
		changed := w.pages.choose(&w.writer)
		if changed {
			w.advisedTo = 0 // advise all files again
		}
	}
	const throughLastFile = math.MaxInt64
	w.eachFile(max(w.advisedTo, tail.base), throughLastFile, func(f *File, _, _ int64) {
		f.adviseWriting(o)
		if sizeFollowsRate {
			f.advisePages(w.pages.huge)
		}
		w.advisedTo = f.End()
	})
	return sizeFollowsRate && !w.pages.huge
}

// requestSmallPages brings the pages ahead of the writer into the page cache, up to endOffset. It
// replaces the kernel's read-ahead, which is off because it could allocate huge pages. An explicit
// request allocates only small, clean pages, and is cheaper than a fault for each.
func (w *Window) requestSmallPages(endOffset int64) {
	w.eachFile(max(w.requestedTo, w.populatedTo), endOffset, func(f *File, pos, n int64) {
		for piecePos, pieceLen := range w.pieces(f, pos, n) {
			f.Request(piecePos, piecePos+pieceLen)
		}
		w.requestedTo = f.base + pos + n
	})
}
