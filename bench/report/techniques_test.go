package report

import (
	"testing"

	"commitlab/bench/compare"
	"commitlab/bench/result"
)

// techniques returns a study with one technique that raises the capacity, and one that lowers it.
func techniques() *result.Result {
	r := oneLoad(synthetic(1, model{"tuned", 400_000}, model{"removed", 60_000}, model{"plain", 200_000}, model{"added", 20_000}))
	r.Study.Configs[1].Technique = &result.Technique{Name: "huge pages", Needs: "huge pages", Helps: result.Append, RemovedFrom: "tuned"}
	r.Study.Configs[3].Technique = &result.Technique{Name: "mlock", Helps: result.Destroy, AddedTo: "plain"}
	return r
}

func TestTechniques_DivideWithByWithoutIfTheyWereInEffect(t *testing.T) {
	for missing, want := range map[string]compare.Verdict{"direct I/O": compare.TooFewRuns, "huge pages": compare.NoVerdict} {
		r := techniques()
		r.Runs[0].NotInEffect = []result.Shortfall{{What: missing}}
		c := analyze(t, r)[0].Latencies
		if removed, added := c[1].Rows[0].Cells[1], c[2].Rows[0].Cells[1]; removed.Verdict != want || removed.Ratio.Value >= 1 || added.Ratio.Value <= 1 {
			t.Errorf("without %s: got %s, %+v and %+v; want %s, and ratios below and above 1", missing, removed.Verdict, removed.Ratio, added.Ratio, want)
		}
	}
}
