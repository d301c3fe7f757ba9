package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"commitlab/bench/compare"
	"commitlab/bench/result"
)

// sweepConclusion names the winners. It then has a paragraph for each line that is compared with a baseline,
// which says at which values it differs. A line that is alone is described instead.
func sweepConclusion(sweeps []sweep) (paragraphs []string) {
	var comparisons []*compare.Comparison
	for _, s := range sweeps {
		comparisons = append(comparisons, s.Comparisons()...)
	}
	doubtful := compare.LargestUnconfirmed(comparisons)
	for _, s := range sweeps {
		if len(s.Lines) == 1 && s.Kind != compare.OfSetting {
			paragraphs = append(paragraphs, s.describeAlone(s.Lines[0])...)
		}
		paragraphs = append(paragraphs, s.winnerConclusion()...)
		for i, line := range s.linesToConclude() {
			text := s.lineConclusion(line) + s.stalls(line, i == 0) + s.extraCosts(line)
			isDoubtful := func(p compare.Point) bool {
				return p.Compared && p.Comparison == doubtful.Comparison && p.Side == doubtful.Side
			}
			if at := slices.IndexFunc(line.Points, isDoubtful); at >= 0 {
				text += " " + strings.TrimSuffix(unconfirmed(doubtful), ".") + s.whereOn(line, ", ", at) + "."
			}
			subject := lineName(line) + " vs " + Shorten(oneLine(s.Baseline), 64) + s.diskSuffix()
			paragraphs = append(paragraphs, subject+": "+text)
		}
	}
	return paragraphs
}

// linesToConclude returns the lines that are compared at any value, in the order of SidesToConclude.
func (s sweep) linesToConclude() []compare.Line {
	firstCompared := func(l compare.Line) int {
		return slices.IndexFunc(l.Points, func(p compare.Point) bool { return p.Compared })
	}
	rank := func(l compare.Line) int {
		p := l.Points[firstCompared(l)]
		return slices.Index(p.SidesToConclude(), p.Side)
	}
	lines := slices.DeleteFunc(slices.Clone(s.Lines), func(l compare.Line) bool { return firstCompared(l) < 0 })
	slices.SortStableFunc(lines, func(a, b compare.Line) int { return rank(a) - rank(b) })
	return lines
}

// whereOn is like where, after a separator. It is empty for a line that is the same at all values.
func (s sweep) whereOn(line compare.Line, separator string, at ...int) string {
	if line.Flat {
		return ""
	}
	return separator + s.where(at...)
}

// valuesWhere returns the indexes of the values at which a line has a cell of some kind.
func (s sweep) valuesWhere(line compare.Line, wanted func(compare.Cell) bool) []int {
	return s.valuesWith(func(i int) bool {
		return slices.ContainsFunc(slices.Concat(s.client, s.store), func(statistic compare.Statistic) bool {
			return wanted(line.Points[i].Cell(statistic))
		})
	})
}

func isDecided(v compare.Cell) bool { return v.Verdict.Decided() }

// leads returns what the conclusion quotes for a line. They are estimates if no cell has a verdict.
func (s sweep) leads(line compare.Line) (leads []compare.Lead, estimates bool) {
	estimates = len(s.valuesWhere(line, isDecided)) == 0
	return slices.Concat(line.Leads(s.client, estimates), line.Leads(s.store, estimates)), estimates
}

// lineConclusion has a sentence for each set of values at which a line leads or trails. Losses come first.
func (s sweep) lineConclusion(line compare.Line) string {
	compared := s.valuesWhere(line, func(v compare.Cell) bool { return showsRatio(v.Ratio, v.Verdict) })
	if line.Flat || len(compared) == 0 {
		p := line.Points[slices.IndexFunc(line.Points, func(p compare.Point) bool { return p.Compared })]
		return sideConclusion(p.Comparison, p.Side)
	}
	decided := s.valuesWhere(line, isDecided)
	leads, estimates := s.leads(line)
	isLoss := func(l compare.Lead) bool { return l.Direction == compare.Worse }
	var places [][]int
	for _, wanted := range []compare.Verdict{compare.Worse, compare.Better} {
		for _, lead := range leads {
			if lead.Direction == wanted {
				places = result.AppendNew(places, lead.At)
			}
		}
	}
	var sentences []string
	for _, at := range places {
		here := slices.DeleteFunc(slices.Clone(leads), func(l compare.Lead) bool { return !slices.Equal(l.At, at) })
		sentences = append(sentences, s.where(at...)+", "+describeLeads(here)+".")
	}
	switch {
	case estimates && len(leads) == 0:
		sentences = []string{"as an estimate only, little difference " + s.where(compared...) + "."}
	case estimates:
		sentences[0] = "as an estimate only, " + sentences[0]
	case len(leads) == 0:
		sentences = []string{"no confirmed difference " + s.where(decided...) + "."}
	case !slices.ContainsFunc(leads, isLoss):
		sentences = append(sentences, "no loss is confirmed.")
	}
	hasNoVerdict := func(i int) bool {
		isBaseline := line.Points[i].Comparison != nil && line.Points[i].Sides[line.Points[i].Side].Name == s.Baseline
		return !isBaseline && (!slices.Contains(compared, i) || !estimates && !slices.Contains(decided, i))
	}
	if at := s.valuesWith(hasNoVerdict); len(at) > 0 {
		sentences = append(sentences, "there is no verdict "+s.where(at...)+".")
	}
	text := sentences[0]
	for _, sentence := range sentences[1:] {
		text += " " + capitalized(sentence)
	}
	return text
}

// describeLeads returns a clause for what clients see, and one for the inside of the store.
func describeLeads(leads []compare.Lead) string {
	describe := func(forClient bool, phrase phraser) string {
		var parts []string
		for _, direction := range []compare.Verdict{compare.Worse, compare.Better} {
			var phrases []string
			for _, lead := range leads {
				if lead.Direction == direction && isForClient(lead.Statistic) == forClient {
					phrases = append(phrases, phrase(lead.Statistic, leadFactor(lead)))
				}
			}
			if len(phrases) > 0 {
				parts = append(parts, enumerate(phrases, "and"))
			}
		}
		return strings.Join(parts, ", but ")
	}
	var clauses []string
	if text := describe(true, clientPhrase); text != "" {
		clauses = append(clauses, "clients see "+text)
	}
	if text := describe(false, storePhrase); text != "" {
		clauses = append(clauses, text+" "+storeHeading)
	}
	return strings.Join(clauses, "; ")
}

// leadFactor returns the range of a lead's factors, such as "2.1–5.8× faster".
func leadFactor(lead compare.Lead) string {
	byChange := func(a, b compare.Cell) int { return cmp.Compare(a.Change(), b.Change()) }
	least, most := slices.MinFunc(lead.Cells, byChange), slices.MaxFunc(lead.Cells, byChange)
	words, from := scaleOf(lead.Statistic), formatFactor(least.Change())
	switch {
	case lead.Share:
		return strings.TrimSpace(words.direction(least.Ratio.Value))
	case from == formatFactor(most.Change()) || least.Ratio.Bound != compare.Exact || most.Ratio.Bound != compare.Exact:
		return words.formatEstimate(least.Ratio)
	}
	return from + "–" + words.formatRatio(most.Ratio.Value)
}

// stalls returns a sentence on the first value at which a line stalled in more or fewer runs than the baseline.
func (s sweep) stalls(line compare.Line, isFirst bool) string {
	for i, p := range line.Points {
		if !p.Compared {
			continue
		}
		if text := unequalStalls(p.Comparison, p.Side, isFirst); text != "" {
			return " " + capitalized(strings.TrimSuffix(text, ".")) + s.whereOn(line, ", ", i) + "."
		}
	}
	return ""
}

// extraCosts returns a sentence for each cost that is much higher in a line than in the baseline at any value.
func (s sweep) extraCosts(line compare.Line) (text string) {
	for _, m := range compare.LoadMeasures {
		var at []int
		var factors []float64
		for i, p := range line.Points {
			if p.Compared && p.Sides[p.Side].ExtraCost(m) > 0 {
				at, factors = append(at, i), append(factors, p.Sides[p.Side].ExtraCost(m))
			}
		}
		if len(at) > 0 {
			text += " It " + fmt.Sprintf(measureTexts[m].worse, factorRange(factors)) + s.whereOn(line, " ", at...) + "."
		}
	}
	return text
}

// describeAlone gives the latencies of a client at the first and the last value that a line reached.
func (s sweep) describeAlone(line compare.Line) []string {
	reached := s.valuesWith(func(i int) bool { return line.Points[i].Comparison != nil })
	if len(reached) < 2 {
		return nil
	}
	first, last := reached[0], reached[len(reached)-1]
	var changes []string
	for _, statistic := range s.client {
		from, to := line.Points[first].Cell(statistic), line.Points[last].Cell(statistic)
		if from.Count > 0 && to.Count > 0 && !statistic.IsPart() && !statistic.IsCost() {
			changes = append(changes, fmt.Sprintf("the %s goes from %s to %s",
				s.rowName(statistic), formatLatency(statistic, from), formatLatency(statistic, to)))
		}
	}
	if len(changes) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("%s%s %s: for a client, %s.", lineName(line), s.diskSuffix(),
		result.Where(s.field, s.texts[first]+" to "+s.texts[last]), enumerate(changes, "and"))}
}
