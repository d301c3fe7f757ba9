package report

import (
	"slices"
	"strings"

	"commitlab/bench/compare"
)

// A reign holds the values at which the same sides are the best in the same latencies.
type reign struct {
	subject string // such as "tuned is best for lookups"; starts with the fastest side at the first value
	key     string // the subject with its sides sorted, because their order by speed changes along the values
	at      []int
	winner  compare.Winner // with the Wins at all of those values
	price   []string       // at the first of them that has a clear one
}

// winnerConclusion says which configuration is best at which values. It is empty if there are too few
// configurations or runs for that.
func (s sweep) winnerConclusion() (paragraphs []string) {
	reigns, undecided := s.reigns()
	switch {
	case len(reigns) == 0 && len(undecided) > 0 && s.Kind == compare.OfSetting:
		return []string{noWinner + s.diskSuffix() + "."}
	case len(reigns) > 0 && s.Kind == compare.OfSetting: // all values compete with each other
		return winnerParagraphs(s.At(reigns[0].at[0]), func(text string) string { return text + s.diskSuffix() })
	}
	for _, r := range reigns {
		text := r.subject + s.diskSuffix() + " " + s.where(r.at...) + describeLead(r.winner) + "."
		paragraphs = append(paragraphs, strings.Join(append([]string{text}, r.price...), " "))
	}
	if len(undecided) > 0 {
		paragraphs = append(paragraphs, noWinner+s.diskSuffix()+" "+s.where(undecided...)+".")
	}
	return paragraphs
}

// reigns returns the winners along the values, and the values at which no latency has one.
func (s sweep) reigns() (reigns []reign, undecided []int) {
	for i := range s.Values {
		c := s.At(i)
		if c == nil {
			continue
		}
		winners, open := c.Winners()
		if len(winners) == 0 && len(open) > 0 {
			undecided = append(undecided, i)
		}
		for _, w := range winners {
			key := notCounting(c) + describeWinner(c, compare.Winner{Sides: slices.Sorted(slices.Values(w.Sides)), Wins: w.Wins})
			n := slices.IndexFunc(reigns, func(r reign) bool { return r.key == key })
			if n < 0 {
				subject := notCounting(c) + describeWinner(c, w)
				n, reigns = len(reigns), append(reigns, reign{subject: subject, key: key, winner: compare.Winner{Sides: w.Sides}})
			}
			r := &reigns[n]
			r.at, r.winner.Wins = append(r.at, i), append(r.winner.Wins, w.Wins...)
			if r.price == nil {
				r.price = s.clearPrices(i, w)
			}
		}
	}
	return reigns, undecided
}

// clearPrices returns a sentence for each side of a winner that is clearly worse in another row at the i-th value.
func (s sweep) clearPrices(i int, w compare.Winner) (sentences []string) {
	c := s.At(i)
	for _, side := range w.Sides {
		if price := c.PriceOf(side); len(price) > 0 && price[0].Cell().Verdict.Clear() {
			sentences = append(sentences, "The price of "+sideName(c.Sides[side])+" "+s.where(i)+": "+describeLosses(price)+".")
		}
	}
	return sentences
}
