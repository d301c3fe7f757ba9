package report

import (
	"slices"
	"strings"

	"commitlab/bench/compare"
	"commitlab/bench/result"
)

// noWinner says that a comparison has no best configuration for any latency.
const noWinner = "No configuration is clearly best for clients"

// winnerParagraphs returns a paragraph for each winner of c, with its price. The first also has the sides that
// cannot win, and the last the latencies that have no winner. qualified adds the condition of c to a phrase.
func winnerParagraphs(c *compare.Comparison, qualified func(string) string) (paragraphs []string) {
	winners, open := c.Winners()
	var priced []int
	for i, w := range winners {
		text := qualified(describeWinner(c, w)) + describeLead(w) + "."
		if i == 0 {
			text = notCounting(c) + text
		}
		unpriced := slices.DeleteFunc(slices.Clone(w.Sides), func(side int) bool { return slices.Contains(priced, side) })
		priced = append(priced, unpriced...)
		paragraphs = append(paragraphs, strings.Join(append([]string{text}, describePrices(c, w, unpriced)...), " "))
	}
	if len(winners) > 0 && len(open) > 0 {
		var operations []string
		for _, s := range open {
			operations = append(operations, plural(s.Metric))
		}
		paragraphs[len(paragraphs)-1] += " No configuration is clearly best for " + enumerate(operations, "or") + "."
	}
	return paragraphs
}

// describeWinner returns words such as "a or b is best for appends and lookups".
func describeWinner(c *compare.Comparison, w compare.Winner) string {
	var operations []string
	for _, win := range w.Wins {
		operations = result.AppendNew(operations, plural(win.Metric))
	}
	return enumerate(sideNames(c, w.Sides), "or") + " is best for " + enumerate(operations, "and")
}

// notCounting returns the start of a sentence if some sides cannot win. Their own sentences and notes say why.
func notCounting(c *compare.Comparison) string {
	var excluded []int
	for side := range c.Sides {
		if !c.CanWin(side) {
			excluded = append(excluded, side)
		}
	}
	if len(excluded) == 0 {
		return ""
	}
	return "Not counting " + enumerate(sideNames(c, excluded), "and") + ": "
}

// describeLead returns words such as ", 2.1–3.0× faster than the next". Percentiles in different humps have
// no factor, so it can be empty.
func describeLead(w compare.Winner) string {
	var factors []float64
	for _, win := range w.Wins {
		if cell := win.Lead.Cell(); !win.Lead.Row.Share && cell.Ratio.Bound == compare.Exact {
			factors = append(factors, cell.Change())
		}
	}
	if len(factors) == 0 {
		return ""
	}
	text := factorRange(factors)
	if len(w.Sides) > 1 {
		text = "up to " + formatFactor(slices.Max(factors))
	}
	return ", " + text + "× faster than the next"
}

// factorRange returns a text such as "2.1–3.0", or one factor if both ends look the same.
func factorRange(factors []float64) string {
	ends := []string{formatFactor(slices.Min(factors)), formatFactor(slices.Max(factors))}
	return strings.Join(slices.Compact(ends), "–")
}

// describePrices returns sentences on the rows in which some sides of a winner are worse than others. Only the
// first side has a price that is not confirmed.
func describePrices(c *compare.Comparison, w compare.Winner, sides []int) (sentences []string) {
	var free []int
	var previous []compare.Finding
	sameRow := func(a, b compare.Finding) bool { return a.Row.Statistic == b.Row.Statistic && b.Cell().Verdict.Clear() }
	for _, side := range sides {
		subject := "Its price"
		if len(w.Sides) > 1 {
			subject = "The price of " + sideName(c.Sides[side])
		}
		switch price := c.PriceOf(side); {
		case len(price) > 0 && slices.EqualFunc(previous, price, sameRow):
			sentences = append(sentences, sideName(c.Sides[side])+" has a price in the same rows.")
		case len(price) > 0 && price[0].Cell().Verdict.Clear():
			previous = price
			sentences = append(sentences, subject+": "+describeLosses(price)+".")
		case len(price) > 0 && side == w.Sides[0]:
			sentences = append(sentences, subject+", which is not confirmed: "+describeLosses(price)+".")
		default:
			free = append(free, side)
		}
	}
	switch {
	case len(free) == 0:
		return sentences
	case len(w.Sides) == 1:
		return []string{"It has no clear price."}
	case len(free) == 1:
		return append(sentences, sideName(c.Sides[free[0]])+" has no clear price.")
	case len(free) == len(w.Sides):
		return []string{"They have no clear price."}
	}
	return append(sentences, enumerate(sideNames(c, free), "and")+" have no clear price.")
}

// describeLosses returns a clause for each side that is better in some of the findings.
func describeLosses(findings []compare.Finding) string {
	var others, clauses []string
	losses := map[string][]string{}
	for _, f := range findings {
		other := sideName(f.Sides[0])
		others = result.AppendNew(others, other)
		losses[other] = append(losses[other], describeFinding(f))
	}
	for _, other := range others {
		clauses = append(clauses, "compared with "+other+", "+enumerate(losses[other], "and"))
	}
	return strings.Join(clauses, "; ")
}

// toldByWinners reports whether the paragraphs of the winners make it needless to quote a row for a side. They
// cover the latencies that have a winner, and the losses of the winners.
func toldByWinners(winners []compare.Winner, row compare.LatencyRow, side int) bool {
	isWon := slices.ContainsFunc(winners, func(w compare.Winner) bool {
		return slices.ContainsFunc(w.Wins, func(win compare.Win) bool { return win.Metric == row.Metric })
	})
	verdict := row.Cells[side].Verdict
	return isWon && verdict.Clear() || isWinner(winners, side) && verdict == compare.Worse
}

func isWinner(winners []compare.Winner, side int) bool {
	return slices.ContainsFunc(winners, func(w compare.Winner) bool { return slices.Contains(w.Sides, side) })
}

func sideNames(c *compare.Comparison, sides []int) (names []string) {
	for _, side := range sides {
		names = append(names, sideName(c.Sides[side]))
	}
	return names
}

// A jsonWinner is the best configuration in some latencies, or the several of which one is the best. The baseline
// of an entry in Leads or Price is the configuration that it is compared with.
type jsonWinner struct {
	Configs []string      `json:"configs"`
	Leads   []jsonLatency `json:"leads"` // one for each latency
	Price   []jsonLatency `json:"price"`
}

func jsonWinners(c *compare.Comparison) (entries []jsonWinner) {
	entryOf := func(f compare.Finding) jsonLatency {
		one := *f.Comparison
		one.Rows = []compare.LatencyRow{f.Row}
		return jsonLatencies(&one)[f.Side]
	}
	winners, _ := c.Winners()
	for _, w := range winners {
		entry := jsonWinner{Price: []jsonLatency{}}
		for _, side := range w.Sides {
			entry.Configs = append(entry.Configs, c.Sides[side].Name)
			for _, f := range c.PriceOf(side) {
				entry.Price = append(entry.Price, entryOf(f))
			}
		}
		for _, win := range w.Wins {
			entry.Leads = append(entry.Leads, entryOf(win.Lead))
		}
		entries = append(entries, entry)
	}
	return entries
}
