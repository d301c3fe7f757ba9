package report

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"commitlab/bench/explain"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// Traced is the trace of one run, or of a process that was watched.
type Traced struct {
	Config      string // or the name of the process
	Explanation *explain.Explanation
	Run         *result.Run // nil for a watched process, whose stalls get wall-clock times
	Failure     string      // why Explanation is nil, or why the run ended early
}

// wallClockLayout is the layout of the times of a watched process.
const wallClockLayout = "2006-01-02 15:04:05.000"

const causesTitle = "Time lost in stalls, per second"

// Stalls writes the short answer of loadgen explain: the conclusion, the time lost to each cause,
// and what the traces do not show. traced holds either one watched process or the runs of a study.
// At least one trace must have an explanation.
func (out Terminal) Stalls(w io.Writer, traced []Traced) error {
	a := &answer{Terminal: out}
	usableTraces := withExplanation(traced)
	a.addProse(stallsConclusion(usableTraces)...)
	a.addProse(traceNotes(traced)...)
	var notes []string
	if t := usableTraces[0]; t.Run == nil {
		a.addProcessCauses(t.processRows())
		notes = t.processNotes()
	} else {
		groups := causeGroups(usableTraces)
		a.addStudyCauses(usableTraces, groups)
		notes = causesLegend(groups)
	}
	a.addProse(slices.Concat(notes, []string{blindSpots(usableTraces)}, traceConditions(usableTraces))...)
	return writeSections(w, a.sections...)
}

func (a *answer) addProcessCauses(rows []causeRow) {
	if len(rows) == 0 {
		return
	}
	g := newGrid(leftAligned+"cause", "time lost", "longest", leftAligned+"threads")
	for _, r := range rows {
		g.addRow(r.label, r.losses[0].perSecondText()+"/s", r.losses[0].longestText(), r.threads)
	}
	a.addTable(g)
}

func (a *answer) addStudyCauses(traced []Traced, groups []causeGroup) {
	if len(groups) > 0 {
		a.addTitle(causesTitle)
		a.addTable(causesGrid(traced, groups))
	}
	for _, t := range traced {
		a.addLongestStalls(t, notableStalls(t.Explanation, 5))
	}
	if shares := explainedShares(traced); len(shares) > 0 {
		title := a.wrapSentences("Share of the slow calls' time that has a named cause")
		a.sections = append(a.sections, append(title, a.definitionLines(shares)...))
	}
}

// withExplanation returns the traces that have an explanation.
func withExplanation(traced []Traced) []Traced {
	return slices.DeleteFunc(slices.Clone(traced), func(t Traced) bool { return t.Explanation == nil })
}

// causesGrid has a row for each cause, and a column with the loss per second of each trace. A
// single trace also gets columns for the total and the longest stall.
func causesGrid(traced []Traced, groups []causeGroup) *grid {
	const widestCause = 38
	g := newGrid(leftAligned+"where", leftAligned+"cause")
	g.repeatedColumns = len(g.Columns) // if the grid is split, every part has these two
	if len(traced) <= 1 {
		g.Columns = append(g.Columns, column{Name: "per second"}, column{Name: "total"}, column{Name: "longest"})
	} else {
		for _, t := range traced {
			g.Columns = append(g.Columns, column{Name: t.name()})
		}
	}
	for _, group := range groups {
		operation := group.operation
		for _, r := range group.rows {
			texts := []string{operation, Shorten(r.label, widestCause)}
			for _, l := range r.losses {
				texts = append(texts, l.perSecondText())
			}
			if len(traced) == 1 {
				texts = append(texts, formatDuration(r.losses[0].total), r.losses[0].longestText())
			}
			g.addRow(texts...)
			operation = "" // only the first row of a group shows it
		}
	}
	return g
}

// causesLegend returns the sentences that explain the table of causes, or nil for an empty table.
func causesLegend(groups []causeGroup) []string {
	if len(groups) == 0 {
		return nil
	}
	overlap := "Concurrent stalls add up."
	if groups[len(groups)-1].operation == explain.Machine { // the machine's group always comes last
		overlap += ` Those of "machine" overlap with the other rows.`
	}
	return []string{overlap, "What each cause means, and what to try: bench/REFERENCE.md#causes"}
}

// notableStalls selects up to limit stalls to show, and returns them longest first. To keep one
// operation or thread from filling the list, it selects in two rounds:
//
//   - First comes the longest stall of each store operation, and that of each thread if it lasted
//     at least explain.LongStall.
//   - Other stalls fill the remaining places, up to limit/2 for one operation or thread. Destroy is
//     excluded here, because every deletion is slow.
func notableStalls(e *explain.Explanation, limit int) []explain.Stall {
	var preferred, others []explain.Stall
	seenByOperation := map[string]int{} // here, a thread also counts as an operation
	for _, s := range distinctStalls(longestFirst(e.Longest)) {
		seenByOperation[s.Operation]++
		rankInOperation := seenByOperation[s.Operation] // 1 for its longest stall
		important := s.Duration >= explain.LongStall || slices.Contains(storeOperations, s.Operation)
		switch {
		case rankInOperation == 1 && important:
			preferred = append(preferred, s)
		case rankInOperation <= limit/2 && s.Operation != explain.Destroy:
			others = append(others, s)
		}
	}
	candidates := append(preferred, others...)
	return longestFirst(candidates[:min(limit, len(candidates))])
}

// distinctStalls removes duplicates, which arise when one event stalls many threads at once. A
// thread's stall is a duplicate if it has the same cause as one that was already kept, and overlaps
// it in time. Stalls of the store's operations are always kept.
func distinctStalls(stalls []explain.Stall) (distinct []explain.Stall) {
	for _, s := range stalls {
		isSameEvent := func(kept explain.Stall) bool {
			overlaps := kept.At < s.At+s.Duration && s.At < kept.At+kept.Duration
			return overlaps && kept.Cause == s.Cause
		}
		if slices.Contains(storeOperations, s.Operation) || !slices.ContainsFunc(distinct, isSameEvent) {
			distinct = append(distinct, s)
		}
	}
	return distinct
}

func longestFirst(stalls []explain.Stall) []explain.Stall {
	longer := func(a, b explain.Stall) int { return cmp.Compare(b.Duration, a.Duration) }
	return slices.SortedStableFunc(slices.Values(stalls), longer)
}

// addLongestStalls adds a list with the time, operation, length and cause of each stall.
func (a *answer) addLongestStalls(t Traced, stalls []explain.Stall) {
	if len(stalls) == 0 {
		return
	}
	if a.Markdown {
		a.addTitle(t.longestTitle())
		a.addTable(stallsGrid(t, stalls, stalls))
		return
	}
	// A grid with empty headings aligns everything that precedes the cause.
	const rightAligned = ""
	g := newGrid(rightAligned, rightAligned, leftAligned, rightAligned)
	for _, s := range stalls {
		g.addRow("", t.formatStart(s), printable(s.Operation), formatDuration(s.Duration)) // the empty cell indents
	}
	causeIndent := g.width() + columnGap
	lines := a.wrapSentences(t.longestTitle())
	for i, prefix := range a.alignedLines(g)[1:] { // line 0 holds the empty headings
		lines = append(lines, a.stallLines(prefix, causeOf(stalls[i]), causeIndent)...)
	}
	a.sections = append(a.sections, lines)
}

// stallLines returns prefix followed by the cause, which wraps in a column that starts at
// causeIndent. If that column would be too narrow, the whole entry wraps as prose.
func (out Terminal) stallLines(prefix, cause string, causeIndent int) (lines []string) {
	const minCauseWidth = 20
	causeWidth := out.Columns - causeIndent
	if causeWidth < minCauseWidth {
		return out.wrapSentences(prefix + ": " + cause)
	}
	for _, part := range wrapLines(cause, causeWidth) {
		lines = append(lines, pad(prefix, causeIndent, alignLeft)+Shorten(part, causeWidth))
		prefix = "" // only the first line shows it
	}
	return lines
}

func causeOf(s explain.Stall) string { return printable(joinNonEmpty(string(s.Cause), s.Detail)) }

func (t Traced) name() string { return printable(t.Config) }

func (t Traced) longestTitle() string {
	title := "Longest stalls of " + t.name()
	if t.Run == nil { // a watched process has wall-clock times, which need a time zone
		title += ", with their start in " + t.Explanation.Start.Format("MST (-07:00)")
	}
	return title
}

// formatStart formats the start of a stall as the time into the run. A process that was traced
// outside of a run gets the wall-clock time instead.
func (t Traced) formatStart(s explain.Stall) string {
	if t.Run != nil {
		return chart.Elapsed(t.startOffset(s))
	}
	start := t.Explanation.Start
	zone := time.FixedZone(start.Zone()) // ignores a change of daylight saving time during the trace
	return start.Add(s.At).In(zone).Format(wallClockLayout)
}

// startOffset returns the start of a stall, counted from the first step of the run. A stall before
// that step gets 0. If the run's start is unknown, the offset counts from the start of the trace.
func (t Traced) startOffset(s explain.Stall) time.Duration {
	if t.Run == nil || t.Run.Started.IsZero() {
		return s.At
	}
	stallStart := t.Explanation.Start.Add(s.At)
	return max(stallStart.Sub(t.Run.Started), 0)
}

// explainedShares says how well each trace explains the slow calls. A value such as "append 93 %"
// means that a specific cause was found for 93 % of the time of the slow appends.
func explainedShares(traced []Traced) (all []fact) {
	for _, t := range traced {
		var shares []string
		for _, operation := range storeOperations {
			share, measured := t.Explanation.NamedShare(operation)
			if measured {
				shares = append(shares, fmt.Sprintf("%s %.0f %%", operation, 100*share))
			}
		}
		if len(shares) > 0 {
			all = append(all, fact{t.name(), strings.Join(shares, ", ")})
		}
	}
	return all
}

// traceNotes returns the caveats of each trace: its failure, the techniques that were not in
// effect, and whether it is incomplete.
func traceNotes(traced []Traced) (notes []string) {
	for _, t := range traced {
		add := func(note string) { notes = append(notes, t.name()+": "+note) }
		if t.Failure != "" {
			add(t.Failure)
		}
		if t.Run != nil {
			for _, missing := range t.Run.NotInEffect {
				add(missing.Error())
			}
		}
		e := t.Explanation
		if e == nil { // the failure says why
			continue
		}
		for _, sentence := range e.Unseen {
			notes = result.AppendNew(notes, printable(sentence))
		}
		if e.LostEvents > 0 {
			add(chart.Count(int64(e.LostEvents)) + " events were lost, so some stalls may be missing")
		}
		if e.Exited {
			add("the process exited during the trace")
		}
	}
	return notes
}

// traceConditions says what was traced. Runs of the same length and load share a sentence.
func traceConditions(traced []Traced) (sentences []string) {
	var conditions []string
	namesByCondition := map[string][]string{}
	for _, t := range traced {
		c := t.describeLengthAndLoad()
		conditions = result.AppendNew(conditions, c)
		namesByCondition[c] = append(namesByCondition[c], t.name())
	}
	for _, c := range conditions {
		sentences = append(sentences, fmt.Sprintf("Traced %s for %s.", strings.Join(namesByCondition[c], ", "), c))
	}
	return sentences
}

// describeLengthAndLoad says how long and under which load a trace was recorded, such as "10.0 s at
// 5,000 appends/s". A process that was traced outside of a run has no known load, and gets its
// start time instead.
func (t Traced) describeLengthAndLoad() string {
	length := chart.Elapsed(t.Explanation.Duration)
	switch {
	case t.Run == nil:
		return length + ", from " + t.Explanation.Start.Format(wallClockLayout+" MST (-07:00)")
	case len(t.Run.Steps) == 0:
		return length
	case len(t.Run.Steps) == 1:
		return length + " at " + chart.PerSecond(t.Run.Steps[0].Offered) + " appends/s"
	}
	return fmt.Sprintf("%s in %d steps", length, len(t.Run.Steps))
}
