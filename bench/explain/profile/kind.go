package profile

import (
	"fmt"
	"io"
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
			return nil, fmt.Errorf("unknown kind of profile %q; use cpu, wall (wall-clock time), or both separated by a comma",
				word)
		}
		if !slices.Contains(kinds, k) {
			kinds = append(kinds, k)
		}
	}
	return kinds, nil
}

// start starts the profiler of kind k. The function that it returns stops the profiler, and
// completes the profile in w.
func (k Kind) start(w io.Writer) (stop func() error, err error) {
	if k == Wall {
		stop := fgprof.Start(w, fgprof.FormatPprof) // samples all goroutines 99 times per second
		return func() error { return stopWall(stop, w) }, nil
	}
	return startCPU(w)
}

// stopWall stops the wall-clock profiler. fgprof v0.9.5 panics with a division by zero if it has
// not taken a sample yet. stopWall then writes an empty profile, as the CPU profiler does.
func stopWall(stop func() error, w io.Writer) (err error) {
	defer func() {
		if recover() != nil {
			empty := profile.Profile{
				SampleType: []*profile.ValueType{{Type: "samples", Unit: "count"}, {Type: "time", Unit: "nanoseconds"}},
				Comments:   []string{"the recording was too short for a sample"},
			}
			err = empty.Write(w)
		}
	}()
	return stop()
}
