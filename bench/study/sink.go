package study

import (
	"time"

	"commitlab/bench/result"
)

// sink buffers the measurements of a run and writes them to the result files. It must be used only
// from the run's own goroutine.
//
// Encoding one reporting interval (a tick) takes milliseconds of CPU time, which on a small machine
// would compete with the goroutines being measured. A short run is therefore buffered in memory and
// written after it ends. A long run is written every few seconds, so that memory use stays bounded
// and little is lost if the process is killed.
//
// The last seconds are written only after the run has been evaluated and verified, which takes
// bounded time and memory. This allows the store, which may have filled the disk, to be removed
// first.
type sink struct {
	writer *result.Writer
	// observe, if not nil, is called with each tick before it is written.
	observe       func(result.Tick)
	buffered      []func() error // pending writes of ticks and outliers, in order
	ticks         int            // number of ticks in buffered
	written       time.Time      // end time of the last tick written
	partlyWritten bool           // some ticks have been written and are no longer buffered
}

// bufferTime is how much of a run is buffered in memory; it exceeds the usual run length of five
// seconds. bufferTicks limits the buffer when reporting intervals are short.
const (
	bufferTime  = 6 * time.Second
	bufferTicks = 64
)

// flush writes the buffered measurements. If a write fails, all of them stay in the buffer.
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
