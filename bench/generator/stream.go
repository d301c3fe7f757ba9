package generator

import (
	"sync"
	"time"

	"commitlab/bench/machine"
	"commitlab/bench/result"
)

// A stream takes finished periods from the generator's loop. One goroutine adds the machine's
// counters, and another records the periods, so a slow disk delays neither the load nor the
// samples.
type stream struct {
	ended chan endedPeriod
	done  sync.WaitGroup
}

type endedPeriod struct {
	soFar  *result.Run
	period *result.Period
}

// maxQueuedPeriods lets the recording of a long run stall for an hour before the generator waits.
const maxQueuedPeriods = 3600

// newStream starts a stream, which must be closed.
func newStream(meter *machine.Meter, record func(*result.Run, result.Period)) *stream {
	s := &stream{ended: make(chan endedPeriod, maxQueuedPeriods)}
	sampled := make(chan endedPeriod, maxQueuedPeriods)
	before := meter.Read(0)
	s.done.Go(func() {
		defer close(sampled)
		var start time.Duration
		for e := range s.ended {
			after := meter.Read(0)
			if !e.soFar.Store.Remote { // the counters are not the broker's
				used := after.Since(before)
				e.period.Unknown = used.Unknown
				e.period.Samples = []result.Sample{newSample(start, e.period.End, used)}
			}
			before = after
			start = e.period.End
			sampled <- e
		}
	})
	s.done.Go(func() {
		for e := range sampled {
			record(e.soFar, *e.period)
		}
	})
	return s
}

func newSample(start, end time.Duration, u result.Usage) result.Sample {
	return result.Sample{
		Start: start, End: end,
		ReadBytes: u.ReadBytes, WrittenBytes: u.WrittenBytes,
		StolenCPU: u.StolenCPU, TotalCPU: u.TotalCPU,
	}
}

// close waits until all periods are recorded.
func (s *stream) close() {
	close(s.ended)
	s.done.Wait()
}
