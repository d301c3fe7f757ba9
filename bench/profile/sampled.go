package profile

import (
	"bytes"
	"io"
	"runtime/pprof"
	"runtime/trace"
	"time"

	"github.com/felixge/fgprof"
	"github.com/google/pprof/profile"
)

func beginCPU(out io.Writer, w *window) (func() error, error) {
	var raw bytes.Buffer
	if err := pprof.StartCPUProfile(&raw); err != nil {
		return nil, err
	}
	return func() error {
		pprof.StopCPUProfile()
		p, err := profile.Parse(&raw)
		if err != nil {
			return err
		}
		return w.write(out, p)
	}, nil
}

// beginWall starts sampling the stacks of all goroutines 99 times per second.
func beginWall(out io.Writer, w *window) (func() error, error) {
	var raw bytes.Buffer
	stop := fgprof.Start(&raw, fgprof.FormatPprof)
	return func() error {
		p, err := stopWall(stop, &raw)
		if err != nil {
			return err
		}
		p.PeriodType = &profile.ValueType{Type: "wallclock", Unit: "nanoseconds"}
		p.DefaultSampleType = "time"
		return w.write(out, p)
	}, nil
}

// stopWall stops the wall-clock profiler and parses its output. If the window was too short for a
// sample, fgprof v0.9.5 panics with a division by zero. The profile is then empty, as a CPU profile
// would be.
func stopWall(stop func() error, raw io.Reader) (p *profile.Profile, err error) {
	defer func() {
		if recover() != nil {
			p = &profile.Profile{
				SampleType: []*profile.ValueType{{Type: "samples", Unit: "count"}, {Type: "time", Unit: "nanoseconds"}},
				Comments:   []string{"the window was too short for a sample"},
			}
		}
	}()
	if err := stop(); err != nil {
		return nil, err
	}
	return profile.Parse(raw)
}

func beginTrace(out io.Writer, _ *window) (func() error, error) {
	if err := trace.Start(out); err != nil {
		return nil, err
	}
	return func() error {
		trace.Stop()
		return nil
	}, nil
}

func (w *window) length() time.Duration { return w.end.Sub(w.start) }

// write adds the profiled time range and the name of the benchmark run to p, and writes p to out.
func (w *window) write(out io.Writer, p *profile.Profile) error {
	p.TimeNanos = w.start.UnixNano()
	p.DurationNanos = w.length().Nanoseconds()
	p.Comments = append(p.Comments, w.label.comments(w.kind)...)
	if err := p.CheckValid(); err != nil {
		return err
	}
	return p.Write(out)
}
