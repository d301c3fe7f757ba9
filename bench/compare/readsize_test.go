package compare

import (
	"errors"
	"strings"
	"testing"
	"time"

	"commitlab/bench/result"
)

func TestReads_DifferOnlyIfTheSizeOfTheRepliesDoesNotExplainIt(t *testing.T) {
	reading := func(reads int64, each time.Duration) []result.Step { // always the same number of bytes
		return working(func(s *result.Step) {
			s.Duration = time.Second
			s.Latency[result.ReadService] = result.Summary{Count: reads, P50: each}
			s.Latency[result.ReadResponse] = result.Summary{Count: reads, P50: each}
		})
	}
	for name, c := range map[string]struct {
		b    []result.Step
		want Verdict
		gate error
	}{
		"equal replies, slower":           {reading(400, 3*ms), Worse, ErrWorse},
		"equal replies, faster":           {reading(400, ms/3), Better, nil},
		"4× the size, 3× the time":        {reading(100, 3*ms), LargerReads, nil},
		"4× the size, 9× the time":        {reading(100, 9*ms), Worse, ErrWorse},
		"4× the size, faster":             {reading(100, ms/3), Better, nil},
		"half the size, in 60 % the time": {reading(800, 6*ms/10), SmallerReads, nil},
		"half the size, in 10 % the time": {reading(800, ms/10), Better, nil},
		"half the size, slower":           {reading(800, 3*ms), Worse, ErrWorse},
	} {
		table := analyze(t, repeated(9, reading(400, ms), c.b), "")
		got := table.Comparison.Row(result.ReadService).Cells[1].Verdict
		findings := Gate{50}.CheckStudy([]*Table{table})
		if err := findings.Err(); got != c.want || !errors.Is(err, c.gate) {
			t.Errorf("%s: got %s and %v, want %s and %v", name, got, err, c.want, c.gate)
		}
		if named := strings.Contains(strings.Join(findings.Caveats, "\n"), "replies"); named != got.IsUnequalWork() {
			t.Errorf("%s: got the verdict %s with the caveats %q", name, got, findings.Caveats)
		}
	}
}
