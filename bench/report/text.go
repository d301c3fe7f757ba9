package report

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"commitlab/bench/compare"
	"commitlab/bench/host"
	"commitlab/bench/result"
)

// maxColumns is the width of the short answer.
const maxColumns = 100

// Text writes the short answer. For each disk, that is the comparison of the latencies, preceded by
// the highest rates or the outcomes of several steps. The conditions and the notes follow. A study with
// several conditions has one table for all of them.
func Text(w io.Writer, tables []*compare.Table) error {
	if o := newOverview(tables); o != nil {
		return writeSections(w, slices.Concat(wrapAll(o.Title), o.Grid.lines(), wrapAll(o.Legend)),
			wrapAll(append(shortfallLines(tables), o.Notes...)...), wrapAll(append(o.Conditions, prefixed("note: ", warnings(tables))...)...))
	}
	var sections [][]string
	legend := ""
	if tables[0].Ladder() {
		sections = append(sections, []string{question(tables[0])})
	}
	for _, t := range tables {
		answer, single := wrapAll(diskTitle(t)), len(t.Rows) == 1 && !t.WithoutLogs
		if t.Searched() {
			answer = slices.Concat(answer, answerGrid(t).lines(), wrapAll(diskComparison(t)), wrapAll(againstPeak(t)...), wrapAll(evidence(t)...))
		} else if t.Ladder() && !single {
			answer = append(answer, metGrid(t).lines()...)
		}
		if sections = append(sections, answer); t.Ladder() && single {
			sections = append(sections, stepLines(t, t.Rows[0]))
		}
		if runs := t.Rows[0].Runs; single && len(runs) == 1 {
			sections = append(sections, wrapAll(holds(runs[0].Run)...))
		}
		for _, c := range t.Latencies {
			sections, legend = append(sections, latencyLines(c)), cmp.Or(legend, latencyLegend(c))
		}
	}
	return writeSections(w, append(sections, wrapAll(shortfallLines(tables)...), wrapAll(append([]string{legend, workload(tables[0]), method(tables)}, prefixed("note: ", warnings(tables))...)...))...)
}

// Provisional writes the main values of a study that is still running.
func Provisional(w io.Writer, tables []*compare.Table) error {
	lines := []string{fmt.Sprintf("Provisional result after %d of %s:", completeBlocks(tables), host.Count(tables[0].Study.Blocks, "block"))}
	if o := newOverview(tables); o != nil {
		return writeSections(w, append(lines, o.Grid.lines()...))
	}
	rates := newGrid("<configuration", "highest rate", "<limited by")
	for _, t := range tables {
		for _, c := range t.Latencies {
			if !t.Searched() {
				lines = append(lines, latencyTable(c)...)
			}
		}
		for _, row := range t.Rows {
			if t.Searched() && len(row.Runs) > 0 {
				rates.add(onDisk(row.Config, t), highestRate(row.Highest), string(row.Limit.Resource))
			}
		}
	}
	if len(rates.Rows) > 0 {
		lines = append(lines, rates.lines()...)
	}
	return writeSections(w, lines)
}

// stepLines has a row for each step that a configuration reached. Of a long list it keeps the end,
// where a ladder has its limit.
func stepLines(t *compare.Table, row compare.Row) []string {
	const mostSteps = 14
	g := newGrid("offered", "achieved", "append p99", "dispatch p99", "lookup p99", "end-to-end p99", "<met")
	for _, s := range row.Steps {
		if s.Reached == 0 {
			continue
		}
		outcome := met(s)
		if reasons := s.Rejections.Reasons(); len(reasons) > 0 {
			outcome += ": " + Shorten(oneLine(reasons[0]), 21)
		} else if len(s.Missed) > 0 {
			outcome += ": " + criteriaList(s.Missed[:1])
		}
		at := func(m result.Metric) string { return p99Of(row, m, s.Latency[m]) }
		g.add(offered(t, s.Load), rate(s.Achieved), at(result.Append), at(result.Dispatch), at(result.Lookup), at(result.EndToEnd), outcome)
	}
	lines := g.lines()
	if n := len(g.Rows) - mostSteps + 1; n > 1 {
		lines = slices.Replace(lines, 1, 1+n, fmt.Sprintf("(%d earlier steps are in the HTML report)", n))
	}
	return withFewNote(lines)
}

// withFewNote explains the mark for too few values if a line has one.
func withFewNote(lines []string) []string {
	if slices.ContainsFunc(lines, func(line string) bool { return strings.Contains(line, "s"+fewMark) }) {
		return append(lines, fewNote)
	}
	return lines
}

// wrapAll returns the lines of several sentences, each of which starts a new line.
func wrapAll(sentences ...string) (lines []string) {
	for _, s := range sentences {
		if s != "" {
			lines = append(lines, strings.Split(wrap(oneLine(s), maxColumns), "\n")...)
		}
	}
	return lines
}

// joinSections puts a blank line between the sections that are not empty.
func joinSections(sections ...[]string) (lines []string) {
	for _, section := range sections {
		if len(lines) > 0 && len(section) > 0 {
			lines = append(lines, "")
		}
		lines = append(lines, section...)
	}
	return lines
}

func writeSections(w io.Writer, sections ...[]string) error {
	_, err := io.WriteString(w, strings.Join(joinSections(sections...), "\n")+"\n")
	return err
}
