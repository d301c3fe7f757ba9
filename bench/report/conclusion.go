package report

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
	"commitlab/bench/stat"
)

// concludes reports whether the Conclusions section has any content. Even a study with one
// configuration can have some, from the checks of its own noise and sensitivity.
func (r *Report) concludes() bool {
	return len(r.Conclusions)+len(checkNotes(r.Analysis))+len(r.noVerdicts()) > 0
}

// noVerdicts names the scenarios that have no conclusion, in one sentence for each reason.
func (r *Report) noVerdicts() []string {
	headings := map[string][]string{}
	for _, g := range r.groups {
		if why := r.NoVerdict(g.Group); why != "" {
			headings[why] = append(headings[why], g.heading())
		}
	}
	var out []string
	for _, why := range slices.Sorted(maps.Keys(headings)) {
		out = append(out, fmt.Sprintf("No verdict, because %s: %s.", why, strings.Join(headings[why], "; ")))
	}
	return out
}

// floorNote returns a warning if the measurement noise is unknown, or if the compared results were
// measured separately. Otherwise it returns "".
func floorNote(r *compare.Analysis) string {
	if r.Unpaired {
		return "The two results were not run together, so the changes above include any change on the machine between them."
	}
	for _, c := range r.Conclusions {
		if !math.IsNaN(c.Low) && math.IsNaN(c.FloorLow) {
			return "No noise floor was measured, because the study has no A/A pair (one configuration run twice) with enough blocks. A change above may be measurement noise."
		}
	}
	return ""
}

// definitions returns the sentences that explain the latency terms in the report. The term "own
// time" is always explained, and "sojourn time" only if the report uses it.
func (r *Report) definitions() []string {
	kinds := []result.Kind{result.Own}
	for _, g := range r.Groups {
		for _, tag := range g.Tags() {
			_, kind := compare.SplitTag(tag)
			kinds = append(kinds, kind)
		}
	}
	for _, c := range r.Conclusions {
		kinds = append(kinds, c.Metric.Kind)
	}
	return definitions(kinds)
}

func (r *Report) conclusionText() string {
	if !r.concludes() {
		return ""
	}
	var b strings.Builder
	b.WriteString("\nConclusions\n===========\n")
	var group *compare.Group
	pair := ""
	for _, c := range r.Conclusions {
		if c.Group != group {
			group, pair = c.Group, ""
			fmt.Fprintf(&b, "%s\n", r.headingOf(group))
		}
		if p := c.Configuration + " compared with " + c.Base; p != pair {
			pair = p
			fmt.Fprintf(&b, "  %s\n", pair)
		}
		b.WriteString("    " + conclusionLine(c) + "\n")
	}
	for _, s := range append(r.noVerdicts(), checkNotes(r.Analysis)...) {
		b.WriteString(s + "\n")
	}
	if note := floorNote(r.Analysis); note != "" {
		b.WriteString(note + "\n")
	}
	return b.String()
}

// conclusionLine formats a conclusion for the text report, starting with the metric and verdict.
func conclusionLine(c compare.Conclusion) string {
	parts := []string{metricText(c.Metric) + ": " + string(c.Verdict), measuredText(c.Comparison), c.Reason}
	if !math.IsNaN(c.FloorLow) {
		parts = append(parts, "noise floor "+rangeText(c.FloorLow, c.FloorHigh))
	}
	return joinNonEmpty(append(parts, detectableText(c)), "; ")
}

// measuredText formats the medians of both sides of a comparison, followed by the change between
// them. It returns "" if p is nil.
func measuredText(p *compare.Comparison) string {
	if p == nil || len(p.OfValues) == 0 || p.Shift != nil {
		return changeText(p)
	}
	return mediansText(p) + ", " + changeText(p)
}

// mediansText formats the medians of both sides of a comparison, or returns "" if it is unpaired.
func mediansText(p *compare.Comparison) string {
	if len(p.OfValues) == 0 {
		return ""
	}
	return valueText(p.OfMetric, stat.Median(p.OfValues)) + " vs " + valueText(p.ToMetric, stat.Median(p.ToValues))
}

// detectableText states the smallest change that the study could have detected. It applies only if
// the verdict is "no difference" or "inconclusive". It returns "" for other verdicts, or if that
// size is unknown.
func detectableText(c compare.Conclusion) string {
	if c.Verdict == compare.Better || c.Verdict == compare.Worse || math.IsNaN(c.Detectable) {
		return ""
	}
	return "minimum detectable effect " + effectText(c.Detectable)
}

func joinNonEmpty(parts []string, separator string) string {
	return strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), separator)
}

// conclusionTable lists all conclusions for the HTML page.
func (r *Report) conclusionTable() table {
	t := table{
		ID: "conclusions", Title: "Conclusions", Prose: true,
		Caption: fmt.Sprintf("Verdicts for the study's primary metrics. The verdict is \"no difference\" if the confidence interval (CI) lies within ±%.0f %%, or within both the noise floor and ±%.0f %%. The noise floor is the difference between two measurements of the same configuration.", 100*compare.Margin, 100*compare.MaxNoise),
		Columns: []string{"configuration", "compared with", "metric", "change", "verdict", "noise floor", "minimum detectable effect", "blocks"},
	}
	var group *compare.Group
	for _, c := range r.Conclusions {
		if c.Group != group {
			group = c.Group
			t.Rows = append(t.Rows, row{Kind: spread, Label: r.headingOf(group), Cells: make([]string, len(t.Columns)-1)})
		}
		cells := []string{c.Base, metricText(c.Metric), orNoData(changeText(c.Comparison)), string(c.Verdict), chart.NoData, chart.NoData, fmt.Sprint(c.Blocks)}
		if c.Reason != "" {
			cells[3] += ": " + c.Reason
		}
		if !math.IsNaN(c.FloorLow) {
			cells[4] = rangeText(c.FloorLow, c.FloorHigh)
		}
		if !math.IsNaN(c.Detectable) {
			cells[5] = effectText(c.Detectable)
		}
		t.Rows = append(t.Rows, row{Kind: value, Label: c.Configuration, Cells: cells})
	}
	return t
}

// checkNotes reports the results of the study's self-checks on its primary metrics. It says whether
// each injected delay was detected, and warns if two identical configurations differed.
// A difference that chance cannot explain makes the whole study untrusted.
func checkNotes(a *compare.Analysis) []string {
	var out []string
	for _, g := range a.Groups {
		for _, p := range g.Comparisons {
			switch {
			case p.Kind == result.Control:
				out = append(out, controlNote(g, p))
			case a.FailedAA(p):
				out = append(out, fmt.Sprintf("UNTRUSTED: two measurements of %s (an A/A pair) differ in %s: %s. Something other than the configuration affects the results of this study.",
					p.To.Label, metricText(p.OfMetric), changeText(p)))
			case p.Primary && p.Kind == result.AA && p.Shift == nil && p.ExcludesNoChange():
				out = append(out, fmt.Sprintf("WARNING: two measurements of %s (an A/A pair) differ in %s: %s. This may be chance; changes from %s count as noise.",
					p.To.Label, metricText(p.OfMetric), changeText(p), rangeText(compare.NoiseRange(p.Low, p.High))))
			}
		}
	}
	return slices.DeleteFunc(out, func(s string) bool { return s == "" })
}

// controlNote describes the effect of an injected delay. It returns "" unless the metric is primary
// and has a ratio.
func controlNote(g *compare.Group, p *compare.Comparison) string {
	if !p.Primary || p.Shift != nil {
		return ""
	}
	return fmt.Sprintf("Control: a delay of %s was added to each %s of %s. Effect on %s: %s. %s.",
		chart.Duration(float64(p.InjectedNs)), g.Primary, p.To.Label, metricText(p.OfMetric), changeText(p), controlText(g, p))
}

// controlText states whether the comparison p detected the delay that was deliberately injected.
func controlText(g *compare.Group, p *compare.Comparison) string {
	switch c := g.Control(p); c.Outcome {
	case compare.ControlFound:
		return "The delay was detected"
	case compare.ControlMissed:
		return "The delay was not detected"
	case compare.ControlWithinNoise:
		return fmt.Sprintf("The effect is significant but overlaps the noise floor (%s); the minimum detectable effect is %s",
			rangeText(c.NoiseLow, c.NoiseHigh), effectText(p.Detectable))
	case compare.ControlTooSmall:
		return fmt.Sprintf("The delay is too small to detect: it adds %s %%, and the minimum detectable effect is %s",
			chart.Significant(100*c.Added, 2), effectText(p.Detectable))
	}
	return "There are too few blocks to evaluate the control"
}
