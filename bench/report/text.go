package report

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"commitlab/bench/compare"
	"commitlab/bench/internal/human"
	"commitlab/bench/result"
)

// An answer collects the sections of the text for a terminal, and the legend of their tables.
type answer struct {
	Terminal
	sections [][]string
	legend   []fact
}

func (a *answer) addProse(sentences ...string) {
	a.sections = append(a.sections, a.wrapSentences(sentences...))
}

// addTitle adds the heading of a table.
func (a *answer) addTitle(title string) {
	if a.Markdown {
		a.sections = append(a.sections, []string{"### " + escapeMarkdown(title)})
	} else {
		a.addProse(title)
	}
}

func (a *answer) addTable(g *grid) {
	a.sections = append(a.sections, a.tableLines(g))
	for _, term := range g.Legend() {
		// The jobs have other numbers of runs, but one piece of advice is enough.
		isMark := func(f fact) bool { return f.Name == unconfirmedMark }
		if !isMark(term) || !slices.ContainsFunc(a.legend, isMark) {
			a.legend = result.AppendNew(a.legend, term)
		}
	}
}

func (a *answer) addDefinitions(terms []fact) {
	a.sections = append(a.sections, a.definitionLines(terms))
}

// addLatencies adds the values and factors of a comparison, or only an overview if it has many sides.
// It returns the notes that belong below.
func (a *answer) addLatencies(c *compare.Comparison) (notes []string) {
	if len(c.Sides) > maxSideBySide && !a.ShowIntervals && !a.Markdown && !c.ByTag() && a.addOverview(c) {
		return sideNotes(c)
	}
	a.addTitledTable(latencyTitle(c), latencyGrid(c, a.ShowIntervals))
	return latencyNotes(c)
}

// addTitledTable adds a table whose header has an empty corner, which sets the title apart.
func (a *answer) addTitledTable(title string, g *grid) {
	a.addTitle(title)
	a.addTable(g)
	if last := len(a.sections) - 1; !a.Markdown {
		a.sections = append(a.sections[:last-1], slices.Concat(a.sections[last-1:]...))
	}
}

// tabulatedSweeps returns the sweeps whose table replaces those of their comparisons. The values of a setting
// are compared in one table anyway, and the steps of a single configuration have one with more detail.
func tabulatedSweeps(tables []*compare.Table) []sweep {
	return slices.DeleteFunc(sweepsOf(tables), func(s sweep) bool {
		return s.Kind == compare.OfSetting || s.Kind == compare.OfSteps && showsStepDetails(s.Tables[0])
	})
}

func showsStepDetails(t *compare.Table) bool { return len(t.Rows) == 1 && !t.WithoutLogs }

// Text writes the summary of a study for a terminal: the conclusion, the results, the warnings, the
// legend, the setup and the command.
func (out Terminal) Text(w io.Writer, tables []*compare.Table) error {
	a := &answer{Terminal: out}
	profiles := profileAnswers(tables)
	a.addProse(append(studyConclusion(tables), profileConclusion(profiles)...)...)
	setup := []string{describeMachine(tables)}
	if !tables[0].OnlyJobs() {
		setup = a.addDisks(tables)
	}
	setup = append(setup, a.addJobs(tables[0].Jobs)...)
	a.addProfiles(profiles...)
	a.addProse(slices.Concat(shortfallLines(tables), prefixed("note: ", warnings(tables)))...)
	a.addDefinitions(slices.Concat(describeConfigs(tables), a.legend))
	footer := out.wrapSentences(setup...)
	if out.Markdown {
		footer = append(footer, "")
	}
	a.sections = append(a.sections, append(footer, out.studyOrigin(tables[0].Plan)...))
	return writeSections(w, a.sections...)
}

// addDisks adds the rates and latencies on each disk. It returns sentences on how they were
// measured.
func (a *answer) addDisks(tables []*compare.Table) (setup []string) {
	var inTitle []string
	sweeps := tabulatedSweeps(tables)
	if tables[0].HasSeveralSteps() && len(sweeps) == 0 {
		a.addTitle(ratesTitle(tables[0]))
	}
	addComparison := func(c *compare.Comparison) {
		if c != nil {
			notes := a.addLatencies(c)
			a.addProse(notes...)
			inTitle = pressureSizes(c)
		}
	}
	for _, t := range tables {
		switch i := slices.IndexFunc(sweeps, func(s sweep) bool { return slices.Contains(s.Tables, t) }); {
		case i >= 0 && t == sweeps[i].Tables[0]:
			s := sweeps[i]
			a.addProse(diskTitle(t))
			a.addSweep(s)
			a.addProse(s.notes()...)
			for _, c := range s.Comparisons() {
				if a.ShowIntervals {
					a.addLatencies(c)
				}
			}
		case i >= 0: // the table of its sweep has it
		case t.AcrossDisks == nil:
			a.addRates(t)
			addComparison(t.Comparison)
		case t.HasSeveralSteps():
			a.addRates(t)
		default:
			setup = append(setup, diskTitle(t))
		}
	}
	addComparison(tables[0].AcrossDisks)
	method := describeMethod(tables)
	if completeBlocks(tables) > 1 {
		method = "Medians of " + method
	}
	return slices.Concat(setup, describeWorkloads(tables, inTitle...), []string{method, describeMachine(tables)},
		describeEviction(tables))
}

// addRates adds the description of a disk, and shows how much load each configuration sustained on
// it. A study of only one configuration gets more detail, because there is room for it.
func (a *answer) addRates(t *compare.Table) {
	a.addProse(diskTitle(t), conditionTitle(t))
	if t.HasRateSearch() {
		a.addTable(highestRatesGrid(t, a.ShowIntervals))
		a.addProse(slices.Concat(peakComparisons(t), describeBottlenecks(t))...)
	}
	if !showsStepDetails(t) {
		return
	}
	row := t.Rows[0]
	if t.HasSeveralSteps() {
		a.addSteps(t, row)
	}
	if len(row.Runs) == 1 {
		a.addProse(describeHolds(row.Runs[0].Run)...) // the long steps that tested a rate
	}
}

// Provisional writes the main values of a study that is still running: the highest rates if it
// searches for them, and otherwise the latencies.
func (out Terminal) Provisional(w io.Writer, tables []*compare.Table) error {
	a := &answer{Terminal: out}
	if tables[0].OnlyJobs() {
		return out.Text(w, tables)
	}
	blocks := human.Count(tables[0].Study.Blocks, "block")
	a.addProse(fmt.Sprintf("Provisional result after %d of %s:", completeBlocks(tables), blocks))
	if tables[0].HasRateSearch() {
		a.addTable(provisionalRates(tables))
	} else if sweeps := tabulatedSweeps(tables); len(sweeps) > 0 {
		for _, s := range sweeps {
			a.addSweep(s)
		}
	} else {
		for _, c := range compare.Comparisons(tables) {
			a.addLatencies(c)
		}
	}
	a.addDefinitions(a.legend)
	return writeSections(w, a.sections...)
}

// Passed writes that the regression check g has passed, what it has covered, and its caveats.
func (out Terminal) Passed(w io.Writer, g compare.Gate, f *compare.Findings) error {
	summary := fmt.Sprintf("No regression of over %g %% was found in %s.", g.Percent, human.Count(f.Passed, "value"))
	if len(f.Covered) > 0 {
		summary += " The check covered " + strings.Join(f.Covered, ", ") + "."
	}
	return writeSections(w, out.wrapSentences(append([]string{summary}, f.Caveats...)...))
}

func provisionalRates(tables []*compare.Table) *grid {
	g := newGrid(leftAligned+"configuration", "highest rate", leftAligned+"limited by")
	for _, t := range tables {
		for _, row := range t.Rows {
			if len(row.Runs) > 0 {
				name := withDiskName(row.Config, t)
				g.addRow(name, formatHighestRate(row.HighestRate), string(row.Bottleneck.Resource))
			}
		}
	}
	return g
}

// addSteps adds a table with a row for each step that a configuration reached. If there are too
// many steps, it keeps the last ones, which are closest to the store's limit.
func (a *answer) addSteps(t *compare.Table, row compare.Row) {
	const maxSteps = 14
	g := newGrid("offered", "achieved", "append", "dispatch", "lookup", "end-to-end", leftAligned+"met")
	for _, s := range row.Steps {
		if s.RunsReached == 0 {
			continue
		}
		cells := []cell{{Text: formatOffered(t, s.Load)}, numberCell(s.Achieved, formatRate)}
		for _, m := range []result.Metric{result.Append, result.Dispatch, result.Lookup, result.EndToEnd} {
			cells = append(cells, p99OrReason(row, m, s.Latency[m]))
		}
		g.Rows = append(g.Rows, append(cells, cell{Text: stepOutcome(s)}))
	}
	title := "Rate and p99 latencies of each step"
	if omitted := len(g.Rows) - maxSteps; omitted > 0 {
		g.Rows = g.Rows[omitted:]
		title += fmt.Sprintf(" (the HTML report has %d more)", omitted)
	}
	a.addTitle(title)
	a.addTable(g)
	if slices.ContainsFunc(slices.Concat(g.Rows...), cell.hasTooFewValues) {
		a.addProse(tooFewNote)
	}
}

// stepOutcome says whether a step met the objective. If it did not, it adds the most frequent
// reason for rejected appends, or else the criterion that was missed most often.
func stepOutcome(s compare.Step) string {
	const widestReason = 21
	if reasons := s.Rejections.Reasons(); len(reasons) > 0 {
		return formatMet(s) + ": " + Shorten(oneLine(reasons[0]), widestReason)
	}
	if len(s.MissedCriteria) > 0 {
		return formatMet(s) + ": " + s.MissedCriteria[0].String()
	}
	return formatMet(s)
}
