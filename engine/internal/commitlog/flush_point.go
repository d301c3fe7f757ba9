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

// awaitEndOfHugePage waits until the writer has left its huge page, and returns the last point that
// it saw in that page. A flush of the writer's page would write it twice. It would also cause a
// page fault in the next append, which can wait for the file system's journal.
//
// Huge pages are used only while the writer crosses one in an eighth of the flush interval. If it
// takes longer, or if the disk lags, the result is endOfLog.
func (l *Log) awaitEndOfHugePage() flushPoint {
	mapsHugePages := l.window != nil && l.window.HugePages() && l.pool == nil
	diskLags := l.Committed()-l.Flushed() >= l.policy.bytes+strideBytes
	if !mapsHugePages || l.opt.SyncFlush || diskLags {
		return endOfLog
	}
	deadline := time.Now().Add(min(l.opt.FlushInterval/8, mostPageWait))
	last := l.currentPoint()
	for time.Now().Before(deadline) {
		time.Sleep(PulseInterval)
		next := l.currentPoint()
		if l.strideStart(next.offset) > last.offset {
			return last
		}
		last = next
	}
	return endOfLog
}

func (l *Log) currentPoint() flushPoint {
	ms := l.publishedMs() // first, so that the offset covers it
	return flushPoint{l.Committed(), ms}
}

// strideStart returns the log offset at which the huge page that contains offset starts.
func (l *Log) strideStart(offset int64) int64 {
	pos := offset % l.opt.Files.FileBytes
	return offset - pos%strideBytes
}
