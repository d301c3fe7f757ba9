package report

import (
	"commitlab/bench/compare"
)

// summary lists the conclusions of one group as sentences, for the top of the HTML page.
type summary struct {
	ID      string // HTML id of the group's section
	Heading string
	Lines   []summaryLine
	More    int // number of conclusions that appear only in the table
}

// summaryLine is one conclusion as a sentence. Its Mark field holds the CSS class: "better",
// "worse", "same" or "open" (inconclusive).
type summaryLine struct {
	Mark, Colour, Configuration, Claim, Details string
}

// maxSummaryLines limits the number of sentences per group, to keep the summary short.
const maxSummaryLines = 16

func (r *Report) summary(g *group) summary {
	out := summary{Heading: g.heading()}
	for _, c := range r.Conclusions {
		switch {
		case c.Group != g.Group:
		case len(out.Lines) == maxSummaryLines:
			out.More++
		default:
			out.Lines = append(out.Lines, g.summaryLine(c))
		}
	}
	return out
}

// summaryLine turns a conclusion into a sentence, followed by the values that support it.
func (g *group) summaryLine(c compare.Conclusion) summaryLine {
	out := summaryLine{Colour: g.styles[c.Configuration], Configuration: c.Configuration}
	details := []string{joinNonEmpty([]string{metricText(c.Metric), measuredText(c.Comparison)}, ", ")}
	switch c.Verdict {
	case compare.Better:
		out.Mark, out.Claim = "better", "is better than "+c.Base
	case compare.Worse:
		out.Mark, out.Claim = "worse", "is worse than "+c.Base
	case compare.NoDifference:
		out.Mark, out.Claim = "same", "is no different from "+c.Base
	default:
		out.Mark, out.Claim = "open", "compared with "+c.Base+" is inconclusive"
		details = append(details, c.Reason)
	}
	out.Details = numberAndUnit.ReplaceAllString(joinNonEmpty(append(details, detectableText(c)), "; "), "$1\u00a0$2")
	return out
}
