package study

import (
	"time"

	"commitlab/bench/result"
)

// sink writes what a run measures to its files. Called from the run's own
// goroutine only.
//
// Encoding a tick takes milliseconds of a processor, which on a small machine is
// the one that the measured goroutines need. A short run is therefore kept in
// memory and written behind its end; a long one is written every few seconds, so
// that memory stays bounded and little is lost if the process is killed.
//
// Note: the last seconds are written after the run is judged and verified. The store may have
// filled the disk of the result and is removed first, and judging is bounded in time and memory.
type sink struct {
	writer *result.Writer
	// observe sees every tick before it is written; nil is allowed.
	observe       func(result.Tick)
	buffered      []func() error // ticks and outliers not yet written, in order
	ticks         int            // of kept
	written       time.Time      // end of the last tick that was written
	partlyWritten bool           // some ticks are written and no longer kept
}

// keptFor is how much of a run is kept in memory, more than a run of the usual
// five seconds; keptTicks bounds it for short ticks.
const (
	bufferTime  = 6 * time.Second
	bufferTicks = 64
)

// flush writes what is kept, and keeps it if that fails.
func (s *sink) flush() error {
	for _, write := range s.buffered {
		if err := write(); err != nil {
			return err
		}
	}
	s.partlyWritten = s.partlyWritten || len(s.buffered) > 0
	s.buffered, s.ticks = nil, 0
	return nil
}

func (s *sink) Tick(t result.Tick) error {
	if s.observe != nil {
		s.observe(t)
	}
	s.buffered = append(s.buffered, func() error { return s.writer.Tick(t) })
	if s.written.IsZero() {
		s.written = t.Start
	}
	if s.ticks++; s.ticks < bufferTicks && t.End.Sub(s.written) < bufferTime {
		return nil
	}
	s.written = t.End
	return s.flush()
}

func (s *sink) Outlier(o result.Outlier) error {
	s.buffered = append(s.buffered, func() error { return s.writer.Outlier(o) })
	return nil
}
