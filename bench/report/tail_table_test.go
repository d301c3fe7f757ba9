package report

import (
	"regexp"
	"testing"
	"time"

	"commitlab/bench/compare"
	"commitlab/bench/hist"
	"commitlab/bench/result"
)

// The tail causes of several runs are weighted by their time and samples, and the report shows the
// cost per operation.
func TestText_MergesTailAndCostOfRuns(t *testing.T) {
	s := two(2, always(time.Millisecond), always(2*time.Millisecond))
	s.end = func(_ string, block int, e *result.End) bool {
		faults, bytes, amplified, base := 0.25, 2048.0, 1.5, 0.01*float64(block)
		e.Cost = &result.Cost{Operations: 500, CPUNs: map[string]float64{"workers": 900, "services": 300}, MinorFaults: &faults, DeviceBytes: &bytes, DevicePerStored: &amplified, GCs: 2, GCPauseNs: 40_000}
		e.Tail = &result.Tail{
			ThresholdNs: 1_000_000 * int64(block), Count: 10, TimeNs: 1000 * int64(block), Lost: 3, Sampled: 100,
			Classes: []result.TailClass{{Cause: result.Preempted, Count: 4, Share: 0.4, Base: &base}},
		}
		if block == 2 { // this run spends twice as much time above its threshold
			e.Tail.Classes = append(e.Tail.Classes, result.TailClass{Cause: result.Unexplained, Count: 6, Share: 0.6})
		}
		return true
	}
	got := text(t, s.load(t), false)
	for _, want := range []string{
		`(?m)^  a +20 +100 % +– +2.00 ms$`,
		`(?m)^    preempted +8 +40.0 % +1.50 %$`,
		`(?m)^    unexplained +6 +40.0 % +–$`,
		`(?m)^  a +900 ns +300 ns$`,
		`(?m)^  a +1,000 +0.250 +2 KiB +1.50 +4 +80.0 µs$`,
	} {
		if !regexp.MustCompile(want).MatchString(got) {
			t.Errorf("no line %s:\n%s", want, got)
		}
	}
	wantText(t, got, "a: 6 slow operations were not recorded")
}

func TestText_ShowsCPUTimeOfWholeProcess(t *testing.T) {
	s := two(1, always(time.Millisecond), always(time.Millisecond))
	s.end = func(_ string, _ int, e *result.End) bool {
		e.Cost = &result.Cost{Operations: 500, CPUNs: map[string]float64{"process": 987}}
		return true
	}
	wantText(t, text(t, s.load(t), false), "987 ns")
}

func TestTailTable_NamesTheWorkersOperation(t *testing.T) {
	d := new(hist.Dist)
	d.Record(1, 1)
	g := group{Group: &compare.Group{Primary: "readable", Cells: []*compare.Cell{{Latency: map[string]*hist.Dist{"readable.service": d, "follow.own": d}}}}}
	wantText(t, g.tailTable().Caption, "follow operations whose")
}
