package commitlog

import (
	"math"
	"time"
)

// A flushPoint is the end of a record at which a flush stops.
type flushPoint struct {
	offset int64
	ms     int64 // all records with an earlier store time lie before the offset
}

// endOfLog lets a flush cover all records.
var endOfLog = flushPoint{math.MaxInt64, math.MaxInt64}

// mostPageWait limits awaitEndOfHugePage if the flush interval is long.
const mostPageWait = 100 * time.Millisecond

// awaitEndOfHugePage waits until the writer has moved on to its next huge page, and returns a flush
// point in the finished page. Flushing the writer's current page would write that page twice. It
// would also cause a page fault in the next append, which can wait for the file system's journal.
//
// The result is endOfLog if no huge pages are in use, if the flush is urgent, or if the wait times
// out. A writer that is fast enough for huge pages crosses one in an eighth of the flush interval.
func (l *Log) awaitEndOfHugePage() flushPoint {
	mapsHugePages := l.window != nil && l.window.HugePages() && l.pool == nil
	diskLags := l.Committed()-l.Flushed() >= l.policy.bytes+strideBytes
	urgent := l.opt.SyncFlush || diskLags
	if !mapsHugePages || urgent {
		return endOfLog
	}
	timePerPage := l.opt.FlushInterval / 8
	deadline := time.Now().Add(min(timePerPage, mostPageWait))
	lastInPage := l.currentPoint()
	for time.Now().Before(deadline) {
		time.Sleep(PulseInterval)
		current := l.currentPoint()
		leftPage := l.strideStart(current.offset) > lastInPage.offset
		if leftPage {
			return lastInPage
		}
		lastInPage = current
	}
	return endOfLog
}

// currentPoint returns the flush point at the end of the committed records.
func (l *Log) currentPoint() flushPoint {
	ms := l.publishedMs() // read first, so that all older records lie before the offset
	return flushPoint{l.Committed(), ms}
}

// strideStart returns the log offset at which the huge page that contains offset starts.
func (l *Log) strideStart(offset int64) int64 {
	posInFile := offset % l.opt.Files.FileBytes
	return offset - posInFile%strideBytes
}
