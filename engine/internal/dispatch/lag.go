package dispatch

import "time"

// A Lag measures how far the consume queues lag behind the commit log.
type Lag struct {
	Bytes    int64 // size of the records that are not dispatched yet
	Messages int64 // upper bound on their number
	Ms       int64 // age of the oldest of them, in milliseconds
}

// Lag returns the current lag of the consume queues. It reads the first undispatched record to find
// its age.
func (d *Dispatcher) Lag(now time.Time) Lag {
	// Read the log's counters first, so that records dispatched meanwhile do not count as lag.
	appendedSinceOpen := d.log.Snapshot().Appends
	logEnd := d.log.Committed()
	dispatchedSinceOpen := d.recordCount.Load() - d.recordsAtOpen
	dispatchedTo := d.nextOffset.Load()
	if dispatchedTo >= logEnd {
		return Lag{}
	}
	return Lag{
		Bytes:    logEnd - dispatchedTo,
		Messages: max(d.backlogAtOpen+appendedSinceOpen-dispatchedSinceOpen, 0),
		Ms:       d.firstRecordAgeMs(dispatchedTo, logEnd, now),
	}
}

// firstRecordAgeMs returns the age of the first record in the log range [at, end), and at least 1.
// It returns 0 if no record can be read.
func (d *Dispatcher) firstRecordAgeMs(at, end int64, now time.Time) int64 {
	reader := batchReader{log: d.log, queues: d.queues, delays: d.delays}
	b := newBatch(1)
	defer b.view.Release()
	for at < end {
		reader.read(b, at, end)
		if len(b.jobs) > 0 {
			return max(now.UnixMilli()-b.jobs[0].record.StoreTimestamp, 1)
		}
		if b.readNothing() {
			break
		}
		at = b.next // past padding or a skipped range
	}
	return 0
}
