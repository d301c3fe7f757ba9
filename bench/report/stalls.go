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

// wallClock is the layout of the times of a watched process.
const wallClock = "2006-01-02 15:04:05.000"

var (
	stallsOver  = "stalls of over " + chart.RoundDuration(float64(explain.Threshold))
	causesTitle = "Time lost in " + stallsOver + ", per second"
)

// Stalls writes the short answer of loadgen explain: the time lost to each cause, the longest
// stalls, and how complete the traces are.
func (out Terminal) Stalls(w io.Writer, traced []Traced) error {
	a := &answer{Terminal: out}
	usableTraces := withExplanation(traced)
	groups := causeGroups(usableTraces)
	if len(groups) > 0 {
		a.addProse(causesTitle)
		a.addTable(causesGrid(usableTraces, groups))
	}
	stallsPerTrace := 10
	if len(usableTraces) > 1 {
		stallsPerTrace = 5
	}
	for _, t := range usableTraces {
		a.addLongestStalls(t, notableStalls(t.Explanation, stallsPerTrace))
	}
	if shares := namedShares(usableTraces); len(shares) > 0 {
		title := a.prose("Share of the slow calls' time that has a named cause")
		a.sections = append(a.sections, append(title, a.definitions(shares)...))
	}
	a.addProse(traceNotes(traced)...)
	a.addProse(slices.Concat(traceConditions(usableTraces), causesLegend(groups))...)
	return writeSections(w, a.sections...)
}

// withExplanation returns the traces that have an explanation.
func withExplanation(traced []Traced) []Traced {
	return slices.DeleteFunc(slices.Clone(traced), func(t Traced) bool { return t.Explanation == nil })
}

// causesGrid has a row for each cause, and a column with the loss per second of each trace. A
// single trace also gets columns for the total and the longest stall.
func causesGrid(traced []Traced, groups []causeGroup) *grid {
	const widestCause = 32
	g := newGrid("<where", "<cause")
	g.repeated = len(g.Columns) // if the grid is split, every part has these two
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
				texts = append(texts, l.rate())
			}
			if len(traced) == 1 {
				texts = append(texts, duration(r.losses[0].total), r.losses[0].longestText())
			}
			g.add(texts...)
			operation = "" // only the first row of a group shows it
		}
	}
	return g
}

// causesLegend returns the sentences that explain the table of causes, or nil if that is empty.
func causesLegend(groups []causeGroup) []string {
	if len(groups) == 0 {
		return nil
	}
	overlap := "Concurrent stalls add up."
	if groups[len(groups)-1].operation == explain.Machine { // that group, if any, is the last
		overlap += ` Those of "machine" overlap with the other rows.`
	}
	return []string{overlap, "What each cause means, and what to try: bench/README.md#causes"}
}

// notableStalls selects up to n stalls, and returns them longest first. It prefers the longest
// stall of each operation, and of each thread with a long stall. Further stalls fill the list, up
// to n/2 for one operation or thread. Destroy gets no further stalls, because every deletion is
// slow.
func notableStalls(e *explain.Explanation, n int) []explain.Stall {
	var preferred, others []explain.Stall
	counts := map[string]int{}
	for _, s := range distinctStalls(longestFirst(e.Longest)) {
		counts[s.Operation]++
		rankInOperation := counts[s.Operation]
		important := s.Duration >= longStall || slices.Contains(storeOperations, s.Operation)
		switch {
		case rankInOperation == 1 && important:
			preferred = append(preferred, s)
		case rankInOperation <= n/2 && s.Operation != explain.Destroy:
			others = append(others, s)
		}
	}
	candidates := append(preferred, others...)
	return longestFirst(candidates[:min(n, len(candidates))])
}

// distinctStalls leaves out a thread's stall if it overlaps an earlier stall in the list that has
// the same cause. One pause of the machine would otherwise fill the list. The stalls of the store's
// operations are all kept.
func distinctStalls(stalls []explain.Stall) (distinct []explain.Stall) {
	for _, s := range stalls {
		isSameEvent := func(o explain.Stall) bool {
			overlaps := o.At < s.At+s.Duration && s.At < o.At+o.Duration
			return overlaps && o.Cause == s.Cause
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

// addLongestStalls adds a list with the time, operation, length and cause of each stall. The cause
// wraps within the last column. If that column would be too narrow, the whole entry wraps as prose.
func (a *answer) addLongestStalls(t Traced, stalls []explain.Stall) {
	const minCauseWidth = 20
	if len(stalls) == 0 {
		return
	}
	const rightAligned, leftAligned = "", "<" // columns without headings
	g := newGrid(rightAligned, rightAligned, leftAligned, rightAligned)
	for _, s := range stalls {
		g.add("", t.formatStart(s), printable(s.Operation), duration(s.Duration)) // the empty cell indents
	}
	indent := g.width() + gap
	lines := a.prose(t.longestTitle())
	causeWidth := a.Columns - indent
	for i, prefix := range a.alignedLines(g)[1:] { // skips the header
		cause := causeOf(stalls[i])
		if causeWidth < minCauseWidth {
			lines = append(lines, a.prose(prefix+": "+cause)...)
			continue
		}
		for _, part := range wrapLines(cause, causeWidth) {
			lines = append(lines, pad(prefix, indent, alignLeft)+Shorten(part, causeWidth))
			prefix = "" // only the first line of a stall shows it
		}
	}
	a.sections = append(a.sections, lines)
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

// formatStart formats the start of a stall: as the time into the run, or as a wall-clock time for a
// watched process. The latter keeps the UTC offset of the start of the trace, even if daylight
// saving time began or ended since.
func (t Traced) formatStart(s explain.Stall) string {
	if t.Run != nil {
		return chart.Elapsed(t.startOffset(s))
	}
	start := t.Explanation.Start
	return start.Add(s.At).In(time.FixedZone(start.Zone())).Format(wallClock)
}

// startOffset returns the start of a stall, counted from the first step of the run. An earlier
// stall gets 0. Without a run that has started, it counts from the start of the trace.
func (t Traced) startOffset(s explain.Stall) time.Duration {
	if t.Run == nil || t.Run.Started.IsZero() {
		return s.At
	}
	stallStart := t.Explanation.Start.Add(s.At)
	return max(stallStart.Sub(t.Run.Started), 0)
}

// namedShares says for each trace how much of each operation's slow calls has a named cause.
func namedShares(traced []Traced) (all []fact) {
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
// effect, and whether it is empty or incomplete.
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
		if len(e.Totals) == 0 {
			add("no " + stallsOver)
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
		c := t.condition()
		conditions = result.AppendNew(conditions, c)
		namesByCondition[c] = append(namesByCondition[c], t.name())
	}
	for _, c := range conditions {
		sentences = append(sentences, fmt.Sprintf("Traced %s for %s.", strings.Join(namesByCondition[c], ", "), c))
	}
	return sentences
}

// condition returns the length of a trace. It adds the start time for a watched process, which has
// no run, and otherwise the load or the number of steps.
func (t Traced) condition() string {
	length := chart.Elapsed(t.Explanation.Duration)
	switch {
	case t.Run == nil:
		return length + ", from " + t.Explanation.Start.Format(wallClock+" MST")
	case len(t.Run.Steps) == 0:
		return length
	case len(t.Run.Steps) == 1:
		return length + " at " + chart.PerSecond(t.Run.Steps[0].Offered) + " appends/s"
	}
	return fmt.Sprintf("%s in %d steps", length, len(t.Run.Steps))
}
