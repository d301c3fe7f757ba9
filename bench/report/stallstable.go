package report

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"
	"unicode"

	"commitlab/bench/explain"
	"commitlab/bench/internal/human"
	"commitlab/bench/report/chart"
)

const (
	// A cause is folded if it lost less than this share of what its operation's largest cause lost.
	smallNamedShare, smallUnnamedShare = 0.1, 0.05
	// maxThreads is the number of threads of one trace that are shown even without a long stall.
	maxThreads = 8
)

var storeOperations = []string{explain.Append, explain.Dispatch, explain.Lookup, explain.Destroy}

// A causeGroup holds the causes of one operation or thread, the largest first.
type causeGroup struct {
	operation string
	rows      []causeRow
}

// A causeRow holds what each trace lost to one cause, or to several that were folded.
type causeRow struct {
	label   string
	cause   explain.Cause
	losses  []loss // one for each trace
	threads string // only in the rows of a whole process
}

// A loss is the time that was spent in stalls.
type loss struct {
	total, longest time.Duration
	msPerSecond    float64 // milliseconds lost per second of the trace
}

func (t Traced) loss(total, longest time.Duration) loss {
	return loss{total, longest, 1000 * total.Seconds() / t.Explanation.Duration.Seconds()}
}

func (l loss) plus(other loss) loss {
	return loss{l.total + other.total, max(l.longest, other.longest), l.msPerSecond + other.msPerSecond}
}

// perSecondText formats the loss per second. It is always in milliseconds, so that a column is easy
// to scan.
func (l loss) perSecondText() string {
	switch {
	case l.total == 0:
		return chart.NoData
	case l.msPerSecond < 0.1:
		return "<0.1 ms"
	case l.msPerSecond < 9.95: // would not round to 10.0
		return fmt.Sprintf("%.1f ms", l.msPerSecond)
	}
	return chart.Count(int64(math.Round(l.msPerSecond))) + " ms"
}

// longestText formats the longest stall, or returns NoData if the loss has no individual stall.
func (l loss) longestText() string {
	if l.longest == 0 {
		return chart.NoData
	}
	return formatDuration(l.longest)
}

// overall returns the loss of all traces together.
func (r causeRow) overall() (sum loss) {
	for _, l := range r.losses {
		sum = sum.plus(l)
	}
	return sum
}

// causeGroups builds the table of the time lost to each cause, with a group of rows for each
// operation or thread that stalled. The store's operations come first, then the notable threads,
// then one row for all other threads, and last the stalls of the whole machine. Every trace must
// have an explanation.
func causeGroups(traced []Traced) (groups []causeGroup) {
	remainingRows := causeRows(traced)
	for _, operation := range slices.Concat(storeOperations, notableThreads(traced)) {
		groups = appendCauseGroup(groups, operation, remainingRows[operation])
		delete(remainingRows, operation)
	}
	machineRows := remainingRows[explain.Machine]
	delete(remainingRows, explain.Machine)
	if len(remainingRows) > 0 {
		groups = append(groups, minorThreadsGroup(remainingRows))
	}
	return appendCauseGroup(groups, explain.Machine, machineRows)
}

// appendCauseGroup appends the group of an operation or thread, unless it has no rows.
func appendCauseGroup(groups []causeGroup, operation string, rows []causeRow) []causeGroup {
	if len(rows) == 0 {
		return groups
	}
	return append(groups, causeGroup{printable(operation), foldCauses(rows)})
}

// minorThreadsGroup sums the losses of one or more threads into a group with a single row.
func minorThreadsGroup(rowsByThread map[string][]causeRow) causeGroup {
	var threadSums []causeRow
	for thread, rows := range rowsByThread {
		threadSums = append(threadSums, sumRows(thread, rows))
	}
	sortRows(threadSums) // the random map order would change the rounding of the sum
	sum := sumRows("all causes", threadSums)
	return causeGroup{human.Count(len(threadSums), "more thread"), []causeRow{sum}}
}

// causeRows returns, for each operation or thread, one row per cause. A row holds the time that
// each trace lost to that cause.
func causeRows(traced []Traced) map[string][]causeRow {
	rowsByOperation := map[string][]causeRow{}
	for traceIndex, t := range traced {
		for _, total := range t.Explanation.Totals {
			label := causeLabel(total)
			rows := rowsByOperation[total.Operation]
			rowIndex := slices.IndexFunc(rows, func(r causeRow) bool { return r.label == label })
			if rowIndex < 0 {
				rowIndex = len(rows)
				rows = append(rows, causeRow{label: label, cause: total.Cause, losses: make([]loss, len(traced))})
			}
			lost := t.loss(total.Total, total.Longest)
			rows[rowIndex].losses[traceIndex] = rows[rowIndex].losses[traceIndex].plus(lost)
			rowsByOperation[total.Operation] = rows
		}
	}
	return rowsByOperation
}

func causeLabel(total explain.Total) string {
	if total.Function == "" {
		return string(total.Cause)
	}
	return string(total.Cause) + ": " + printable(total.Function)
}

// notableThreads returns the threads that get their own rows in the table of causes. From each
// trace, it takes the maxThreads threads that lost the most time, and any other thread with a long
// stall. The result can contain duplicates if there are several traces.
func notableThreads(traced []Traced) (notable []string) {
	for _, t := range traced {
		var notableInTrace []string
		for _, total := range t.Explanation.Totals { // threads are ordered by lost time
			name := total.Operation
			isThread := name != explain.Machine && !slices.Contains(storeOperations, name)
			if !isThread || slices.Contains(notableInTrace, name) {
				continue
			}
			if len(notableInTrace) < maxThreads || total.Longest >= explain.LongStall {
				notableInTrace = append(notableInTrace, name)
			}
		}
		notable = append(notable, notableInTrace...)
	}
	return notable
}

// foldCauses shortens the list of one operation's causes. It sorts the rows, largest loss first,
// and merges those that are small in every trace into one last row.
func foldCauses(rows []causeRow) []causeRow {
	largestPerTrace := make([]time.Duration, len(rows[0].losses))
	for _, r := range rows {
		for i, l := range r.losses {
			largestPerTrace[i] = max(largestPerTrace[i], l.total)
		}
	}
	isSmall := func(r causeRow) bool { return r.isSmall(largestPerTrace) }

	// The cause Other has a row for each function in which a thread waited. Merge the small ones
	// first, because their sum may be large enough to keep its own row.
	isSmallOther := func(r causeRow) bool { return r.cause == explain.Other && isSmall(r) }
	rows = foldRows(rows, "other: %d functions", isSmallOther)
	sortRows(rows)
	return foldRows(rows, "%d smaller causes", isSmall)
}

// isSmall reports whether a cause is too minor for a row of its own. A minor cause has no long
// stall in any trace. In each trace i, its lost time is also only a small share of
// largestPerTrace[i], the time lost to the operation's largest cause.
func (r causeRow) isSmall(largestPerTrace []time.Duration) bool {
	maxShare := smallNamedShare
	if r.cause == explain.Other || r.cause == explain.NotExplained {
		maxShare = smallUnnamedShare
	}
	for i, l := range r.losses {
		if l.longest >= explain.LongStall || float64(l.total) > maxShare*float64(largestPerTrace[i]) {
			return false
		}
	}
	return true
}

// foldRows replaces the selected rows with their sum, if there are several. labelFormat has a %d
// for the number of those rows.
func foldRows(rows []causeRow, labelFormat string, selected func(causeRow) bool) []causeRow {
	var kept, folded []causeRow
	for _, r := range rows {
		if selected(r) {
			folded = append(folded, r)
		} else {
			kept = append(kept, r)
		}
	}
	if len(folded) < 2 {
		return rows
	}
	return append(kept, sumRows(fmt.Sprintf(labelFormat, len(folded)), folded))
}

// sumRows returns a row with each trace's total loss in one or more rows. It mixes causes, so its
// own cause is Other.
func sumRows(label string, rows []causeRow) causeRow {
	sum := causeRow{label: label, cause: explain.Other, losses: make([]loss, len(rows[0].losses))}
	for _, r := range rows {
		for i, l := range r.losses {
			sum.losses[i] = sum.losses[i].plus(l)
		}
	}
	return sum
}

// sortRows puts the largest loss per second first, and orders equal losses by label.
func sortRows(rows []causeRow) {
	slices.SortFunc(rows, func(a, b causeRow) int {
		return cmp.Or(cmp.Compare(b.overall().msPerSecond, a.overall().msPerSecond), cmp.Compare(a.label, b.label))
	})
}

// printable makes a name that another process chose safe for a terminal.
func printable(name string) string {
	safe := strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return '?'
		}
		return r
	}, name)
	return cmp.Or(oneLine(safe), "(no name)")
}
