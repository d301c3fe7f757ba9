package blockcache

import "time"

const (
	// A sample of the disk's speed covers at least this much time with reads in flight, and enough
	// batches that those in flight at its ends hardly matter.
	sampleTime    = 50 * time.Millisecond
	sampleBatches = 16
	// In each cycle of samples, one reads no gaps and one reads all gaps. Otherwise requests of one
	// size would never show what the disk can do with another.
	cycleSamples             = 32
	smallSample, largeSample = 1, 2

	// firstRequestBytes applies until both kinds of sample exist. Most SSDs are within a factor of
	// two. On any disk, a request takes about as much CPU time as reading leastRequestBytes.
	firstRequestBytes = 32 << 10
	leastRequestBytes = 16 << 10

	// backlogTime is how long the reads in flight may keep the disk busy. The least number of batches
	// hides the latency of a slow disk.
	backlogTime               = 4 * time.Millisecond
	leastBatches, mostBatches = 3, 16
	// A sync of the log is several requests in a row, and each waits for the reads in flight. While
	// puts are waiting for one, the backlog is therefore shorter, and may be a single batch.
	yieldingTime = time.Millisecond
)

// A cost is an amount of work for the disk.
type cost struct{ requests, bytes int64 }

// A speed is an amount of work per second.
type speed struct{ requests, bytes float64 }

// A disk estimates the limits of a device from the batches of reads that it has completed. The
// limits are the highest recent speeds, because writes and a busy CPU only ever lower a sample. The
// zero value is ready for use.
type disk struct {
	inFlight cost
	batches  int       // in flight
	changed  time.Time // when a batch last began or ended

	// The current sample.
	busy        time.Duration
	done        cost
	doneBatches int

	samples [2 * cycleSamples]speed
	sampled int // number of samples so far
	limit   speed
}

// requestBytes returns the number of bytes that are worth reading to save one request.
func (d *disk) requestBytes() int64 {
	switch phase := d.sampled % cycleSamples; {
	case phase == smallSample:
		return 0
	case phase == largeSample:
		return BlockBytes
	case d.sampled < largeSample:
		return firstRequestBytes
	}
	return max(int64(d.limit.bytes/d.limit.requests), leastRequestBytes)
}

// admits reports whether another batch may begin. yield says that puts are waiting for the disk.
func (d *disk) admits(yield bool) bool {
	least, backlog := leastBatches, backlogTime.Seconds()
	if yield {
		least, backlog = 1, yieldingTime.Seconds()
	}
	return d.batches < least || d.batches < mostBatches &&
		float64(d.inFlight.requests) < d.limit.requests*backlog && float64(d.inFlight.bytes) < d.limit.bytes*backlog
}

// begin records that a batch has been submitted.
func (d *disk) begin(now time.Time, c cost) {
	d.advance(now)
	d.batches++
	d.inFlight = cost{d.inFlight.requests + c.requests, d.inFlight.bytes + c.bytes}
}

// end records that a batch has ended. A failed one says nothing about the speed.
func (d *disk) end(now time.Time, c cost, failed bool) {
	d.advance(now)
	d.batches--
	d.inFlight = cost{d.inFlight.requests - c.requests, d.inFlight.bytes - c.bytes}
	if failed {
		return
	}
	d.done = cost{d.done.requests + c.requests, d.done.bytes + c.bytes}
	if d.doneBatches++; d.doneBatches < sampleBatches || d.busy < sampleTime {
		return
	}
	d.samples[d.sampled%len(d.samples)] = speed{float64(d.done.requests) / d.busy.Seconds(), float64(d.done.bytes) / d.busy.Seconds()}
	d.sampled++
	d.busy, d.done, d.doneBatches, d.limit = 0, cost{}, 0, speed{}
	for _, s := range d.samples {
		d.limit = speed{max(d.limit.requests, s.requests), max(d.limit.bytes, s.bytes)}
	}
}

func (d *disk) advance(now time.Time) {
	if d.batches > 0 {
		d.busy += now.Sub(d.changed)
	}
	d.changed = now
}
