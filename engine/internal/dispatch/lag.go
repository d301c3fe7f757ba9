package dispatch

import "time"

// A Lag measures how far the consume queues lag behind the commit log.
type Lag struct {
	Bytes    int64 // size of the records that are not dispatched yet
	Messages int64 // upper bound on their number
	Ms       int64 // age of the oldest of them, in milliseconds
}

// lag returns how far the queues are behind the log. It reads one record there.
func (d *Dispatcher) Lag(now time.Time) (lag Lag) {
	// Read in this order, so that what is dispatched meanwhile does not count as waiting.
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
