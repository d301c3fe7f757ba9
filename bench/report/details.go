package report

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"commitlab/bench/compare"
	"commitlab/bench/internal/human"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// A detail is a section of the page that is closed at first.
type detail struct {
	Title, Explanation string
	Grid               *grid
}

// details returns the sections of a disk's page that are closed at first.
func details(t *compare.Table) []detail {
	return []detail{
		{
			Title:       "Steps",
			Explanation: "Rates are medians of the runs that reached the step.",
			Grid:        stepsGrid(t),
		},
		{
			Title: "Resources",
			Explanation: "CPU time and bytes are per message, and requests per 1,000 messages. " +
				"A stall is the share of the time in which a task waited for the resource. " +
				"The store's CPU time is the median of the runs. " +
				"The other columns cover the whole machine, in all runs together.",
			Grid: resourcesGrid(t),
		},
		{
			Title:       "All latencies",
			Explanation: "All runs of a step together, so one slow run can lift a value. " + tooFewNote,
			Grid:        allLatenciesGrid(t),
		},
		{
			Title: "The lab",
			Explanation: "Lateness is the time from when an append was due until the generator noticed it. " +
				"It is part of every response time. CPU times are per message.",
			Grid: overheadGrid(t),
		},
		{
			Title: "Runs",
			Explanation: "A block runs every configuration once. " +
				"Ratios compare the runs of the same block. " + tooFewNote,
			Grid: runGrid(t),
		},
	}
}

// stepsGrid has the rates and the outcome of each step.
func stepsGrid(t *compare.Table) *grid {
	names := []string{
		"appends achieved", "catch-up offered", "catch-up achieved", "failed appends",
		"runs", leftAligned + "met", leftAligned + "missed", leftAligned + "rejections",
	}
	return perStepGrid(t, names, func(s compare.Step) []string {
		return []string{
			formatRate(s.Achieved), formatCatchUpOffered(s.Load), formatByteRate(s.CatchUpAchieved),
			chart.Count(s.FailedPuts), fmt.Sprint(s.RunsReached), formatMet(s),
			criteriaList(s.MissedCriteria), formatRejections(s.Rejections),
		}
	})
}

// resourcesGrid has the cost of each step. CPU time and bytes are per message, and requests per
// 1,000 messages.
func resourcesGrid(t *compare.Table) *grid {
	names := []string{
		"store CPU",
		"read", "written", "reads", "writes", "disk busy",
		"CPUs busy",
		"CPU stall", "memory stall", "I/O stall",
	}
	return perStepGrid(t, names, func(s compare.Step) []string {
		c := s.Cost
		disk := maskIfUnknown(c.Unknown.Disk,
			human.Size(int64(c.ReadBytes)), human.Size(int64(c.WrittenBytes)),
			chart.Significant(1000*c.Reads, 3), chart.Significant(1000*c.Writes, 3),
			formatPercent(c.DeviceBusy))
		cpus := maskIfUnknown(c.Unknown.CPU, formatPercent(c.CPUBusy))
		stalls := maskIfUnknown(c.Unknown.Stalls,
			formatPercent(c.CPUStall), formatPercent(c.MemoryStall), formatPercent(c.IOStall))
		return slices.Concat([]string{formatDuration(c.StoreCPU)}, disk, cpus, stalls)
	})
}

// maskIfUnknown replaces each text with "unknown" if unknown is true.
func maskIfUnknown(unknown bool, texts ...string) []string {
	if unknown {
		return slices.Repeat([]string{"unknown"}, len(texts))
	}
	return texts
}

// overheadGrid has the delay and the CPU time that the lab itself added to each step.
func overheadGrid(t *compare.Table) *grid {
	names := []string{"lateness p50", "lateness p99", "lateness max", "append p99", "generator CPU", "emulator CPU"}
	return perStepGrid(t, names, func(s compare.Step) []string {
		lateness := s.Latency[result.Lateness]
		emulator := chart.NoData
		if t.Disk.Model.Emulated() {
			emulator = formatDuration(s.Cost.EmulatorCPU)
		}
		return []string{
			formatPercentile(lateness, 50), formatP99(lateness), formatPercentile(lateness, 100),
			formatP99(s.Latency[result.Append]), formatDuration(s.Cost.GeneratorCPU), emulator,
		}
	})
}

func formatPercent(share float64) string { return fmt.Sprintf("%.0f %%", 100*share) }

// perStepGrid returns a grid with a row for each step that each configuration reached. A row has
// the configuration, the offered load, and the texts that cellsOf returns for columnNames.
func perStepGrid(t *compare.Table, columnNames []string, cellsOf func(compare.Step) []string) *grid {
	g := newGrid(append([]string{leftAligned + "configuration", "offered"}, columnNames...)...)
	for i, row := range t.Rows {
		for _, s := range row.Steps {
			if s.RunsReached > 0 {
				g.addConfigRow(t, i, append([]string{formatOffered(t, s.Load)}, cellsOf(s)...)...)
			}
		}
	}
	return g
}

// allLatenciesGrid returns a table with the percentiles of every metric and configuration. It
// covers only the step at which the report compares the configurations.
func allLatenciesGrid(t *compare.Table) *grid {
	g := newGrid(leftAligned+"configuration", "offered", leftAligned+"metric", "p50", "p99", "p99.9", "max", "count")
	if t.Comparison == nil {
		return g
	}
	load := t.Comparison.Load
	for _, m := range result.Metrics {
		for i, row := range t.Rows {
			if l := row.StepAt(load).Latency[m]; l.Count > 0 {
				g.addConfigRow(t, i, formatOffered(t, load), metricName(m),
					formatPercentile(l, 50), formatP99(l), formatPercentile(l, 99.9), formatPercentile(l, 100),
					chart.Count(l.Count))
			}
		}
	}
	return g
}

// runGrid has a row with the values of each valid run, and a row with the error of each excluded
// run.
func runGrid(t *compare.Table) *grid {
	g := newGrid(runColumns(t)...)
	for i, row := range t.Rows {
		for _, r := range row.Runs {
			g.addConfigRow(t, i, runTexts(t, r)...)
		}
		for _, f := range t.Failures {
			if f.Config == row.Config && !f.Valid {
				g.addConfigRow(t, i, fmt.Sprint(f.Block), joinNonEmpty("excluded", string(f.Status), f.Error))
			}
		}
	}
	return g
}

// runColumns returns the column names for the table of single runs.
func runColumns(t *compare.Table) []string {
	names := []string{leftAligned + "configuration", "block", leftAligned + "status", "memory limit"}
	switch {
	case !t.HasSeveralSteps():
		for _, s := range comparedStatistics(t) {
			names = append(names, statisticName(s))
		}
	case t.HasRateSearch():
		names = append(names, "highest rate", leftAligned+"holds")
	}
	return names
}

// comparedStatistics returns the statistics for which the table of latencies has a row.
func comparedStatistics(t *compare.Table) (statistics []compare.Statistic) {
	if t.Comparison == nil {
		return nil
	}
	for _, row := range shownRows(t.Comparison) {
		statistics = append(statistics, row.Statistic)
	}
	return statistics
}

// runTexts returns a run's cells in a runGrid. They match runColumns, without the configuration.
func runTexts(t *compare.Table, r compare.RunRate) []string {
	status := joinNonEmpty(string(r.Run.Status), r.Run.Error)
	if r.Run.MachineBusy {
		status += ", busy machine"
	}
	memoryLimit := "none"
	if r.Run.MemoryLimitBytes > 0 {
		memoryLimit = human.Size(r.Run.MemoryLimitBytes)
	}
	texts := []string{fmt.Sprint(r.Block), status, memoryLimit}
	switch {
	case !t.HasSeveralSteps():
		for _, s := range comparedStatistics(t) {
			texts = append(texts, formatLatency(s, t.Comparison.RunCell(r.Run, s)))
		}
	case t.HasRateSearch():
		texts = append(texts, formatHighestRate(r.HighestRate), strings.Join(describeHolds(r.Run), "; "))
	}
	return texts
}

// A fact is a name with its value or meaning.
type fact struct{ Name, Value string }

// studyFacts says when, where, with which build and with which settings a study ran. Facts without
// a value are left out.
func studyFacts(t *compare.Table) []fact {
	s := t.Study
	m := s.Machine
	revision := m.Revision
	if m.Modified {
		revision += " (modified)"
	}
	all := []fact{
		{"Command", s.Command},
		{"Started", s.Started.UTC().Format(time.DateTime) + " UTC"},
		{"Seed", fmt.Sprint(s.Seed)},
		{"Machine", joinNonEmpty(human.Count(m.CPUs, "CPU"), m.CPUModel, formatMemory(m), m.Virtualisation)},
		{"System", joinNonEmpty(m.OS, m.Arch, m.Kernel)},
		{"Real disk", describeVolume(m.Dir)},
		{"Build", joinNonEmpty(m.GoVersion, revision)},
	}
	for _, row := range t.Rows {
		store := joinNonEmpty(row.Store.Name, row.Store.Durability, formatSettings(row.Store.Settings))
		all = append(all, fact{row.Config, store})
	}
	return slices.DeleteFunc(all, func(f fact) bool { return f.Value == "" })
}
