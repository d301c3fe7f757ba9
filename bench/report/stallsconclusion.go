package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"commitlab/bench/explain"
	"commitlab/bench/internal/human"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// stallsConclusion returns the sentences that open the answer of loadgen explain: the conclusion of
// each trace, and then the remedies. Every trace must have an explanation.
func stallsConclusion(traced []Traced) (sentences []string) {
	var blamed []explain.Cause
	var advice []string
	sufferers := map[explain.Cause][]Traced{}
	for _, t := range traced {
		conclusion, causes := t.Conclusion()
		sentences = append(sentences, conclusion)
		if limit := t.Explanation.IOLimit; limit != "" && slices.ContainsFunc(causes, explain.Cause.IsDiskWait) {
			advice = result.AppendNew(advice, "The cgroup has an I/O limit, which may be the reason: "+printable(limit)+".")
		}
		blamed = result.AppendNew(blamed, causes...)
		for _, cause := range causes {
			sufferers[cause] = append(sufferers[cause], t)
		}
	}
	for _, cause := range blamed {
		if traced[0].Run != nil { // a study's conclusion has several causes
			advice = append(advice, fmt.Sprintf("For %q: %s", cause, remedyFor(cause, sufferers[cause]...)))
		} else if specific := readAheadRemedy(traced[0].Explanation, cause); specific != nil {
			advice = append(advice, specific...)
		} else {
			advice = append(advice, remedyFor(cause))
		}
	}
	if traced[0].Run != nil {
		advice = append(advice, "Stalls vary much between runs, so one traced run proves no difference between configurations.")
	}
	return append(sentences, advice...)
}

// Conclusion says in one sentence why the process stalled, or that no trouble was found. It also
// returns the causes in that sentence that need a remedy. The trace must have an explanation.
func (t Traced) Conclusion() (sentence string, blamed []explain.Cause) {
	e := t.Explanation
	findings, _ := e.Findings()
	if len(findings) == 0 {
		return fmt.Sprintf("No trouble is visible in %s, but this tool cannot see every kind of stall.", t.name()), nil
	}
	worst := findings[0]
	if worst.Trouble && worst.WholeProcess {
		cause := fmt.Sprintf("%q", worst.Cause)
		if worst.Cause == explain.Quota && e.QuotaCPUs > 0 {
			cause = fmt.Sprintf("its CPU quota (%.3g CPUs)", e.QuotaCPUs)
		}
		return fmt.Sprintf("The whole process (%s) was stopped for %s of %s by %s.",
			t.name(), formatDuration(worst.Lost), formatDuration(e.Duration), cause), []explain.Cause{worst.Cause}
	}
	if e.SlowCalls[explain.Append] > 0 { // a store of the lab, whose calls are timed
		clauses, blamed := t.requestCauses(findings)
		return fmt.Sprintf("In %s, %s.", t.name(), strings.Join(clauses, ", and ")), blamed
	}
	if !worst.Trouble {
		longest := slices.MaxFunc(findings, func(a, b explain.Finding) int { return cmp.Compare(a.Longest, b.Longest) })
		return fmt.Sprintf("No trouble is visible in %s, but this tool cannot see every kind of stall. "+
			"The longest that it saw was %q, for %s.",
			t.name(), longest.Cause, t.loss(longest.Lost, longest.Longest).longestText()), nil
	}
	lost := t.loss(worst.Lost, worst.Longest)
	return fmt.Sprintf("The main cause of stalls in %s is %q: "+
		"its threads together lost %s per second, up to %s at a time.",
		t.name(), causeLabel(worst.Totals[0]), lost.perSecondText(), lost.longestText()), []explain.Cause{worst.Cause}
}

// requestCauses returns a clause with the largest cause of appends, and one for lookups, the larger
// first. blamed has those of the two causes that are trouble.
func (t Traced) requestCauses(findings []explain.Finding) (clauses []string, blamed []explain.Cause) {
	largerFirst := func(a, b explain.Total) int { return cmp.Compare(b.Total, a.Total) }
	pending := map[string]bool{explain.Append: true, explain.Lookup: true}
	for _, largest := range slices.SortedStableFunc(slices.Values(t.Explanation.Totals), largerFirst) {
		if !pending[largest.Operation] {
			continue
		}
		delete(pending, largest.Operation)
		clauses = append(clauses, fmt.Sprintf("%ss lost the most time to %q (%s/s, in %s)",
			largest.Operation, causeLabel(largest), t.loss(largest.Total, largest.Longest).perSecondText(),
			human.Count(int(largest.Count), "stall")))
		if slices.ContainsFunc(findings, func(f explain.Finding) bool { return f.Trouble && f.Cause == largest.Cause }) {
			blamed = append(blamed, largest.Cause)
		}
	}
	return clauses, blamed
}

// processRows returns a row for each cause of a watched process. Stops of the whole process come
// first, and then the most serious waits. Minor causes share a row, so that the answer fits one
// screen.
func (t Traced) processRows() []causeRow {
	const alwaysShown = 4
	findings, _ := t.Explanation.Findings()
	var stops, waits []causeRow
	minor := map[explain.Cause]bool{}
	for i, f := range findings {
		minor[f.Cause] = i >= alwaysShown && !f.Trouble && f.Cause != explain.Quota
		row := causeRow{string(f.Cause), f.Cause, []loss{t.loss(f.Lost, f.Longest)}, threadList(f.Totals)}
		if f.WholeProcess {
			stops = append(stops, row)
		} else {
			waits = append(waits, row)
		}
	}
	isMinor := func(r causeRow) bool { return minor[r.cause] }
	stops = foldRows(stops, "%d kinds of short pause", isMinor)
	for i := range stops {
		stops[i].threads = "all"
	}
	return append(stops, foldRows(waits, "%d smaller causes", isMinor)...)
}

// threadList returns the first thread of totals and the number of other names, such as "worker +2".
func threadList(totals []explain.Total) string {
	var names []string
	for _, total := range totals {
		names = result.AppendNew(names, printable(total.Operation))
	}
	if len(names) == 1 {
		return names[0]
	}
	return fmt.Sprintf("%s +%d", names[0], len(names)-1)
}

// processNotes returns the sentences below the rows of a watched process: when the main cause had
// its longest stall, and which waits the rows omit.
func (t Traced) processNotes() (notes []string) {
	findings, routine := t.Explanation.Findings()
	if len(findings) > 0 && findings[0].Trouble {
		for _, s := range longestFirst(t.Explanation.Longest) {
			includes := func(total explain.Total) bool { return total.Operation == s.Operation && total.Cause == s.Cause }
			if slices.ContainsFunc(findings[0].Totals, includes) {
				notes = append(notes, fmt.Sprintf("The main cause's longest stall began at %s (%s).",
					t.formatStart(s), causeOf(s)))
				break
			}
		}
	}
	if len(routine) > 0 {
		largest := routine[0]
		notes = append(notes, fmt.Sprintf("Not counted: routine waits of background threads, such as %q in %s (%s/s).",
			largest.Cause, printable(largest.Operation), t.loss(largest.Total, largest.Longest).perSecondText()))
	}
	return notes
}

// blindSpots says what the traces cannot show. There must be at least one.
func blindSpots(traced []Traced) string {
	short := "stalls of up to " + chart.RoundDuration(float64(traced[0].Explanation.Threshold))
	const waits = "waits for locks, pipes and sockets, asynchronous I/O, CPU work"
	if traced[0].Run == nil {
		return "Not visible: " + waits + ", a frozen cgroup (docker pause), and " + short + "."
	}
	return "Not visible: " + short + ". Outside the calls of a Go store, also " + waits + "."
}
