package segment

import (
	"math"
	"sync/atomic"
	"time"
)

// The kernel writes a huge page only as a whole, so a flush waits until the writer has left its
// page. Huge pages are used once a flush covers hugePagesOn of them, which makes that wait a tenth
// of the interval, and until it covers less than hugePagesOff.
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

// choose selects the size for a write rate, and reports whether it has changed.
func (p *pageSize) choose(rate *writeRate) (changed bool) {
	if rate.slow() {
		p.bypassTo.Store(p.hugeTo)
	} else {
		p.bypassTo.Store(0)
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

// Bypass reports whether size bytes at the given log offset should be written with pwrite instead
// of through the mapping. That is so if the writer is slow, but still within the huge pages that
// were made while it was fast. A store through the mapping would make every flush write a whole
// huge page, whereas the file system knows which blocks a pwrite has changed.
//
// A pwrite into a huge page is too slow for a burst, which Step notices only after a stride or two,
// so Bypass measures the rate itself. It never blocks. Only the writer may call it, once per write.
func (w *Window) Bypass(offset, size int64) bool {
	if offset >= w.pages.bypassTo.Load() {
		return false
	}
	w.bypassed.observe(w.bypassed.offset+size, time.Now())
	return w.bypassed.slow()
}

// advise applies the advice for writing to the file being written and the next one. It reports
// whether they get small pages because the writer is too slow for huge ones.
func (w *Window) advise(tail *File) (small bool) {
	o := w.queue.opt
	adaptive := o.WriteAdvice == AdviseHugePage && !o.eager()
	if adaptive {
		changed := w.pages.choose(&w.writer)
		if changed {
			w.advised = 0 // advise all files again
		}
	}
	w.eachFile(max(w.advised, tail.base), math.MaxInt64, func(f *File, _, _ int64) {
		f.adviseWriting(o)
		if adaptive {
			f.advisePages(w.pages.huge)
		}
		w.advised = f.End()
	})
	return adaptive && !w.pages.huge
}

// requestSmall brings small pages into the page cache, up to a log offset. Read-ahead is off,
// because it could allocate huge pages too. An explicit request allocates only small, clean ones,
// and costs less than one fault per page.
func (w *Window) requestSmall(to int64) {
	w.eachFile(max(w.requested, w.ahead), to, func(f *File, pos, n int64) {
		for at, piece := range w.pieces(f, pos, n) {
			f.Request(at, at+piece)
		}
		w.requested = f.base + pos + n
	})
}
