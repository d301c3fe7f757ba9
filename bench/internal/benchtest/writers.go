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
	loop := &sharedLoop{b: b, writers: writers, timer: NewTimer(b)}
	b.SetBytes(BodyBytes)
	b.ReportAllocs()
	start := time.Now()
	var group sync.WaitGroup
	for range writers {
		group.Go(func() { loop.write(put) })
	}
	group.Wait()
	Check(b, loop.failure)
	b.ReportMetric(float64(loop.started)/time.Since(start).Seconds(), "appends/s")
	loop.timer.Report()
}

// A sharedLoop hands out the iterations of a benchmark's loop to several writers, in turns.
type sharedLoop struct {
	writers int

	mu      sync.Mutex // guards the following fields
	b       *testing.B
	timer   *Timer
	started int // calls handed out so far
	done    bool
	failure error
}

// write takes turns and times their calls of put, until the loop ends.
func (l *sharedLoop) write(put func(n int) error) {
	var err error
	took := make([]time.Duration, 0, mostTurnCalls)
	for {
		from, to := l.nextTurn(took, err)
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

// nextTurn records a writer's last calls, and returns the numbers [from, to) of its next ones.
func (l *sharedLoop) nextTurn(took []time.Duration, err error) (from, to int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, d := range took {
		err = cmp.Or(err, l.timer.histogram.RecordValue(int64(d)))
	}
	l.failure = cmp.Or(l.failure, err)

	from = l.started
	if l.done || l.failure != nil {
		return from, from
	}
	for range turnCalls(l.started / l.writers) {
		if !l.b.Loop() {
			l.done = true
			break
		}
		l.started++
	}
	return from, l.started
}

const mostTurnCalls = 256

// turnCalls returns how many calls a writer takes on at once, given how many each has made so far.
// With single calls, fast writers would wait for the benchmark's lock instead of the log's. A turn
// is only a small part of the run, so that all writers finish at about the same time.
func turnCalls(made int) int { return min(1+made/100, mostTurnCalls) }
