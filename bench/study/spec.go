package study

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"commitlab/bench/machine"
	"commitlab/bench/result"
	"commitlab/bench/workload"
)

// DefaultWorkload is the workload of a study file that names none.
const DefaultWorkload = "small"

// These are the default numbers of blocks.
const (
	singleRateBlocks = 9 // the fewest whose 95 % interval leaves out one disturbed run
	multiRateBlocks  = 6 // the fewest that give a 95 % interval; the blocks of a ladder or a sweep are long
)

// A Spec describes a study. A zero Blocks or Objective selects the default.
type Spec struct {
	Name, Doc string
	Seed      uint64
	Blocks    int
	Configs   []Config // the first is the baseline
	Disks     []string // result.RealDisk or what disk.Parse accepts; default: the real disk
	Workload  workload.Spec
	Sweep     workload.Sweep // each of its values replaces a field of Workload in a condition of its own
	Objective result.Objective
	Pressure  machine.Pressure
	// Latencies lists metrics whose p99 is compared in addition to the usual latencies.
	Latencies []result.Metric

	pressures        []machine.Pressure // if set, each replaces Pressure in a condition of its own
	searches         bool               // the study itself, whatever its workload says, asks for the highest rate
	smallModelNotes  []string           // shown unless the log files have a broker's size
	unfittedWorkload *workload.Spec     // the workload of a study file that has fitDisks, or nil
}

// CheckBlocks returns an error unless a study can have n blocks.
func CheckBlocks(n int) error {
	const most = 1000
	if n < 1 || n > most {
		return fmt.Errorf("got %d, want 1 to %d", n, most)
	}
	return nil
}

// SetRates replaces the steps of the workload with one step for each rate. If rates is empty, the
// study searches for the highest rate instead.
func (s *Spec) SetRates(rates workload.Rates) {
	s.Workload.Rate = rates
	s.Workload.Steps = nil
	s.searches = len(rates) == 0
}

// SetWorkload replaces the workload. One that says nothing about rates keeps the study's, so that a
// study of latencies does not become a search for the highest rate.
func (s *Spec) SetWorkload(w workload.Spec) {
	if w.NeedsLadder() && w.Rate == nil {
		w.Rate, w.Steps = s.Workload.Rate, s.Workload.Steps
	}
	s.Workload = w
}

// SetDuration sets the duration of every step.
func (s *Spec) SetDuration(d workload.Duration) {
	w := &s.Workload
	w.Duration = d
	w.Steps = slices.Clone(w.Steps) // copies of the workload share the slice
	for i := range w.Steps {
		w.Steps[i].Duration = d
	}
}

// ParseObjective parses text such as "append=20ms,end-to-end=100ms". A limit that the text omits
// keeps its value in o.
func ParseObjective(text string, o result.Objective) (result.Objective, error) {
	if text == "" {
		return o, nil
	}
	limits := map[string]*time.Duration{
		"append":     &o.PutP99,
		"end-to-end": &o.EndToEndP99,
	}
	for part := range strings.SplitSeq(text, ",") {
		name, value, _ := strings.Cut(part, "=")
		limit := limits[strings.TrimSpace(name)] // points into o; nil for an unknown name
		d, err := time.ParseDuration(strings.TrimSpace(value))
		if limit == nil || err != nil || d <= 0 {
			return o, fmt.Errorf("got %q, want positive limits for the p99, such as append=20ms,end-to-end=100ms", part)
		}
		*limit = d
	}
	return o, nil
}

// isPath reports whether a word looks like a path rather than a built-in name.
func isPath(word string) bool { return strings.ContainsAny(word, "./") }

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && !info.IsDir()
}

// resolvePath joins dir and path, unless path is absolute.
func resolvePath(dir, path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(dir, path)
}
