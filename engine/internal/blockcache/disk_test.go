package blockcache

import (
	"testing"
	"time"
)

// learn gives a disk batches of the size that it asks for, for some cycles. Every third sample is
// slowed down, as by a flush.
func learn(d *disk, s speed, cycles int) {
	for end := d.sampled + cycles*cycleSamples; d.sampled < end; {
		size := min(pageBytes+d.requestBytes()/2, BlockBytes)
		if d.requestBytes() >= BlockBytes {
			size = BlockBytes
		}
		c := cost{4, 4 * size}
		took := time.Duration(s.seconds(c) * 1e9)
		if d.sampled%3 == 0 {
			took *= 5
		}
		start := d.changed.Add(time.Second) // idle time does not count
		d.begin(start, c)
		d.end(start.Add(took), c, false)
	}
}

// One disk is used for all speeds, so it must also forget.
func TestDisk_LearnsTheCostOfARequest(t *testing.T) {
	var d disk
	for _, s := range []speed{{100_000, 3e9}, cloudVolume, {3000, 500 << 20}, manyIOPS, hardDisk, cloudVolume} {
		learn(&d, s, 4)
		want := min(s.bytes/s.requests, BlockBytes)
		if got := float64(d.requestBytes()); got < 0.9*want || got > 1.1*want {
			t.Errorf("%+v: a request costs %.0f bytes, want %.0f", s, got, want)
		}
	}
}

func TestDisk_AdmitsAShortBacklog(t *testing.T) {
	for _, c := range []struct {
		speed speed
		batch cost
		yield bool
		want  int
	}{
		{cloudVolume, cost{1, BlockBytes}, false, leastBatches},
		{cloudVolume, cost{1, BlockBytes}, true, 1},
		{speed{2900, 125 << 20}, cost{1, pageBytes}, false, 12},
		{hardDisk, cost{1, pageBytes}, false, leastBatches},
		{speed{100_000, 3e9}, cost{8, BlockBytes}, false, mostBatches},
		{speed{100_000, 3e9}, cost{8, BlockBytes}, true, 12},
	} {
		var d disk
		for learn(&d, c.speed, 2); d.admits(c.yield); {
			d.begin(d.changed, c.batch)
		}
		if d.batches != c.want {
			t.Errorf("%+v admits %d batches of %+v, want %d", c.speed, d.batches, c.batch, c.want)
		}
	}
}
