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

// fewMark follows a percentile that rests on too few values, and fewNote explains it.
const (
	fewMark = "*"
	fewNote = fewMark + " too few values to estimate this percentile"
)

// question says what a study with several steps answers.
func question(t *compare.Table) string {
	o := t.Study.Objective
	subject := "Steps"
	if t.Searched() {
		subject = "Highest append rate held"
	}
	return fmt.Sprintf("%s with append p99 ≤ %s and end-to-end p99 ≤ %s",
		subject, chart.RoundDuration(float64(o.Put)), chart.RoundDuration(float64(o.EndToEnd)))
}

func metricName(m result.Metric) string {
	return strings.NewReplacer("_", "-", ".", " ").Replace(string(m))
}

func rate(perSecond float64) string { return chart.PerSecond(perSecond) + "/s" }

func byteRate(perSecond float64) string { return chart.Significant(perSecond/1e6, 3) + " MB/s" }

// highestRate formats a rate with three significant digits and its bound.
func highestRate(r compare.Rate) string {
	switch {
	case r.Value == 0 && r.Bound == compare.AtLeast:
		return "unknown"
	case r.Value == 0:
		return "none"
	}
	unit := math.Pow(10, math.Floor(math.Log10(r.Value))-2)
	text := rate(math.Round(r.Value/unit) * unit)
	if r.Bound == compare.Exact {
		return text
	}
	return string(r.Bound) + " " + text
}

func duration(d time.Duration) string { return chart.Duration(float64(d)) }

// percentile formats the percentile 50, 99, 99.9 or 100 of l.
func percentile(l compare.Latency, percent float64) string {
	return cellValue(compare.Statistic{Percentile: percent}, compare.Cell{Count: l.Count, Value: l.At(percent)})
}

func p99(l compare.Latency) string { return percentile(l, 99) }

// offered formats the append rate of a step, and its catch-up rate if the steps differ in that.
func offered(t *compare.Table, load result.Load) string {
	if slices.ContainsFunc(t.Disk.Steps, func(l result.Load) bool { return l.CatchUpOffered != load.CatchUpOffered }) {
		return rate(load.Offered) + ", " + byteRate(load.CatchUpOffered)
	}
	return rate(load.Offered)
}

// holds lists the holds of a run in their order, each with its outcome.
func holds(run *result.Run) (all []string) {
	for _, s := range run.Steps {
		if !s.Hold {
			continue
		}
		if s.Met {
			all = append(all, fmt.Sprintf("%s held for %s", rate(s.Offered), duration(s.Duration)))
		} else {
			reasons := joinKnown(criteriaList(s.Missed), rejections(s.Rejections))
			all = append(all, fmt.Sprintf("%s failed after %s (%s)", rate(s.Offered), duration(s.Duration), reasons))
		}
	}
	return all
}

// againstPeak says how far each highest rate is from the peak rate of the workload, if it has one.
func againstPeak(t *compare.Table) (sentences []string) {
	peak := t.Study.Workload.Peak
	for _, row := range t.Rows {
		if peak > 0 && row.Highest.Value > 0 {
			sentences = append(sentences, fmt.Sprintf("%s: the highest rate is %s of your peak rate of %s",
				row.Config, shareOf(row.Highest, peak), rate(peak)))
		}
	}
	return sentences
}

// met says in how many runs a step met the objective.
func met(s compare.Step) string {
	switch s.Met {
	case 0:
		return "no"
	case s.Reached:
		return "yes"
	}
	return fmt.Sprintf("%d of %d", s.Met, s.Reached)
}

func criteriaList(criteria []result.Criterion) string {
	var names []string
	for _, c := range criteria {
		names = append(names, c.String())
	}
	return strings.Join(names, ", ")
}

// evidence says, for each configuration that reached a limit, how that showed.
func evidence(t *compare.Table) (sentences []string) {
	for _, row := range t.Rows {
		if l := row.Limit; l.Evidence != "" {
			missed := missedLimits(t.Study.Objective, l.Missed[:min(len(l.Missed), 2)])
			sentences = append(sentences, fmt.Sprintf("%s missed the objective%s: %s", row.Config, missed, l.Evidence))
		}
	}
	return sentences
}

// rejections lists the reasons of failed appends with their numbers.
func rejections(r result.Rejections) string {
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

// p99Of is like p99 for the latency l of a metric in a row.
func p99Of(row compare.Row, m result.Metric, l compare.Latency) string {
	if !row.Store.Supports(m) {
		return notSupported
	}
	if slices.Contains(row.Store.Unmeasured, m) {
		return notMeasured
	}
	return p99(l)
}

// onDisk adds the disk to the name of a configuration, unless the study has only the real disk.
func onDisk(config string, t *compare.Table) string {
	switch {
	case t.Disk.Suffix() != "":
		return config + t.Disk.Suffix()
	case len(t.Study.Disks) > 1:
		return config + " on the real disk"
	}
	return config
}

// joinKnown joins the parts that are not empty with commas.
func joinKnown(parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), ", ")
}

// oneLine replaces line breaks and other control characters, which a store may have written.
func oneLine(s string) string {
	isSeparator := func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) }
	return strings.Join(strings.FieldsFunc(s, isSeparator), " ")
}
