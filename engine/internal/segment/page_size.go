package segment

import (
	"math"
	"sync/atomic"
	"time"
)

// The kernel writes a huge page only as a whole, so a page should be full before the flush interval
// ends. Huge pages are turned on once the writer fills hugePagesOn of them per interval, and off
// below hugePagesOff.
const hugePagesOn, hugePagesOff = 3, 2

// If the kernel provides no huge pages, asking for one faults in 2 MiB of small pages without a
// pause. The writer must be this many times faster for that to pay.
const noHugePagesFactor = 4

// kernelWritebackTime is about how long the kernel lets a page stay dirty if nothing flushes it.
const kernelWritebackTime = 5 * time.Second

// A pageSize chooses between huge and small pages for the part of a log that is about to be
// written.
type pageSize struct {
	flushEvery      time.Duration
	huge            bool         // new pages are huge
	hugeEndOffset   int64        // log offset up to which pages may be huge
	sharedHuge      atomic.Bool  // a copy of huge for other goroutines
	bypassEndOffset atomic.Int64 // see Window.ShouldBypassMapping
}

// choose selects huge or small pages for the write rate, and reports whether the choice has
// changed. The kernel writes a huge page only as a whole, so huge pages pay off only if the writer
// fills several of them per flush interval.
//
// For the same reason, a slow writer should use pwrite where the mapping already has huge pages.
// choose sets the log offset up to which it does so; see Window.ShouldBypassMapping.
func (p *pageSize) choose(rate *writeRate, hugePagesFail bool) (changed bool) {
	if rate.slow() {
		p.bypassEndOffset.Store(p.hugeEndOffset) // use pwrite until the writer is past the existing huge pages
	} else {
		p.bypassEndOffset.Store(0) // every write goes through the mapping
	}
	flushInterval := min(p.flushEvery, kernelWritebackTime)
	hugePagesPerFlush := rate.bytesPerSecond * flushInterval.Seconds() / hugePageBytes
	if hugePagesFail {
		hugePagesPerFlush /= noHugePagesFactor
	}
	wasHuge := p.huge
	if wasHuge { // the threshold for switching off is lower, which keeps the choice stable
		p.huge = hugePagesPerFlush >= hugePagesOff
	} else {
		p.huge = hugePagesPerFlush >= hugePagesOn
	}
	p.sharedHuge.Store(p.huge)
	return p.huge != wasHuge
}

// UsesHugePages reports whether the writer is fast enough to get huge pages. It is safe for
// concurrent use.
func (w *Window) UsesHugePages() bool { return w.pages.sharedHuge.Load() }

// ShouldBypassMapping reports whether size bytes at a log offset should be written with pwrite
// instead of through the mapping. It never blocks. Only the writer may call it, once per write.
//
// It returns true for a writer that has slowed down but is still within huge pages. A write through
// the mapping would make the next flush write a whole huge page. pwrite dirties only the changed
// blocks.
func (w *Window) ShouldBypassMapping(offset, size int64) bool {
	if offset >= w.pages.bypassEndOffset.Load() {
		return false
	}
	// pwrite is too slow for a burst, and the background service would notice the burst too late.
	// So measure the rate here too.
	earlierBytes := w.bypassRate.offset // the total size of the writes measured so far
	totalBytes := earlierBytes + size
	w.bypassRate.observe(totalBytes, time.Now())
	return w.bypassRate.slow()
}

// updateAdvice keeps the madvise advice up to date for tail, the file being written, and for the
// next file. Each file is advised once, and again whenever the write rate calls for another page
// size. It returns true if huge pages are configured but the writer is too slow for them.
func (w *Window) updateAdvice(tail *File) (tooSlowForHugePages bool) {
	o := w.queue.opt
	sizeFollowsRate := o.WriteAdvice == AdviseHugePage && !o.preparesWholeFile()
	if sizeFollowsRate {
		changed := w.pages.choose(&w.writer, o.OptionalCalls.neverWorks(HugePages))
		if changed {
			w.advisedTo = 0 // advise all files again
		}
	}
	const throughLastFile = math.MaxInt64
	firstUnadvisedOffset := max(w.advisedTo, tail.base)
	w.eachFile(firstUnadvisedOffset, throughLastFile, func(f *File, _, _ int64) {
		f.adviseWriting(o)
		if sizeFollowsRate {
			f.advisePageSize(w.pages.huge)
		}
		w.advisedTo = f.End()
	})
	return sizeFollowsRate && !w.pages.huge
}

// requestSmallPages asks the kernel to cache the pages ahead of the writer, up to the log offset
// endOffset. That is cheaper than a fault for each page.
//
// The kernel's own read-ahead is off, because it could allocate huge pages. An explicit request
// allocates only small, clean pages.
func (w *Window) requestSmallPages(endOffset int64) {
	startOffset := max(w.requestedTo, w.populatedTo) // skip pages already requested or prefaulted
	w.eachFile(startOffset, endOffset, func(f *File, pos, n int64) {
		for piecePos, pieceLen := range w.pacedPieces(f, pos, n) {
			f.StartLoading(piecePos, piecePos+pieceLen)
		}
		w.requestedTo = f.base + pos + n
	})
}
