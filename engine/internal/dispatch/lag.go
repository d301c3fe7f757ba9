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
func (d *Dispatcher) Lag(now time.Time) (lag Lag) {
	// Read the log's counters first, so that records dispatched meanwhile do not count as lag.
	appended, end := d.log.Snapshot().Appends, d.log.Committed()
	done, at := d.records.Load()-d.rebuilt-d.quarantine.missed.Load(), d.Offset()
	if at >= end {
		return Lag{}
	}
	lag = Lag{Bytes: end - at, Messages: max(d.backlog+appended-done, 0)}
	reader, b := batchReader{log: d.log, queues: d.queues, delays: d.delays}, newBatch(1)
	for lag.Ms == 0 && at < end {
		reader.read(b, at, end)
		if len(b.jobs) > 0 {
			lag.Ms = max(now.UnixMilli()-b.jobs[0].record.StoreTimestamp, 1)
		}
		b.view.Release()
		if b.next == at {
			break
		}
		at = b.next
	}
	return lag
}
