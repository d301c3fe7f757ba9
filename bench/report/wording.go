package report

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"
	"unicode"

	"commitlab/bench/compare"
	"commitlab/bench/internal/human"
	"commitlab/bench/machine/host"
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

// firstRejections says, for each configuration that rejected appends, at which step it began and
// why.
func firstRejections(t *compare.Table) (sentences []string) {
	for _, row := range t.Rows {
		for _, s := range row.Steps {
			if len(s.Rejections) > 0 {
				sentences = append(sentences, fmt.Sprintf("%s first rejected appends at %s: %s",
					onDisk(row.Config, t), offered(t, s.Load), rejections(s.Rejections)))
				break
			}
		}
	}
	return sentences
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

// warnings returns the failures and rejections of all tables, followed by their distinct notes.
func warnings(tables []*compare.Table) (sentences []string) {
	var notes []string
	for _, t := range tables {
		sentences = slices.Concat(sentences, failures(t), firstRejections(t))
		notes = result.AppendNew(notes, t.Notes...)
	}
	return append(sentences, notes...)
}

// failures returns one sentence for each way in which runs failed.
func failures(t *compare.Table) (sentences []string) {
	const widestError = 240
	type kind struct {
		config string
		status result.Status
	}
	count := map[kind]int{}
	var firstOfKind []compare.Failure
	for _, f := range t.Failures {
		k := kind{f.Config, f.Status}
		if count[k] == 0 {
			firstOfKind = append(firstOfKind, f)
		}
		count[k]++
	}
	for _, f := range firstOfKind {
		runs := human.Count(count[kind{f.Config, f.Status}], "run")
		if !f.Valid {
			runs += ", excluded"
		}
		reason := Shorten(oneLine(f.Error), widestError)
		sentences = append(sentences, fmt.Sprintf("%s: %s (%s): %s", onDisk(f.Config, t), f.Status, runs, reason))
	}
	return sentences
}

// completeBlocks returns the number of blocks that have been run on every disk.
func completeBlocks(tables []*compare.Table) int {
	return slices.MinFunc(tables, func(a, b *compare.Table) int { return a.Blocks - b.Blocks }).Blocks
}

// describeMethod says how much was measured, and where.
func describeMethod(tables []*compare.Table) string {
	t := tables[0]
	runs := human.Count(completeBlocks(tables), "run")
	if len(t.Rows) > 1 {
		runs += " of each"
	}
	machine := t.Study.Machine
	if diskTitle(t) != "" {
		machine.Dir.FileSystem = "" // the title has it
	}
	text := fmt.Sprintf("%s, %s; machine: %s", runs, runLength(t), describeMachine(machine))
	if t.Study.Pressure != "" {
		text += "; pressure: " + t.Study.Pressure
	}
	return text
}

func describeMachine(m host.Facts) string {
	return joinKnown(human.Count(m.CPUs, "CPU"), memory(m), m.Dir.FileSystem)
}

// runLength returns text such as "2.5 s long" or "in steps of 1.5 s".
func runLength(t *compare.Table) string {
	var lengths []time.Duration
	for _, s := range t.Disk.Steps {
		lengths = append(lengths, s.Duration)
	}
	length := chart.RoundDuration(float64(slices.Min(lengths)))
	if longest := slices.Max(lengths); longest != slices.Min(lengths) {
		length += " to " + chart.RoundDuration(float64(longest))
	}
	if t.Ladder() {
		length = "in steps of " + length
	} else {
		length += " long"
	}
	if t.Searched() {
		length += " and holds of at least " + chart.RoundDuration(float64(t.Study.Hold))
	}
	return length
}

// configurations says in a few words what each configuration is. It omits those that only add or
// remove a technique, which their comparison names.
func configurations(tables []*compare.Table) (all []fact) {
	for _, t := range tables {
		for _, c := range t.Study.Configs {
			text := describeConfig(c)
			saysMoreThanName := text != "" && text != c.Name
			if saysMoreThanName && c.Technique == nil {
				all = result.AppendNew(all, fact{c.Name, text})
			}
		}
	}
	return all
}

func describeConfig(c result.Config) string {
	const mostSettings = 3
	text := cmp.Or(c.Doc, c.Base)
	if c.Target != "" {
		text = "the running broker at " + c.Target
	} else if len(c.Command) > 0 {
		text = "the program " + Shorten(oneLine(Quote(c.Command)), 56)
	}
	switch {
	case len(c.Set) > mostSettings:
		text += "; " + human.Count(len(c.Set), "setting") + " changed"
	case len(c.Set) > 0:
		text += "; changed: " + settings(c.Set)
	}
	return text
}

// settings formats a map as KEY=VALUE words, in the order of the keys.
func settings(set map[string]string) string {
	var words []string
	for _, key := range slices.Sorted(maps.Keys(set)) {
		words = append(words, key+"="+set[key])
	}
	return strings.Join(words, " ")
}

func describeWorkload(t *compare.Table) string {
	return fmt.Sprintf("Workload %s: %s", t.Study.Workload.Name, t.Study.Workload.Summary)
}

func memory(m host.Facts) string {
	if m.MemoryBytes == 0 {
		return ""
	}
	return human.Size(m.MemoryBytes)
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

// notInEffect returns what was asked for but was not in effect. A shortfall that several disks
// share appears once.
func notInEffect(tables []*compare.Table) []result.Shortfall {
	all := []result.Shortfall{}
	for _, t := range tables {
		for _, s := range t.NotInEffect {
			unaffected := func(other *compare.Table) bool { return !hasShortfall(other.NotInEffect, s) }
			if slices.ContainsFunc(tables, unaffected) {
				s.Reason += " (" + strings.TrimSpace(onDisk("", t)) + ")"
			}
			if !hasShortfall(all, s) {
				all = append(all, s)
			}
		}
	}
	return all
}

func hasShortfall(list []result.Shortfall, s result.Shortfall) bool {
	return slices.ContainsFunc(list, func(other result.Shortfall) bool { return other.Line() == s.Line() })
}

// shortfallLines has one line for each element of notInEffect.
func shortfallLines(tables []*compare.Table) (lines []string) {
	for _, s := range notInEffect(tables) {
		lines = append(lines, oneLine(s.Line()))
	}
	return lines
}
