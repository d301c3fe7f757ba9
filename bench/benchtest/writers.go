package benchtest

import (
	"errors"
	"sync"
	"testing"
	"time"
)

// RunWriters runs the benchmark's loop on several goroutines, each of which calls put again as soon
// as it has returned. The argument of put numbers the calls from 0. RunWriters reports the latency
// of the calls as [Timer.Report] does, and their total rate as appends/s.
func RunWriters(b *testing.B, writers int, put func(n int) error) {
	var (
		mu      sync.Mutex // guards b and the following variables
		timer   = NewTimer(b)
		started int
		done    bool
		failure error
	)
	write := func() {
		mu.Lock()
		defer mu.Unlock()
		for !done && b.Loop() {
			n := started
			started++
			mu.Unlock()

			start := time.Now()
			err := put(n)
			took := time.Since(start)

			mu.Lock()
			if err = errors.Join(err, timer.histogram.RecordValue(int64(took))); err != nil {
				failure = err
				break
			}
		}
		done = true
	}

	b.SetBytes(BodyBytes)
	b.ReportAllocs()
	start := time.Now()
	var group sync.WaitGroup
	for range writers {
		group.Go(write)
	}
	group.Wait()
	Check(b, failure)
	b.ReportMetric(float64(started)/time.Since(start).Seconds(), "appends/s")
	timer.Report()
}
