package report

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"commitlab/bench/compare"
	"commitlab/bench/host"
	"commitlab/bench/result"
	"commitlab/bench/stat"
)

func TestTrend_ReportsTheResultAndCommitOfAChange(t *testing.T) {
	g := &compare.Group{Scenario: "append", Pace: "1000", Workers: 1}
	s := compare.Series{
		Group: g, Configuration: "tuned", Metric: result.Metric{Op: "append", Kind: result.Own, Statistic: "p50"},
		Changes: []stat.ChangePoint{{At: 6, Ratio: 1.1}},
	}
	for day := 1; day <= 12; day++ {
		value, machine := 1000.0, host.Facts{Revision: fmt.Sprint("commit", day)}
		if day >= 7 {
			value, machine.Kernel = 1100, "6.18"
		}
		s.Values = append(s.Values, value)
		s.From = append(s.From, compare.Origin{Name: fmt.Sprintf("day%02d", day), Machine: machine})
	}
	trend := &compare.Trend{Changes: 1, Series: []compare.Series{s}, Groups: []*compare.Group{g}}
	for _, c := range []struct {
		write func(io.Writer, *compare.Trend) error
		want  []string
	}{
		{TrendText, []string{"Trend: 1 change", "worse, ", "day07", "commit7", "kernel", "6.18", "Own time is"}},
		{TrendMarkdown, []string{"### Trend: 1 change", "| day07 | commit7 |"}},
		{TrendJSON, []string{`"at": 6`, `"verdict": "worse"`}},
		{TrendHTML, []string{"<svg", "day07, commit commit7", "</html>"}},
	} {
		var out strings.Builder
		if err := c.write(&out, trend); err != nil {
			t.Error(err)
		}
		wantText(t, out.String(), c.want...)
	}
}
