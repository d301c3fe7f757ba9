package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"commitlab/bench/compare"
	"commitlab/bench/internal/human"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// studyConclusion returns the paragraphs that open the answer of a study.
func studyConclusion(tables []*compare.Table) (paragraphs []string) {
	if tables[0].OnlyJobs() {
		return withJobs(nil, tables[0])
	}
	paragraphs = studyWorkConclusion(tables)
	for _, t := range tables {
		paragraphs = append(paragraphs, rateConclusion(t)...)
		for _, row := range t.Rows {
			if len(row.Runs) == 0 {
				paragraphs = append(paragraphs, withDiskName(row.Config, t)+" has no valid run.")
			}
		}
	}
	paragraphs = slices.Concat(paragraphs, sweepConclusion(sweepsOf(tables)),
		latencyConclusion(outsideSweeps(tables), tables[0].HasSeveralSteps()))
	return withJobs(paragraphs, tables[0])
}

// outsideSweeps returns the comparisons of a study that no sweep has.
func outsideSweeps(tables []*compare.Table) []*compare.Comparison {
	sweeps := compare.Sweeps(tables)
	return slices.DeleteFunc(compare.Comparisons(tables), func(c *compare.Comparison) bool {
		return slices.ContainsFunc(sweeps, func(s *compare.Sweep) bool { return slices.Contains(s.Comparisons(), c) })
	})
}

// rateConclusion gives the highest rates on a disk. Without those, a configuration that ran alone can
// only be compared with the objective.
func rateConclusion(t *compare.Table) []string {
	var parts []string
	for _, row := range t.Rows {
		switch {
		case len(row.Runs) == 0:
		case t.HasRateSearch():
			parts = append(parts, row.Config+" held "+formatHighestRate(row.HighestRate)+inMegabytes(t, row))
		case len(t.Rows) == 1 && t.AcrossDisks == nil && (t.Disk.Varied == nil || len(t.Plan.Disks) == 1):
			met, reached, unit := 0, 0, "run"
			for _, s := range row.Steps {
				met, reached = met+s.RunsMet, reached+s.RunsReached
			}
			if t.HasSeveralSteps() {
				unit = "step"
			}
			parts = append(parts, fmt.Sprintf("%s met the objective in %d of %s",
				row.Config, met, human.Count(reached, unit)))
		}
	}
	if len(parts) == 0 {
		return nil
	}
	return []string{withDiskName(strings.Join(parts, ", "), t) + "."}
}

// inMegabytes returns the highest rate of a row in bytes of bodies, in parentheses.
func inMegabytes(t *compare.Table, row compare.Row) string {
	bytes := row.HighestRate.Value * t.Study.WorkloadOf(row.Config).BodyBytes
	if bytes == 0 {
		return ""
	}
	return " (" + formatByteRate(bytes) + ")"
}

// withoutRate is a value for the last argument of latencyConclusion.
const withoutRate = false

// latencyConclusion returns the text of the latencyParagraphs.
func latencyConclusion(comparisons []*compare.Comparison, withRate bool) (texts []string) {
	for _, p := range latencyParagraphs(comparisons, withRate) {
		texts = append(texts, p.text)
	}
	return texts
}

// A paragraph is a part of the conclusion on a comparison.
type paragraph struct {
	text       string
	comparison *compare.Comparison
	side       int // that it compares with the baseline; 0 if it is about all sides
}

// latencyParagraphs names the winners of each comparison, and compares its sides with the baseline.
func latencyParagraphs(comparisons []*compare.Comparison, withRate bool) (paragraphs []paragraph) {
	doubtful := compare.LargestUnconfirmed(comparisons)
	for _, c := range comparisons {
		qualified := func(name string) string { return qualify(name, c, len(comparisons) > 1, withRate) }
		for _, text := range winnerParagraphs(c, qualified) {
			paragraphs = append(paragraphs, paragraph{text, c, 0})
		}
		winners, open := c.Winners()
		undecided, alike := len(winners) == 0 && len(open) > 0, 0
		for i, side := range c.SidesToConclude() {
			text := sideParagraph(c, side, i == 0, winners)
			if doubtful.Comparison == c && doubtful.Side == side && len(winners) == 0 {
				text += " " + unconfirmed(doubtful)
			}
			isAlike := text == noClearDifference+"." || text == noConfirmedDifference+"."
			switch {
			case undecided && len(c.Sides) > maxSideBySide && isAlike:
				alike++
			case text != "":
				paragraphs = append(paragraphs, paragraph{qualified(versus(c, side)) + ": " + text, c, side})
			}
		}
		if undecided {
			paragraphs = append(paragraphs, paragraph{qualified(noWinner) + likeBaseline(c, alike) + ".", c, 0})
		}
	}
	return paragraphs
}

// likeBaseline returns a clause on the sides that have no paragraph, because there is nothing to say about them.
func likeBaseline(c *compare.Comparison, count int) string {
	switch count {
	case 0:
		return ""
	case len(c.Sides) - 1:
		return ", and none differs clearly from " + sideName(c.Sides[0])
	}
	return ", and no other differs clearly from " + sideName(c.Sides[0])
}

// sideParagraph compares a side with the baseline. If there is a winner among many sides, only the store's
// defaults get that in full. For the others, it has what the overview does not show, and can be empty.
func sideParagraph(c *compare.Comparison, side int, isFirst bool, winners []compare.Winner) string {
	stalls := unequalStalls(c, side, isFirst)
	if len(winners) > 0 && c.CanWin(side) && len(c.Sides) > maxSideBySide && !c.Sides[side].HasDefaults() {
		if isWinner(winners, side) {
			return strings.TrimSpace(stalls + costsSentence(c.Sides[side]))
		}
		return stalls
	}
	if stalls != "" {
		stalls += " Otherwise, "
	}
	if s := c.Sides[side]; opensWithCosts(s) {
		return "it " + extraCosts(s) + ". Besides, " + stalls + sideConclusion(c, side)
	}
	return stalls + sideConclusion(c, side) + costsSentence(c.Sides[side])
}

// unequalStalls returns a sentence if a side stalled in more or fewer runs than the baseline. Only the first
// paragraph reports that the baseline alone stalled.
func unequalStalls(c *compare.Comparison, side int, isFirst bool) string {
	m, baseline, own := c.UnequalStalls(side)
	if m == "" || own.Count == 0 && !isFirst {
		return ""
	}
	describe := func(s compare.Side, runs compare.StalledRuns) string {
		if runs.Count == 0 {
			return "none of " + sideName(s)
		}
		return fmt.Sprintf("%d of %d runs of %s (up to %s)", runs.Count, s.RunCount, sideName(s), formatDuration(runs.Longest))
	}
	more, fewer := describe(c.Sides[0], baseline), describe(c.Sides[side], own)
	if own.Count > baseline.Count {
		more, fewer = fewer, more
	}
	return fmt.Sprintf("%s stalled in %s, and in %s.", plural(m), more, fewer)
}

// qualify adds to the subject of a sentence what distinguishes c from the other comparisons.
func qualify(name string, c *compare.Comparison, withSubject, withRate bool) string {
	name += c.Disk.LabelSuffix()
	if c.OfDisks {
		name = subjectOf(c) + " on " + name
	} else if withSubject {
		name = joinNonEmpty(subjectOf(c), name)
	}
	if withRate {
		name += " at " + formatRate(c.Load.Offered)
	}
	return name
}

func versus(c *compare.Comparison, side int) string {
	return sideName(c.Sides[side]) + " vs " + sideName(c.Sides[0])
}

const (
	noClearDifference     = "no clear difference"
	noConfirmedDifference = "no confirmed difference"
)

// sideConclusion gives the main gains and losses of a side, inside the store and for a client. Any
// loss is in the first sentence. If no row has a verdict, it gives the estimates. It does not repeat
// what the conclusion says about a winner.
func sideConclusion(c *compare.Comparison, side int) string {
	anyCell := func(rows []compare.LatencyRow, wanted func(compare.Cell) bool) bool {
		return slices.ContainsFunc(rows, func(row compare.LatencyRow) bool { return wanted(row.Cells[side]) })
	}
	hasLoss := func(v compare.Cell) bool { return v.Verdict == compare.Worse }
	isUnconfirmed := func(v compare.Cell) bool { return v.Verdict == compare.Unconfirmed }
	hasRatio := func(v compare.Cell) bool { return showsRatio(v.Ratio, v.Verdict) }
	mayBeLoss := func(v compare.Cell) bool {
		return hasLoss(v) || hasRatio(v) && v.Ratio.Value > 1.1 && v.Verdict != compare.Inconclusive
	}
	if anyCell(c.Rows, func(v compare.Cell) bool { return v.Verdict == compare.LessWork }) && !anyCell(c.Rows, mayBeLoss) {
		return "no latency counts as faster, because it did less work."
	}
	didMoreWork := func(v compare.Cell) bool { return v.Verdict == compare.MoreWork }
	if c.ByTag() && anyCell(c.Rows, didMoreWork) && !anyCell(c.Rows, hasLoss) {
		return "no verdict on the latencies, because more requests failed in " + sideName(c.Sides[0]) + "."
	}
	if !anyCell(c.Rows, hasRatio) {
		if anyCell(c.Rows, func(v compare.Cell) bool { return v.Verdict == compare.NoVerdict }) {
			return "not compared, because one ran without its technique or without a fair memory limit; see below."
		}
		if doubts := reservations(c, side, true); len(doubts) > 0 {
			return "no conclusion. " + strings.Join(doubts, " ")
		}
		return "not compared, because their runs have no latency in common."
	}
	estimates := !anyCell(c.Rows, isDecided)
	text, nothing, counts := "", noClearDifference, isDecided
	if estimates {
		text, nothing, counts = "as an estimate only, ", "little difference", hasRatio
	}
	winners, open := c.Winners()
	isTold := func(row compare.LatencyRow) bool { return c.CanWin(side) && toldByWinners(winners, row, side) }
	store, client := storeAndClientRows(c)
	store, client = slices.DeleteFunc(store, isTold), slices.DeleteFunc(client, isTold)
	inStore, storeChange := gainAndLoss(store, side, estimates, storePhrase)
	forClient, clientChange := gainAndLoss(client, side, estimates, clientPhrase)
	doubts := strings.Join(reservations(c, side, estimates), " ")
	nothingAtAll := nothing
	if slices.ContainsFunc(c.Rows, isTold) {
		nothingAtAll = "no clear difference inside the store"
		if slices.ContainsFunc(c.Rows, func(row compare.LatencyRow) bool { return isTold(row) && !row.IsResponseTime() }) {
			nothingAtAll = "no other clear difference"
		}
	} else if anyCell(c.Rows, isUnconfirmed) {
		nothingAtAll = noConfirmedDifference
	}
	clientFirst := clientChange > storeChange
	if anyCell(client, hasLoss) != anyCell(store, hasLoss) {
		clientFirst = anyCell(client, hasLoss)
	}
	switch {
	case inStore == "" && forClient == "" && doubts != "":
		return "no conclusion. " + doubts
	case inStore == "" && forClient == "" && c.Sides[side].DidLessWork():
		return text + nothingAtAll + " in the latencies of the work that it did."
	case inStore == "" && forClient == "":
		return text + nothingAtAll + "."
	case c.ByTag():
		return strings.TrimSpace(text + inStore + ". " + doubts)
	case inStore == "":
		text += "clients see " + forClient + "."
	case clientFirst:
		text += "clients see " + forClient + ". Inside the store, " + inStore + "."
	case forClient != "" || len(winners)+len(open) == 0 && anyCell(client, counts) && !anyCell(client, isUnconfirmed):
		text += "inside the store, " + inStore + ". Clients see " + cmp.Or(forClient, nothing) + "."
	default:
		text += "inside the store, " + inStore + "."
	}
	if doubts != "" {
		return text + " " + doubts
	}
	_, baselineStalls, stalls := c.UnequalStalls(side)
	mayLose := anyCell(c.Rows, func(v compare.Cell) bool { return isUnconfirmed(v) && v.Ratio.Value > 1 })
	switch {
	case estimates || len(winners) > 0 || anyCell(c.Rows, hasLoss) || c.Sides[side].DidLessWork() ||
		stalls.Count > baselineStalls.Count:
		return text
	case mayLose:
		return text + " No loss is confirmed."
	}
	return text + " Nothing is clearly slower at this size." // some stalls appear only with a large log
}

// gainAndLoss describes the gains and the losses of a side that [compare.Highlights] selects, starting with
// the largest change. It also returns the factor of that. The text is empty if there are none.
func gainAndLoss(rows []compare.LatencyRow, side int, estimates bool, phrase phraser) (text string, largest float64) {
	var parts []string
	gains, losses := compare.Highlights(rows, side, estimates)
	for _, selected := range [][]compare.LatencyRow{gains, losses} {
		if len(selected) == 0 {
			continue
		}
		var phrases []string
		for _, row := range selected {
			phrases = append(phrases, describeRow(row, side, phrase))
		}
		part := enumerate(phrases, "and")
		if change := selected[0].Cells[side].Change(); change > largest {
			parts, largest = slices.Insert(parts, 0, part), change
		} else {
			parts = append(parts, part)
		}
	}
	return strings.Join(parts, ", but "), largest
}

// A phraser puts a statistic and its factor into words.
type phraser func(s compare.Statistic, factor string) string

// describeRow says how a side differs from the baseline in a row.
func describeRow(row compare.LatencyRow, side int, phrase phraser) string {
	own, words := row.Cells[side], scaleOf(row.Statistic)
	if row.Share {
		return fmt.Sprintf("%s (%s against %s)", phrase(row.Statistic, strings.TrimSpace(words.direction(own.Ratio.Value))),
			formatShare(own.Share()), formatShare(row.Cells[0].Share()))
	}
	return phrase(row.Statistic, words.formatEstimate(own.Ratio))
}

// storePhrase returns words such as "appends are 8.2× faster at p99.9".
func storePhrase(s compare.Statistic, factor string) string {
	switch {
	case s.Share && s.Over > 0:
		return fmt.Sprintf("%s %s take over %s", factor, plural(s.Metric), chart.RoundDuration(float64(s.Over)))
	case s.Share:
		return fmt.Sprintf("there are %s %s", factor, partOperations(s))
	case s.IsPart():
		return fmt.Sprintf("the %s are %s", partOperations(s), factor)
	case s.Metric == "": // from the log of another tool
		return fmt.Sprintf("the p%v is %s", s.Percentile, factor)
	case s.Metric == compare.CPU:
		return "the CPU time per message is " + factor
	case s.IsReadTime():
		return "reads are " + factor + " per message"
	case s.Percentile == 50:
		return fmt.Sprintf("%s are %s at the median", plural(s.Metric), factor)
	}
	return fmt.Sprintf("%s are %s at p%v", plural(s.Metric), factor, s.Percentile)
}

// clientPhrase returns words such as "1.3× faster lookups (p99)".
func clientPhrase(s compare.Statistic, factor string) string {
	switch {
	case s.Metric == compare.CatchUp:
		return factor + " " + compare.CatchingUp
	case s.IsPart():
		return factor + " " + partOperations(s)
	}
	if s.IsReadTime() {
		return factor + " reads per message"
	}
	return fmt.Sprintf("%s %s (p%v)", factor, plural(s.Metric), s.Percentile)
}

// plural returns the name of the operations that a metric times, for use in a sentence.
func plural(m result.Metric) string {
	switch m {
	case "": // from the log of another tool
		return "operations"
	case result.Dispatch:
		return "dispatches"
	case result.Destroy, result.DestroyService:
		return "deletions"
	case result.EndToEnd:
		return "end-to-end delivery"
	case result.Lateness:
		return "wake-ups of the generator"
	case result.AppendDeleting, result.LookupDeleting:
		return plural(m.Operation()) + " during a deletion"
	case result.AppendOther:
		return "appends between deletions"
	}
	return metricName(m.Operation()) + "s"
}
