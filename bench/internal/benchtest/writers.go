package benchtest

import (
	"cmp"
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
	// nextTurn records a writer's last calls, and returns the numbers [from, to) of its next ones.
	nextTurn := func(took []time.Duration, err error) (from, to int) {
		mu.Lock()
		defer mu.Unlock()
		for _, d := range took {
			err = cmp.Or(err, timer.histogram.RecordValue(int64(d)))
		}
		failure = cmp.Or(failure, err)
		from = started
		for range turnCalls(started / writers) {
			done = done || failure != nil || !b.Loop()
			if done {
				break
			}
			started++
		}
		return from, started
	}
	write := func() {
		var err error
		took := make([]time.Duration, 0, mostTurnCalls)
		for {
			from, to := nextTurn(took, err)
			if from == to {
				return
			}
			took = took[:0]
			for n := from; n < to && err == nil; n++ {
				start := time.Now()
				err = put(n)
				took = append(took, time.Since(start))
			}
		}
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

const mostTurnCalls = 256

// turnCalls returns how many calls a writer takes on at once, given how many each has made so far.
// With single calls, fast writers would wait for the benchmark's lock instead of the log's. A turn
// is only a small part of the run, so that all writers finish at about the same time.
func turnCalls(made int) int { return min(1+made/100, mostTurnCalls) }
