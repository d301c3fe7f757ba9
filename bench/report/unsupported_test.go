package report

import (
	"testing"

	"commitlab/bench/result"
)

func TestLatencies_ShowWhatAStoreDoesNotSupport(t *testing.T) {
	r := oneLoad(1, threeStores[:2]...)
	for i, wantNotes := range []int{1, 0} { // the work is equal again once both lack lookups
		r.Runs[i].Store.Unsupported = []result.Metric{result.Lookup}
		delete(r.Runs[i].Steps[0].Latency, result.Lookup)
		delete(r.Runs[i].Steps[0].Latency, result.LookupService)
		c := analyze(t, r)[0].Comparison
		for _, row := range c.Rows {
			got := formatLatency(row.Statistic, row.Cells[i])
			if (got == notSupported) != (row.Metric.Operation() == result.Lookup) {
				t.Errorf("%s: got %q", row.Metric, got)
			}
		}
		if notes := sideNotes(c); len(notes) != wantNotes {
			t.Errorf("got %q, want %d notes", notes, wantNotes)
		}
	}
}
