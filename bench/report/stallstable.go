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
	// longStall is the length from which one stall is shown, however little it adds to the total.
	longStall = 100 * time.Millisecond
	// A cause is folded if it lost less than this share of what its operation's largest cause lost.
	smallNamed, smallUnnamed = 0.1, 0.05
	// mostThreads is the number of threads of one trace that are shown even without a long stall.
	mostThreads = 8
)

var storeOperations = []string{explain.Append, explain.Dispatch, explain.Lookup, explain.Destroy}

// A causeGroup holds the causes of one operation or thread, the largest first.
type causeGroup struct {
	operation string
	rows      []causeRow
}

// A causeRow holds what each trace lost to one cause, or to several that were folded.
type causeRow struct {
	label  string
	cause  explain.Cause
	losses []loss // one for each trace
}

type loss struct {
	total, longest time.Duration
	perSecond      float64 // in milliseconds
}

func (l loss) plus(other loss) loss {
	return loss{l.total + other.total, max(l.longest, other.longest), l.perSecond + other.perSecond}
}

// rate formats the loss per second. It is always in milliseconds, so that a column is easy to scan.
func (l loss) rate() string {
	switch {
	case l.total == 0:
		return chart.NoData
	case l.perSecond < 0.1:
		return "<0.1 ms"
	case l.perSecond < 9.95:
		return fmt.Sprintf("%.1f ms", l.perSecond)
	}
	return chart.Count(int64(math.Round(l.perSecond))) + " ms"
}

// longestText formats the longest stall, which is unknown for a mere remainder.
func (l loss) longestText() string {
	if l.longest == 0 {
		return chart.NoData
	}
	return duration(l.longest)
}

// overall returns the loss of all traces together.
func (r causeRow) overall() (sum loss) {
	for _, l := range r.losses {
		sum = sum.plus(l)
	}
	return sum
}

// causeGroups returns the table of causes, with the small rows folded. No time is left out. Every
// trace must have an explanation.
func causeGroups(traced []Traced) (groups []causeGroup) {
	rows := causeRows(traced)
	add := func(operation string) {
		if len(rows[operation]) > 0 {
			groups = append(groups, causeGroup{printable(operation), foldCauses(rows[operation])})
		}
		delete(rows, operation)
	}
	for _, operation := range slices.Concat(storeOperations, notableThreads(traced)) {
		add(operation)
	}
	var rest []causeRow
	for thread, causes := range rows {
		if thread != explain.Machine {
			rest = append(rest, sumRows(thread, causes))
		}
	}
	if len(rest) > 0 {
		sortRows(rest) // a sum of floats depends on their order
		sum := sumRows("all causes", rest)
		groups = append(groups, causeGroup{human.Count(len(rest), "more thread"), []causeRow{sum}})
	}
	add(explain.Machine)
	return groups
}

// causeRows returns the rows of each operation and thread.
func causeRows(traced []Traced) map[string][]causeRow {
	all := map[string][]causeRow{}
	for i, t := range traced {
		seconds := max(t.Explanation.Duration, explain.Threshold).Seconds()
		for _, total := range t.Explanation.Totals {
			label := string(total.Cause)
			if total.Function != "" {
				label += ": " + printable(total.Function)
			}
			rows := all[total.Operation]
			at := slices.IndexFunc(rows, func(r causeRow) bool { return r.label == label })
			if at < 0 {
				at = len(rows)
				rows = append(rows, causeRow{label, total.Cause, make([]loss, len(traced))})
			}
			lost := loss{total.Total, total.Longest, 1000 * total.Total.Seconds() / seconds}
			rows[at].losses[i] = rows[at].losses[i].plus(lost)
			all[total.Operation] = rows
		}
	}
	return all
}

// notableThreads returns the threads that lost the most time in a trace, or had a long stall.
func notableThreads(traced []Traced) (all []string) {
	for _, t := range traced {
		var threads []string
		for _, total := range t.Explanation.Totals {
			name := total.Operation
			isThread := name != explain.Machine && !slices.Contains(storeOperations, name)
			if !isThread || slices.Contains(threads, name) {
				continue
			}
			if len(threads) < mostThreads || total.Longest >= longStall {
				threads = append(threads, name)
			}
		}
		all = append(all, threads...)
	}
	return all
}

// foldCauses sorts the rows of one operation, and sums those that are small in every trace. Unknown
// functions are summed first, because together they may not be small.
func foldCauses(rows []causeRow) []causeRow {
	largest := make([]time.Duration, len(rows[0].losses))
	for _, r := range rows {
		for i, l := range r.losses {
			largest[i] = max(largest[i], l.total)
		}
	}
	small := func(r causeRow) bool { return r.isSmall(largest) }
	rows = foldRows(rows, "other: %d functions", func(r causeRow) bool { return r.cause == explain.Other && small(r) })
	sortRows(rows)
	return foldRows(rows, "%d smaller causes", small)
}

func (r causeRow) isSmall(largest []time.Duration) bool {
	share := smallNamed
	if r.cause == explain.Other || r.cause == explain.NotExplained {
		share = smallUnnamed
	}
	for i, l := range r.losses {
		if l.longest >= longStall || float64(l.total) > share*float64(largest[i]) {
			return false
		}
	}
	return true
}

// foldRows replaces the selected rows with their sum, if there are several. The format of the label
// takes their number.
func foldRows(rows []causeRow, label string, selected func(causeRow) bool) []causeRow {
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
	return append(kept, sumRows(fmt.Sprintf(label, len(folded)), folded))
}

func sumRows(label string, rows []causeRow) causeRow {
	sum := causeRow{label, explain.Other, make([]loss, len(rows[0].losses))}
	for _, r := range rows {
		for i, l := range r.losses {
			sum.losses[i] = sum.losses[i].plus(l)
		}
	}
	return sum
}

func sortRows(rows []causeRow) {
	slices.SortFunc(rows, func(a, b causeRow) int {
		return cmp.Or(cmp.Compare(b.overall().perSecond, a.overall().perSecond), cmp.Compare(a.label, b.label))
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
