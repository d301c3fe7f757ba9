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
	runSoFar *result.Run
	period   *result.Period
}

// maxQueuedPeriods lets the recording of a long run stall for an hour before the generator waits.
const maxQueuedPeriods = 3600

// noProcess is the process ID with which a meter omits the counters of the store's process.
const noProcess = 0

// newStream starts a stream that samples the meter for each period and then calls record. The
// stream must be closed.
func newStream(meter *machine.Meter, record func(*result.Run, result.Period)) *stream {
	s := &stream{ended: make(chan endedPeriod, maxQueuedPeriods)}
	sampled := make(chan endedPeriod, maxQueuedPeriods)
	before := meter.Read(noProcess)
	s.done.Go(func() {
		defer close(sampled)
		s.addSamples(meter, before, sampled)
	})
	s.done.Go(func() {
		for e := range sampled {
			record(e.runSoFar, *e.period)
		}
	})
	return s
}

// addSamples adds the machine's usage to each period from s.ended, and forwards the period to out.
// The argument before is the meter's reading at the start of the first period.
func (s *stream) addSamples(meter *machine.Meter, before machine.Counters, out chan<- endedPeriod) {
	var start time.Duration
	for e := range s.ended {
		after := meter.Read(noProcess)
		if !e.runSoFar.Store.Remote { // this machine's counters say nothing about a remote broker
			usage := after.Since(before)
			e.period.Unknown = usage.Unknown
			e.period.Samples = []result.Sample{newSample(start, e.period.End, usage)}
		}
		before = after
		start = e.period.End
		out <- e
	}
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
