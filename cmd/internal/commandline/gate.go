package commandline

import (
	"fmt"
	"io"
	"math"
	"strconv"
	"strings"

	"commitlab/bench/compare"
	"commitlab/bench/report"
)

// ExitWorse is the exit code of both commands for compare.ErrWorse.
const ExitWorse = 3

// GateFlags holds the flag of the commands that can fail on a regression.
type GateFlags struct {
	FailIfWorse *Gate `placeholder:"PERCENT" help:"Exit with 3 if the runs are clearly worse, by more than this; 50 allows a factor of 1.5. Too few runs are an error."`
}

// Gate is a compare.Gate as the value of a flag.
type Gate struct{ compare.Gate }

// UnmarshalText parses a percentage such as 50 or 50%.
func (g *Gate) UnmarshalText(text []byte) error {
	percent, err := strconv.ParseFloat(strings.TrimSuffix(string(text), "%"), 64)
	finite := !math.IsNaN(percent) && !math.IsInf(percent, 0)
	if err != nil || !finite || percent < 0 {
		return fmt.Errorf("got %q, want a percentage of 0 or more, such as 50", text)
	}
	g.Percent = percent
	return nil
}

// ReportOutcome reports the outcome of --fail-if-worse. It returns an error if f holds a
// regression, or if a verdict is missing. Otherwise it writes to w that the check passed, and what
// it does not cover.
func (g *Gate) ReportOutcome(w io.Writer, f *compare.Findings) error {
	if err := f.Err(); err != nil {
		return err
	}
	return report.TerminalOf(w).Passed(w, g.Gate, f)
}
