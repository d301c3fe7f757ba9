package report

import "commitlab/bench/result"

// chartGroup holds the latency distributions of one scenario and load, for the interactive chart in
// compare.js.
type chartGroup struct {
	Name string     `json:"name"`
	Tags []chartTag `json:"tags"`
}

// chartTag holds one latency distribution for each configuration.
type chartTag struct {
	Name   string        `json:"name"`
	Series []chartSeries `json:"series"`
}

// chartSeries holds the percentile curve of one configuration, ending with its maximum latency.
// compare.TailAt gives the percentile of each point.
type chartSeries struct {
	Name  string  `json:"name"`
	Class string  `json:"class"`
	Count int64   `json:"count"`
	Ns    []int64 `json:"ns"`
}

func (g *group) chartData() chartGroup {
	out := chartGroup{Name: g.heading()}
	tags := g.Tags()
	if g.IsBroker() { // distributions over a whole run would mix the phases
		tags = nil
		for _, op := range result.BrokerOps {
			tags = append(tags, g.phaseTags(op)...)
		}
	}
	for _, tag := range append(tags, result.HiccupTag) {
		t := chartTag{Name: tagText(tag)}
		for _, curve := range g.curves(tag) {
			s := chartSeries{Name: curve.Name, Class: curve.Class}
			for _, p := range curve.Points {
				s.Count, s.Ns = int64(p.Tail), append(s.Ns, int64(p.Nanos))
			}
			t.Series = append(t.Series, s)
		}
		if len(t.Series) > 0 {
			out.Tags = append(out.Tags, t)
		}
	}
	return out
}
