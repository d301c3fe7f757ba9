package report

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"
	"unicode"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// tooFewMark follows a percentile that rests on too few values, and tooFewNote explains it.
const (
	tooFewMark = "*"
	tooFewNote = tooFewMark + " too few values to estimate this percentile"
)

var tooFewTerm = fact{tooFewMark, strings.TrimPrefix(tooFewNote, tooFewMark+" ")}

// ratesTitle returns the heading for the rates of a study with several steps. It states the
// objective.
func ratesTitle(t *compare.Table) string {
	o := t.Study.Objective
	subject := "Steps"
	if t.HasRateSearch() {
		subject = "Highest append rate held"
	}
	return fmt.Sprintf("%s with append p99 ≤ %s and end-to-end p99 ≤ %s",
		subject, chart.RoundDuration(float64(o.PutP99)), chart.RoundDuration(float64(o.EndToEndP99)))
}

func metricName(m result.Metric) string {
	return strings.NewReplacer("_", "-", ".", " ").Replace(string(m))
}

func formatRate(perSecond float64) string { return chart.PerSecond(perSecond) + "/s" }

func formatByteRate(perSecond float64) string { return chart.Significant(perSecond/1e6, 3) + " MB/s" }

func formatCatchUpOffered(load result.Load) string {
	if load.CatchUpOffered == result.MaxCatchUp {
		return "max"
	}
	return formatByteRate(load.CatchUpOffered)
}

// formatHighestRate formats the highest rate that a store sustained, with three significant digits.
// Examples are "81,200/s" and, if only a bound is known, "at least 81,200/s".
func formatHighestRate(r compare.Rate) string {
	switch {
	case r.Value == 0 && r.Bound == compare.AtLeast: // "at least 0" says nothing
		return "unknown"
	case r.Value == 0:
		return "none"
	}
	thirdDigitUnit := math.Pow(10, math.Floor(math.Log10(r.Value))-2) // 100 for 81,234
	text := formatRate(math.Round(r.Value/thirdDigitUnit) * thirdDigitUnit)
	if r.Bound == compare.Exact {
		return text
	}
	return string(r.Bound) + " " + text
}

func formatDuration(d time.Duration) string { return chart.Duration(float64(d)) }

// formatPercentile formats the percentile 50, 99, 99.9 or 100 of l.
func formatPercentile(l compare.Latency, percent float64) string {
	value := compare.Cell{Count: l.Count, Value: l.Percentile(percent)}
	return formatLatency(compare.Statistic{Percentile: percent}, value)
}

func formatP99(l compare.Latency) string { return formatPercentile(l, 99) }

// formatOffered formats the append rate of a load. It adds the catch-up rate if the steps of the
// table have different catch-up rates.
func formatOffered(t *compare.Table, load result.Load) string {
	for _, other := range t.Disk.Steps {
		if other.CatchUpOffered != load.CatchUpOffered {
			return formatRate(load.Offered) + ", " + formatCatchUpOffered(load)
		}
	}
	return formatRate(load.Offered)
}

// describeHolds returns a line with the outcome of each hold of a run. A hold is a long step that
// tests whether the store can sustain a rate.
func describeHolds(run *result.Run) (lines []string) {
	for _, s := range run.Steps {
		if !s.IsHold {
			continue
		}
		if s.MetObjective {
			lines = append(lines, fmt.Sprintf("%s held for %s", formatRate(s.Offered), formatDuration(s.Duration)))
		} else {
			reasons := joinNonEmpty(criteriaList(s.MissedCriteria), formatRejections(s.Rejections))
			lines = append(lines, fmt.Sprintf("%s failed after %s (%s)",
				formatRate(s.Offered), formatDuration(s.Duration), reasons))
		}
	}
	return lines
}

// peakComparisons returns a sentence for each configuration that gives its highest rate as a share
// of the workload's peak rate. It returns nil if the workload has no peak rate.
func peakComparisons(t *compare.Table) (sentences []string) {
	peak := t.Study.Workload.PeakRate
	for _, row := range t.Rows {
		if peak > 0 && row.HighestRate.Value > 0 {
			sentences = append(sentences, fmt.Sprintf("%s: the highest rate is %s of your peak rate of %s",
				row.Config, formatShareOf(row.HighestRate, peak), formatRate(peak)))
		}
	}
	return sentences
}

// formatMet says whether a step met the objective: "yes" if it did in every run that reached the
// step, "no" if in none, and otherwise a count such as "2 of 5".
func formatMet(s compare.Step) string {
	switch s.RunsMet {
	case 0:
		return "no"
	case s.RunsReached:
		return "yes"
	}
	return fmt.Sprintf("%d of %d", s.RunsMet, s.RunsReached)
}

func criteriaList(criteria []result.Criterion) string {
	var names []string
	for _, c := range criteria {
		names = append(names, c.String())
	}
	return strings.Join(names, ", ")
}

// describeBottlenecks explains why each configuration could not sustain a higher rate. A sentence
// gives the two criteria of the objective that were missed most often, and the evidence for the
// bottleneck, such as "CPUs 97 % busy".
func describeBottlenecks(t *compare.Table) (sentences []string) {
	for _, row := range t.Rows {
		if bottleneck := row.Bottleneck; bottleneck.Evidence != "" { // empty if no limit was reached
			topCriteria := bottleneck.MissedCriteria[:min(len(bottleneck.MissedCriteria), 2)]
			missed := describeMissed(t.Study.Objective, topCriteria)
			sentences = append(sentences, fmt.Sprintf("%s missed the objective%s: %s",
				row.Config, missed, bottleneck.Evidence))
		}
	}
	return sentences
}

// formatRejections lists the reasons of failed appends with their numbers.
func formatRejections(r result.Rejections) string {
	var parts []string
	for _, reason := range r.Reasons() {
		parts = append(parts, chart.Count(r[reason])+" "+Shorten(oneLine(reason), 60))
	}
	return strings.Join(parts, ", ")
}

// notMeasured stands for a metric that cannot be observed from outside a store.
const notMeasured = "not measured"

// notSupported stands for a metric of an operation that a store does not have.
const notSupported = "not supported"

// p99OrReason holds the p99 of l, or says why the store of a row cannot provide the metric m.
func p99OrReason(row compare.Row, m result.Metric, l compare.Latency) cell {
	return latencyCell(compare.Statistic{Percentile: 99}, compare.Cell{
		Count:       l.Count,
		Value:       l.MedianP99,
		Unsupported: !row.Store.Supports(m),
		Unmeasured:  slices.Contains(row.Store.Unmeasured, m),
	})
}

func withDiskName(text string, t *compare.Table) string { return text + diskSuffix(t) }

// diskSuffix returns words such as " on gp3", or "" if the study has only the real disk.
func diskSuffix(t *compare.Table) string {
	switch {
	case t.Disk.LabelSuffix() != "":
		return t.Disk.LabelSuffix()
	case len(t.Study.Disks) > 1:
		return " on the real disk"
	}
	return ""
}

// joinNonEmpty joins the parts that are not empty with commas.
func joinNonEmpty(parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), ", ")
}

// enumerate joins one or more items as in "a, b and c".
func enumerate(items []string, conjunction string) string {
	last := len(items) - 1
	if last == 0 {
		return items[0]
	}
	return strings.Join(items[:last], ", ") + " " + conjunction + " " + items[last]
}

// oneLine replaces each run of white space and control characters with one space, and trims the
// ends. Text from a store or a file may contain such characters, even one that reverses what follows.
func oneLine(s string) string {
	isSeparator := func(r rune) bool { return unicode.In(r, unicode.White_Space, unicode.Cc, unicode.Bidi_Control) }
	return strings.Join(strings.FieldsFunc(s, isSeparator), " ")
}
