package profile

import (
	"bytes"
	"fmt"
	"io"
	"runtime/pprof"
	"slices"
	"strings"

	"github.com/felixge/fgprof"
	"github.com/google/pprof/profile"
)

// Kind identifies a kind of profile.
type Kind string

const (
	CPU  Kind = "cpu"
	Wall Kind = "wall"
)

// ParseKinds parses a comma-separated list of profile kinds, such as "cpu,wall". The empty string
// selects none. Duplicates are ignored.
func ParseKinds(list string) ([]Kind, error) {
	if list == "" {
		return nil, nil
	}
	var kinds []Kind
	for word := range strings.SplitSeq(list, ",") {
		k := Kind(strings.TrimSpace(word))
		if k != CPU && k != Wall {
			return nil, fmt.Errorf("unknown kind of profile %q; use cpu, wall (wall-clock time), or both separated by a comma", word)
		}
		if !slices.Contains(kinds, k) {
			kinds = append(kinds, k)
		}
	}
	return kinds, nil
}

// start starts the profiler of kind k. The function that it returns stops the profiler.
func (k Kind) start() (stop func() (*profile.Profile, error), err error) {
	var raw bytes.Buffer
	if k == Wall {
		stop := fgprof.Start(&raw, fgprof.FormatPprof) // samples all goroutines 99 times per second
		return func() (*profile.Profile, error) {
			p, err := stopWall(stop, &raw)
			if err == nil {
				p.PeriodType, p.DefaultSampleType = &profile.ValueType{Type: "wallclock", Unit: "nanoseconds"}, "time"
			}
			return p, err
		}, nil
	}
	if err := pprof.StartCPUProfile(&raw); err != nil {
		return nil, err
	}
	return func() (*profile.Profile, error) {
		pprof.StopCPUProfile()
		return profile.Parse(&raw)
	}, nil
}

// stopWall stops the wall-clock profiler and parses its output. If the profiler is stopped before
// it has taken a sample, fgprof v0.9.5 panics with a division by zero. In that case stopWall
// recovers and returns an empty profile, as the CPU profiler does.
func stopWall(stop func() error, raw io.Reader) (p *profile.Profile, err error) {
	defer func() {
		if recover() != nil {
			p = &profile.Profile{
				SampleType: []*profile.ValueType{{Type: "samples", Unit: "count"}, {Type: "time", Unit: "nanoseconds"}},
				Comments:   []string{"the recording was too short for a sample"},
			}
		}
	}()
	if err := stop(); err != nil {
		return nil, err
	}
	return profile.Parse(raw)
}
