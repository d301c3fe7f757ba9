package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"commitlab/bench/compare"
	"commitlab/bench/internal/human"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

const jobsTitle = "Jobs at full speed, for one message or one restart"

// A measureText says how a measure is shown.
type measureText struct {
	name         string
	format       func(float64) string
	worse, fewer string // sentences without a subject, with a place for the factor
}

var measureTexts = map[result.Measure]measureText{
	result.CPUTime:      {"CPU time", formatNs, "takes %s× the CPU time", "takes %s× less CPU time"},
	result.WallTime:     {"time", formatNs, "takes %s× as long", "is %s× faster"},
	result.WrittenBytes: {"bytes written", formatBytes, "writes %s× as much to the disk", "writes %s× less"},
	result.MemoryBytes:  {"memory", formatBytes, "uses %s× as much memory", "uses %s× less memory"},
	result.LogSyncs:     {"syncs of the log", formatSyncs, "syncs its log %s× as often", ""},
}

func formatNs(ns float64) string { return formatDuration(time.Duration(ns)) }

func formatBytes(n float64) string { return human.Size(int64(n)) }

func formatSyncs(perSecond float64) string { return fmt.Sprintf("%.1f/s", perSecond) }

// jobsGrid returns the CPU time of each job. Another measure has a row only if it differs clearly, or
// with the intervals.
func jobsGrid(jobs []compare.Job, withIntervals bool) *grid {
	names := []string{unnamedColumn, oneLine(jobs[0].Sides[0].Config)}
	for _, side := range jobs[0].Sides[1:] {
		names = append(names, oneLine(side.Config), unnamedColumn)
	}
	g := newGrid(names...)
	g.repeatedColumns = 2
	for _, m := range compare.JobMeasures {
		var rows [][]cell
		for _, job := range jobs {
			isShown := slices.ContainsFunc(job.Sides, func(s compare.JobSide) bool {
				return s.Amounts[m] != nil && (withIntervals || s.Amounts[m].Verdict.Clear())
			})
			if isShown || m == result.CPUTime {
				rows = append(rows, jobRow(job, m, withIntervals))
			}
		}
		if len(rows) > 0 {
			g.addHeading(measureTexts[m].name)
			g.Rows = append(g.Rows, rows...)
		}
	}
	return g
}

func jobRow(job compare.Job, m result.Measure, withIntervals bool) []cell {
	cells := []cell{{Text: "  " + oneLine(job.Name)}}
	for i, side := range job.Sides {
		value, verdict := cell{Text: chart.NoData}, cell{}
		if a := side.Amounts[m]; side.Error != "" {
			value = cell{Text: "failed", Class: string(compare.Worse)}
		} else if a != nil {
			value, verdict = numberCell(a.Value, measureTexts[m].format), rateScale.ratioCell(a.Ratio, a.Verdict, withIntervals)
		}
		cells = append(cells, value)
		if i > 0 {
			cells = append(cells, verdict)
		}
	}
	return cells
}

// describeJobs says how the jobs were measured.
func describeJobs(jobs []compare.Job) string {
	rounds := 0
	for _, job := range jobs {
		rounds = max(rounds, job.Sides[0].Runs)
	}
	return fmt.Sprintf("The jobs have the store's defaults, and the builds took turns in each of %s.",
		human.Count(rounds, "round"))
}

// A jobChange is a clear difference of a build in one job.
type jobChange struct {
	text   string
	factor float64
}

// jobChanges returns the Better or the Worse jobs of a side, the largest change first. Each job counts
// with its CPU time, unless another measure differs far more.
func jobChanges(jobs []compare.Job, side int, v compare.Verdict) (changes []jobChange) {
	const farMore, failed = 1.5, 1e9
	for _, job := range jobs {
		var change jobChange
		own := job.Sides[side]
		for _, m := range compare.JobMeasures {
			a := own.Amounts[m]
			if a == nil || a.Verdict != v {
				continue
			}
			sentence, factor := measureTexts[m].worse, a.Ratio.Value
			if v == compare.Better {
				sentence, factor = measureTexts[m].fewer, 1/factor
			}
			if factor > farMore*change.factor {
				change = jobChange{fmt.Sprintf(sentence, formatFactor(factor)), factor}
			}
		}
		if own.Error != "" && v == compare.Worse {
			change = jobChange{oneLine(own.Error), failed}
		}
		if change.text != "" {
			changes = append(changes, jobChange{"“" + oneLine(job.Name) + "” " + change.text, change.factor})
		}
	}
	slices.SortStableFunc(changes, func(a, b jobChange) int { return cmp.Compare(b.factor, a.factor) })
	return changes
}

// listChanges names the largest change of each benchmark, such as Write, and counts the others.
func listChanges(changes []jobChange) string {
	var phrases, benchmarks []string
	for _, change := range changes {
		benchmark := strings.TrimRight(strings.Fields(change.text)[0], ",”")
		if !slices.Contains(benchmarks, benchmark) {
			phrases, benchmarks = append(phrases, change.text), append(benchmarks, benchmark)
		}
	}
	text := strings.Join(phrases, "; ") + "."
	if more := len(changes) - len(phrases); more > 0 {
		text += fmt.Sprintf(" The table has %d more.", more)
	}
	return text
}

// jobsConclusion returns a paragraph for each build, and the factor of the largest loss, or 0.
func jobsConclusion(jobs []compare.Job) (paragraphs []string, largestLoss float64) {
	for side := 1; len(jobs) > 0 && side < len(jobs[0].Sides); side++ {
		var sentences []string
		losses, gains := jobChanges(jobs, side, compare.Worse), jobChanges(jobs, side, compare.Better)
		if len(losses) > 0 {
			sentences, largestLoss = append(sentences, listChanges(losses)), max(largestLoss, losses[0].factor)
		}
		if len(gains) > 0 {
			sentences = append(sentences, listChanges(gains))
		}
		nothing, sides := "not compared.", jobs[0].Sides
		if slices.ContainsFunc(jobs, func(j compare.Job) bool { return min(j.Sides[0].Runs, j.Sides[side].Runs) > 0 }) {
			nothing = "no clear difference."
		}
		paragraphs = append(paragraphs, fmt.Sprintf("%s vs %s at full speed: %s",
			oneLine(sides[side].Config), oneLine(sides[0].Config), cmp.Or(strings.Join(sentences, " "), nothing)))
	}
	return paragraphs, largestLoss
}

// withJobs adds the conclusion of the jobs to that of the runs under load. The largest loss comes first,
// unless a build did less work or has a much higher cost, which would explain the others.
func withJobs(underLoad []string, t *compare.Table) []string {
	ofJobs, largestLoss := jobsConclusion(t.Jobs)
	jobsFirst := largestLoss > 0
	if c := t.Comparison; c != nil {
		for i, side := range c.Sides[1:] {
			_, losses := compare.Highlights(c.Rows, i+1, false)
			losesMore := len(losses) > 0 && losses[0].Cells[i+1].Change() > largestLoss
			jobsFirst = jobsFirst && !losesMore && !side.DidLessWork() && !opensWithCosts(side)
		}
	}
	if jobsFirst {
		return append(ofJobs, underLoad...)
	}
	return append(underLoad, ofJobs...)
}

// jobsSection returns the part of the page with the jobs, or nil if there are none.
func jobsSection(jobs []compare.Job) *latencySection {
	if len(jobs) == 0 {
		return nil
	}
	g := jobsGrid(jobs, showIntervals)
	return &latencySection{Title: jobsTitle, Method: describeJobs(jobs), Grid: g.stacked(), Legend: g.Legend()}
}

// addJobs adds the table of the jobs, if there are any. It returns a sentence on how they were measured.
func (a *answer) addJobs(jobs []compare.Job) (setup []string) {
	if len(jobs) == 0 {
		return nil
	}
	a.addTitle(jobsTitle)
	a.addTable(jobsGrid(jobs, a.ShowIntervals))
	return []string{describeJobs(jobs)}
}
