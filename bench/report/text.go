package report

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"commitlab/bench/compare"
	"commitlab/bench/result"
)

// The short answer leaves two lines of a 30-line terminal for the path of the HTML report.
const (
	maxLines   = 28
	maxColumns = 100
)

// Text writes the short answer: for each disk, the highest rate of each configuration and what
// limited it, then the latencies; and last the conditions and the notes. For a single
// configuration, the latencies are those of each step. To stay within 28 lines and 100 columns, it
// leaves details to the HTML report. For a study of techniques, it writes their effects instead.
func Text(w io.Writer, tables []*compare.Table) error {
	if hasEffects(tables) {
		return effectsText(w, tables)
	}
	var notes []string
	for _, warning := range warnings(tables) {
		notes = append(notes, wrapAll("note: "+warning)...)
	}
	withEvidence, withLatencies := true, true
	sections := func() [][]string {
		all := [][]string{{question(tables[0])}}
		for _, t := range tables {
			all = append(all, slices.Concat(wrapAll(diskTitle(t)), answerGrid(t).lines(), wrapAll(diskComparison(t))))
			if withEvidence {
				all = append(all, wrapAll(evidence(t)...))
			}
			if withLatencies && !t.WithoutLogs {
				all = append(all, latencyLines(t))
			}
		}
		return append(all, wrapAll(workload(tables[0]), method(tables)), notes)
	}
	excess := func() int { return len(joinSections(sections()...)) - maxLines }

	// Warnings matter more than evidence, and a few lines of them more than latencies.
	const fewestNotes = 4
	withEvidence = excess() <= 0
	withLatencies = excess() <= max(len(notes)-fewestNotes, 0)
	if n := excess(); n > 0 && len(notes) > 1 {
		notes = append(notes[:max(len(notes)-n-1, 0)], "The HTML report has further notes.")
	}
	return writeSections(w, sections()...)
}

// Provisional writes the highest rates of a study that is still running.
func Provisional(w io.Writer, tables []*compare.Table) error {
	g := newGrid("<configuration", "highest rate", "<limited by")
	for _, t := range tables {
		for _, row := range t.Rows {
			if len(row.Runs) == 0 {
				g.add(onDisk(row.Config, t), "no valid run yet")
			} else {
				g.add(onDisk(row.Config, t), highestRate(t.Axis, row.Highest), string(row.Limit.Resource))
			}
		}
	}
	title := fmt.Sprintf("Provisional result after %d of %s:", completeBlocks(tables), count(tables[0].Study.Blocks, "block"))
	return writeSections(w, append([]string{title}, g.lines()...))
}

func latencyLines(t *compare.Table) (lines []string) {
	switch common := commonGrid(t); {
	case len(common.Rows) == 0:
		return nil
	case len(t.Rows) == 1:
		lines = stepLines(t.Axis, t.Rows[0])
	default:
		lines = append([]string{commonTitle(t)}, common.lines()...)
	}
	return withFewNote(lines)
}

// stepLines has a row for each step that a configuration reached. Of a long list it keeps the end,
// where a ladder has its limit.
func stepLines(axis compare.Axis, row compare.Row) []string {
	const mostSteps = 14
	g := newGrid("offered", "achieved", "append p99", "dispatch p99", "lookup p99", "end-to-end p99", "<met")
	for _, s := range row.Steps {
		if s.Reached == 0 {
			continue
		}
		outcome := met(s)
		if reasons := s.Rejections.Reasons(); len(reasons) > 0 {
			outcome += ": " + shorten(oneLine(reasons[0]), 21)
		} else if len(s.Missed) > 0 {
			outcome += ": " + conditionList(s.Missed[:1])
		}
		at := func(m result.Metric) string { return p99Of(row, m, s.Latency[m]) }
		g.add(rate(axis, axis.Of(s.Load)), achieved(axis, s), at(result.Append), at(result.Dispatch), at(result.Lookup), at(result.EndToEnd), outcome)
	}
	lines := g.lines()
	if n := len(g.Rows) - mostSteps + 1; n > 1 {
		lines = slices.Replace(lines, 1, 1+n, fmt.Sprintf("(%d earlier steps are in the HTML report)", n))
	}
	if slices.Contains(row.Store.Unmeasured, result.Destroy) {
		return append(lines, "destroy: "+notMeasured)
	}
	if destroy := row.Pooled[result.Destroy]; destroy.Count > 0 {
		return append(lines, fmt.Sprintf("destroy p99 over all steps: %s (%s)", p99(destroy), count(int(destroy.Count), "file")))
	}
	return append(lines, "destroy: no file was deleted")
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
