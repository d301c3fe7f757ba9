package commitlog

import (
	"math"
	"time"
)

// A flushPoint is the end of a record at which a flush stops.
type flushPoint struct {
	offset         int64
	storedBeforeMs int64 // all records with an earlier store time lie before the offset
}

// endOfLog lets a flush cover all records.
var endOfLog = flushPoint{math.MaxInt64, math.MaxInt64}

// maxHugePageWait limits awaitEndOfHugePage if the flush interval is long.
const maxHugePageWait = 100 * time.Millisecond

// awaitEndOfHugePage chooses where a background flush should stop. It waits until the writer has
// moved on to its next huge page, and returns the last point that it saw in the finished page. It
// returns endOfLog if no huge pages are in use, if the flush is urgent, or if the wait times out.
//
// Flushing the writer's current page would write that page twice. It would also cause a page fault
// in the next append, which can wait for the file system's journal.
func (l *Log) awaitEndOfHugePage() flushPoint {
	diskLags := l.Committed()-l.Flushed() >= l.policy.thresholdBytes+strideBytes
	urgent := l.opt.SyncFlush || diskLags
	if !l.mapsHugePages() || urgent {
		return endOfLog
	}
	// A writer that is fast enough to be given huge pages fills one within this time.
	timePerPage := l.opt.FlushInterval / 8
	deadline := time.Now().Add(min(timePerPage, maxHugePageWait))
	lastInPage := l.currentPoint()
	for time.Now().Before(deadline) {
		time.Sleep(PulseInterval)
		current := l.currentPoint()
		currentPageStart := l.strideStart(current.offset)
		reachedNextPage := currentPageStart > lastInPage.offset
		if reachedNextPage {
			return lastInPage
		}
		lastInPage = current
	}
	return endOfLog
}

// mapsHugePages reports whether appends are being written to huge pages of the mapping.
func (l *Log) mapsHugePages() bool {
	return l.prefaulter != nil && l.prefaulter.UsesHugePages() && l.transientPool == nil
}

// currentPoint returns the flush point at the end of the committed records.
func (l *Log) currentPoint() flushPoint {
	storedBeforeMs := l.writtenBeforeMs() // read first, so that all older records lie before the offset
	return flushPoint{l.Committed(), storedBeforeMs}
}

// strideStart returns the log offset at which the huge page that contains offset starts.
func (l *Log) strideStart(offset int64) int64 {
	posInFile := offset % l.opt.Files.FileBytes
	return offset - posInFile%strideBytes
}
