package report

import (
	"html/template"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// brokerPage is the part of the HTML page that opens the report of a broker, in page order.
type brokerPage struct {
	ID, Heading string
	Story       []template.HTML
	Caption     string
	Answer      table // the table and the notes of the short answer
	Verdicts    summary
	Quantities  []*pageChart // percentiles of each quantity, with one panel per phase
	Times       *pageTimes
}

// quantities lists the operations of a broker that get a percentile chart.
var quantities = []struct{ op, heading, meaning string }{
	{result.OpAppend, "Append", "from when a put is due until it returns"},
	{result.OpDispatch, "Dispatch", "from the return of a put until its message is visible in its queue"},
	{result.OpEndToEnd, "End to end", "from when a put is due until a tailing consumer has read the body"},
	{result.OpLookup, "Lookup", "from when a lookup by key is due until the body has been read"},
	{result.OpDestroy, "Destroy", "from the start of a log file's deletion until its space is free, without waits for readers and timers"},
}

func (r *Report) brokerPage(s section, id string) (*brokerPage, error) {
	story, err := s.story()
	if err != nil {
		return nil, err
	}
	p := &brokerPage{ID: id, Heading: story.Title, Caption: s.storyCaption(story), Verdicts: r.summary(s.group)}
	p.Answer = s.answerTable()
	p.Answer.Notes = append(p.Answer.Notes, r.groupNotes(s.group)...)
	p.Story = chartRow([]chart.Story{story}, func(f chart.Story, wide bool) string {
		f.Wide = wide
		return f.SVG()
	})
	for _, q := range quantities {
		tags := s.phaseTags(q.op)
		f := s.chart(tags)
		if f == nil {
			continue
		}
		f.Heading, f.Kinds = q.heading, f.Kinds[:1]
		if _, kind := compare.SplitTag(tags[0]); kind == result.Response {
			f.Kinds[0] = fact{q.heading, q.meaning}
		}
		p.Quantities = append(p.Quantities, f)
	}
	if _, kind := compare.SplitTag(s.waitTag(s.Primary)); kind != "" {
		p.Times, err = s.timelines(kind)
	}
	return p, err
}

// phaseTags returns the name of op's latency distribution in each phase in which it was measured.
func (g *group) phaseTags(op string) []string {
	var tags []string
	for _, phase := range result.BrokerPhases {
		if tag := g.waitTag(result.StageOp(op, phase)); tag != "" {
			tags = append(tags, tag)
		}
	}
	return tags
}
