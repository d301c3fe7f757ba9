package report

import (
	"fmt"
	"strings"

	"commitlab/bench/compare"
	"commitlab/bench/result/hist"
)

// sourcesConclusion returns the paragraphs that open a comparison of results or logs.
func sourcesConclusion(s *compare.Sources) []string {
	return append(workConclusion(s.WorkComparisons(), withoutRate), sourcesLatencyConclusion(s)...)
}

// sourcesLatencyConclusion returns the paragraphs on the latencies, and on what was not compared.
func sourcesLatencyConclusion(s *compare.Sources) []string {
	const mostOmissions = 3 // the notes have them all
	paragraphs := latencyConclusion(s.Comparisons, withoutRate)
	if hasManyTags(s) {
		paragraphs = tagsConclusion(s, paragraphs)
	} else if c := s.Comparisons[0]; len(s.Comparisons) == 1 && len(s.Tags) > 1 && subjectOf(c) != "" {
		paragraphs = prefixed(subjectOf(c)+", ", paragraphs) // it is not about all requests
	}
	omissions := s.Omissions()
	if len(omissions) == 0 {
		return paragraphs
	}
	if more := len(omissions) - mostOmissions; more > 0 {
		omissions = append(omissions[:mostOmissions], fmt.Sprintf("and %d more", more))
	}
	return append(paragraphs, oneLine("Not everything was compared. "+strings.Join(omissions, "; ")+"."))
}

// reservations returns a sentence for each reason why the verdicts of a side may hide a difference.
func reservations(c *compare.Comparison, side int, estimates bool) (sentences []string) {
	if sentence := unprovenLoss(c, side); sentence != "" && !estimates {
		sentences = append(sentences, sentence)
	}
	var withoutRatio []string
	var why string
	for _, d := range c.DoubtsAbout(side) {
		name, from, to := statisticName(d.Statistic), formatDuration(d.From), formatDuration(d.To)
		switch d.Kind {
		case compare.RunsDisagree:
			sentences = append(sentences, fmt.Sprintf("The runs of %s disagree: their %s ranges from %s to %s.",
				sideName(c.Sides[d.Side]), name, from, to))
		case compare.MaxDiffers:
			operation := "operation"
			if d.Metric != "" {
				operation = metricName(d.Metric)
			}
			sentences = append(sentences, fmt.Sprintf("The longest %s took %s, against %s.", operation, to, from))
		case compare.BetweenRows:
			direction := "slower in every run: at least"
			if d.To < d.From {
				direction = "faster in every run: at most"
			}
			sentences = append(sentences, fmt.Sprintf("The %s is %s %s, against %s.", name, direction, to, from))
		case compare.NoRatio:
			withoutRatio, why = append(withoutRatio, name), whyNoRatio(c, side, d)
		}
	}
	if len(withoutRatio) > 0 {
		sentences = append(sentences, fmt.Sprintf("Not compared: %s (%s).", strings.Join(withoutRatio, ", "), why))
	}
	return sentences
}

func whyNoRatio(c *compare.Comparison, side int, d compare.Doubt) string {
	switch {
	case max(d.From, d.To) > hist.HighestNs:
		return "out of range; check the unit"
	case c.Sides[0].Lacks(d.Percentile) || c.Sides[side].Lacks(d.Percentile):
		return "missing from a file"
	case c.OneStepApart(c.Sides[side], d.From, d.To):
		return "the files round their values, which can explain the difference"
	}
	return "a latency of 0 gives no factor"
}

// unprovenLoss returns a sentence if a percentile of a log looks far slower, but has too few values.
func unprovenLoss(c *compare.Comparison, side int) string {
	const farSlower = 1.5
	proven := 1.0
	for _, row := range c.Rows {
		if v := row.Cells[side]; v.Verdict == compare.Worse {
			proven = max(proven, v.Ratio.Value)
		} else if c.ByTag() && v.Verdict == compare.TooFewValues && v.Ratio.Value >= farSlower*proven {
			return "With too few values for a verdict, " + describeRow(row, side, storePhrase) + "."
		}
	}
	return ""
}

// unconfirmed returns a sentence on a difference that may be chance.
func unconfirmed(f compare.Finding) string { return "Not confirmed: " + describeFinding(f) + "." }

// describeFinding returns a clause on a difference inside the store or for a client.
func describeFinding(f compare.Finding) string {
	if isForClient(f.Row.Statistic) {
		return "clients see " + describeRow(f.Row, f.Side, clientPhrase)
	}
	return describeRow(f.Row, f.Side, storePhrase)
}
