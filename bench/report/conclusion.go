package report

import (
	"fmt"
	"io"
	"math"
	"strings"

	"commitlab/bench/report/chart"
	"commitlab/bench/result"
	"commitlab/bench/stat"
)

// Verdict is what a study can say about one configuration, its base and one metric.
type Verdict string

// The verdicts. Which one it is follows from the interval of the ratio, the noise
// floor and the checks of the study alone:
//
//   - Better, Worse: the interval excludes 1 and lies outside of the noise floor, and p,
//     corrected for the primary metrics of the group, is at most 0.05.
//   - NoDifference: the whole interval is within the margin, or within the noise floor
//     and ±25 %, and no control was missed.
//   - NotTold: everything else. The reason is stated.
const (
	Better       Verdict = "better"
	Worse        Verdict = "worse"
	NoDifference Verdict = "no difference"
	NotTold      Verdict = "not told"
)

// margin is the change that counts as none: an interval within ±5 % is no difference.
const margin = 0.05

// widest is the largest change that counts as none because the noise floor holds it. Without
// it a machine that is noisy enough would show that all configurations are equal.
const widest = 0.25

// Conclusion is a verdict with what it rests on. Ratios are configuration by base; a
// figure that does not exist is NaN.
type Conclusion struct {
	Group         string // what was done: "append, 200,000 per second"
	Metric        result.Metric
	Configuration string
	Base          string
	Verdict       Verdict
	Reason        string // why nothing is concluded

	Ratio, Low, High    float64
	FloorLow, FloorHigh float64 // what the base differs from itself by (A/A)
	// Smallest is the smallest difference that the study would have found in nine of ten
	// repetitions, as a ratio above 1; NaN if a larger one was found without a conclusion.
	Smallest float64
	Blocks   int

	cell       *Cell
	comparison *Comparison // that it rests on; nil for none
}

// conclude draws the conclusions of a group: every configuration with its base, by
// every primary metric that the group has, or would have with own times.
func (g *Group) conclude(primary []result.Metric) []Conclusion {
	var out []Conclusion
	for _, c := range g.Cells {
		base := g.base(c)
		if base == nil {
			continue
		}
		for _, m := range primary {
			if g.hasMetric(m) || g.noOwnTime(m) != "" {
				out = append(out, g.conclusion(c, base, m))
			}
		}
	}
	return out
}

// hasMetric reports whether the runs of the group have a figure of the metric, judged
// or not. In open loop the rate is what was asked for, and no figure.
func (g *Group) hasMetric(m result.Metric) bool {
	if !g.Closed && (m.Kind == result.Rate || m.Kind == result.Period) {
		return false
	}
	for _, c := range g.Cells {
		for _, r := range c.Runs {
			if !math.IsNaN(r.value(m)) && (m.Statistic != "" || m.Op == g.Primary) {
				return true
			}
		}
	}
	return false
}

// noOwnTime states why a run of the group lacks a metric that needs own times; "" if none does.
func (g *Group) noOwnTime(m result.Metric) string {
	needsOwn := m.Kind == result.Own || m.Kind == result.Sojourn && !g.Closed
	if m.Op != g.Primary || !needsOwn {
		return ""
	}
	for _, c := range g.Cells {
		for _, r := range c.Runs {
			if end := r.Manifest.End; end != nil && end.Accounting != nil && !end.Accounting.Own {
				return end.Accounting.Why
			}
		}
	}
	return ""
}

func (g *Group) conclusion(c, base *Cell, m result.Metric) Conclusion {
	nan := math.NaN()
	out := Conclusion{
		Group: g.heading(), Metric: m, Configuration: c.Label, Base: base.Label, Verdict: NotTold,
		Ratio: nan, Low: nan, High: nan, FloorLow: nan, FloorHigh: nan, Smallest: nan,
		cell: c, comparison: g.comparison(c, m),
	}
	p := out.comparison
	if p == nil {
		out.Reason = g.missing(c, base, m)
		return out
	}
	out.Ratio, out.Blocks = p.Ratio, p.runs()
	if !p.Enough {
		out.Reason = fmt.Sprintf("too few blocks (%d of %d)", p.runs(), p.Needed)
		if why := g.unjudged(m); why != "" {
			out.Reason += "; the others are not judged: " + why
		}
		return out
	}
	out.Low, out.High = p.Low, p.High
	if floor := g.floor(base, m); floor != nil {
		out.FloorLow, out.FloorHigh = floor.Low, floor.High
	}
	floorLow, floorHigh := g.noise(base, m)
	out.Smallest = smallest(p, floorLow, floorHigh)
	out.Verdict, out.Reason = decide(p, floorLow, floorHigh)
	if out.Verdict == NoDifference && g.missedControl(base, m) {
		out.Verdict, out.Reason = NotTold, "the control's delay was not found"
	}
	if out.Verdict == NotTold && p.change() >= out.Smallest {
		out.Smallest = nan // so large a change was found and did not show
	}
	return out
}

// noise returns the range of ratios that count as noise: that of the A/A pair with 1 in
// it, since a pair that happens to differ does not make equal figures a difference.
func (g *Group) noise(base *Cell, m result.Metric) (low, high float64) {
	floor := g.floor(base, m)
	if floor == nil {
		return 1, 1
	}
	return min(1, floor.Low), max(1, floor.High)
}

// smallest returns the smallest difference that a comparison would have shown, as a ratio
// above 1. A change that exceeds the noise by half the width of the interval clears it,
// unless the estimate is off by as much; a simulation finds more than nine of ten.
func smallest(p *Comparison, floorLow, floorHigh float64) float64 {
	half := math.Log(p.High/p.Low) / 2
	return math.Exp(half + math.Max(math.Log(floorHigh), -math.Log(floorLow)))
}

// decide applies the rules of the verdicts.
func decide(p *Comparison, floorLow, floorHigh float64) (Verdict, string) {
	up, down := Worse, Better
	if p.OfMetric.Kind == result.Rate {
		up, down = Better, Worse
	}
	excludes := p.Low > 1 || p.High < 1
	switch {
	case p.differs() && p.Low > floorHigh && p.Low > 1:
		return up, ""
	case p.differs() && p.High < floorLow && p.High < 1:
		return down, ""
	case p.Low >= 1/(1+margin) && p.High <= 1+margin, p.Low >= max(floorLow, 1/(1+widest)) && p.High <= min(floorHigh, 1+widest):
		return NoDifference, ""
	case excludes && !p.differs():
		return NotTold, fmt.Sprintf("p is %s after correction for all primary metrics", chart.Significant(p.Adjusted, 2))
	case excludes:
		return NotTold, "it is not clear of the noise floor"
	}
	return NotTold, bothDirections
}

// bothDirections is the reason that needs no words beside "better or worse".
const bothDirections = "the interval holds both directions"

// floor returns the A/A comparison of the base, or else of another cell, by a metric;
// nil where there is none with enough blocks.
func (g *Group) floor(base *Cell, m result.Metric) *Comparison {
	var any *Comparison
	for i := range g.checks {
		if g.checks[i].Kind != result.AA {
			continue
		}
		if p := g.comparison(g.checks[i].Of, m); p != nil && p.Enough && (any == nil || p.To == base) {
			any = p
		}
	}
	return any
}

// What became of the delay of a control.
const (
	controlFound   = "found"
	controlMissed  = "not found"
	controlNoisy   = "shown, but not clear of the noise floor"
	controlSmall   = "too small for this study to find by this metric"
	controlUnknown = "not judged: too few blocks"
)

// control states whether the delay injected into a control was found by a metric. It is
// found where the interval lies above 1 and above the noise floor. It is missed only if it
// is at least as large as the smallest difference that the study would have shown: a delay
// of 1 ms is not expected to show in a p99 of 50 ms.
func (g *Group) control(p *Comparison) string {
	if !p.Enough {
		return controlUnknown
	}
	low, high := g.noise(p.To, p.OfMetric)
	added := float64(p.InjectedNs) / stat.Median(p.ToValues)
	shows := smallest(p, low, high)
	switch {
	case p.Low > high:
		return controlFound
	case 1+added >= shows:
		return controlMissed
	case p.Low > 1:
		return fmt.Sprintf("%s (%s); a change of %s would be", controlNoisy, ratioText(low, high), changeText(shows))
	}
	return fmt.Sprintf("%s: it adds %s %%, and a change of %s would show",
		controlSmall, chart.Significant(100*added, 2), changeText(shows))
}

// missedControl reports whether a delay that was injected beside the base was not
// found by the metric.
func (g *Group) missedControl(base *Cell, m result.Metric) bool {
	for i := range g.checks {
		p := g.comparison(g.checks[i].Of, m)
		if g.checks[i].Kind == result.Control && p != nil && p.To == base && g.control(p) == controlMissed {
			return true
		}
	}
	return false
}

// missing states why two cells were not compared by a metric.
func (g *Group) missing(c, base *Cell, m result.Metric) string {
	for _, cell := range []*Cell{base, c} {
		if cell.Tainted {
			return fmt.Sprintf("%s has no run that counts (%s)", cell.Label, cell.state())
		}
	}
	if why := g.unjudged(m); why != "" {
		return "not judged: " + why
	}
	if why := g.noOwnTime(m); why != "" && !g.hasMetric(m) {
		return "own time is not available: " + why
	}
	return notOfBoth
}

// notOfBoth is the reason that more blocks do not mend.
const notOfBoth = "no block has it of both"

// unjudged states why the metric is not judged of some run of the group, of the one in
// which the generator was late the most.
func (g *Group) unjudged(m result.Metric) string {
	if m.Kind != result.Response && m.Kind != result.Slip {
		return ""
	}
	why, worst := "", -1.0
	for _, c := range g.all() {
		for _, r := range c.Runs {
			if s := r.unjudged(); s != "" {
				late := 0.0
				if l := r.load(); l.StartedLate != nil {
					late = *l.StartedLate
				}
				if late > worst {
					why, worst = s, late
				}
			}
		}
	}
	return why
}

// Conclude writes the conclusions as text, in lines of at most 80 columns: per pair of configurations one line for each primary metric. It writes
// nothing where a study declared no metric or holds one configuration.
func (r *Report) Conclude(w io.Writer) error {
	_, err := io.WriteString(w, Fold(r.conclusionText()))
	return err
}

func (r *Report) conclusionText() string {
	if !r.concludes() {
		return ""
	}
	var b strings.Builder
	b.WriteString("\nConclusions\n===========\n")
	group, pair := "", ""
	for _, c := range r.Conclusions {
		if c.Group != group {
			group, pair = c.Group, ""
			fmt.Fprintf(&b, "%s\n", group)
		}
		if p := c.Configuration + " against " + c.Base; p != pair {
			pair = p
			fmt.Fprintf(&b, "  %s\n", pair)
		}
		b.WriteString("    " + c.line() + "\n")
	}
	for _, s := range r.checks() {
		b.WriteString(s + "\n")
	}
	if note := r.floorNote(); note != "" {
		b.WriteString(note + "\n")
	}
	return b.String()
}

// line is the conclusion in words.
func (c *Conclusion) line() string {
	text := metricText(c.Metric) + ": "
	if change := c.change(); change != "" {
		text += change + ", "
	}
	text += string(c.Verdict)
	var more []string
	if c.Reason != "" {
		more = append(more, c.Reason)
	}
	if !math.IsNaN(c.FloorLow) {
		more = append(more, "noise floor "+ratioText(c.FloorLow, c.FloorHigh))
	}
	if c.Verdict == NoDifference || c.Verdict == NotTold {
		if !math.IsNaN(c.Smallest) {
			more = append(more, "a change of "+changeText(c.Smallest)+" would show")
		}
	}
	if len(more) > 0 {
		text += "; " + strings.Join(more, "; ")
	}
	return text
}

// metricText writes a metric in words: append own p99.99.
func metricText(m result.Metric) string {
	if m.Op == "" {
		return result.HiccupTag + " " + m.Statistic
	}
	return strings.TrimSpace(m.Op + " " + string(m.Kind) + " " + m.Statistic)
}

// change is the estimate with its interval, "" where there is none.
func (c *Conclusion) change() string {
	switch {
	case math.IsNaN(c.Ratio) || c.Blocks == 0:
		return ""
	case math.IsNaN(c.Low) && c.Ratio < 0.5:
		return "÷ " + chart.Significant(1/c.Ratio, 2)
	case math.IsNaN(c.Low):
		return ratioText(c.Ratio, c.Ratio)
	case c.Ratio < 0.5 && c.High < 1:
		return fmt.Sprintf("÷ %s (%s–%s)", chart.Significant(1/c.Ratio, 2), chart.Significant(1/c.High, 2), chart.Significant(1/c.Low, 2))
	case c.Ratio > 2 && c.Low > 1:
		return fmt.Sprintf("× %s (%s–%s)", chart.Significant(c.Ratio, 2), chart.Significant(c.Low, 2), chart.Significant(c.High, 2))
	}
	return fmt.Sprintf("%s (%s)", ratioText(c.Ratio, c.Ratio), ratioText(c.Low, c.High))
}

// changeText writes a ratio above 1 as a change in either direction.
func changeText(ratio float64) string {
	if ratio > 2 {
		return "× " + chart.Significant(ratio, 2)
	}
	return chart.Significant(100*(ratio-1), 2) + " %"
}

// ratioText writes ratios as changes in percent where they are small, and as factors
// where they are not. Equal ends are written once.
func ratioText(low, high float64) string {
	if low < 0.5 || high > 2 {
		if low == high {
			return chart.Ratio(low)
		}
		return "×" + ratioRange(low, high)
	}
	if low == high {
		return signed(low) + " %"
	}
	return signed(low) + " to " + signed(high) + " %"
}

// signed writes a ratio as a change in percent with its sign.
func signed(ratio float64) string {
	v := 100 * (ratio - 1)
	text := fmt.Sprintf("%.1f", math.Abs(v))
	if math.Abs(v) >= 10 {
		text = fmt.Sprintf("%.0f", math.Abs(v))
	}
	switch {
	case text == "0.0":
		return "0"
	case v < 0:
		return "−" + text
	}
	return "+" + text
}

// concludes reports whether there is anything to put under Conclusions. A study of one
// configuration has only its checks.
func (r *Report) concludes() bool { return len(r.Conclusions)+len(r.checks()) > 0 }

// floorNote states what is missing where no A/A pair was measured.
func (r *Report) floorNote() string {
	if r.Unpaired {
		return "The two results were not run together: whatever changed on the machine between them is part of every change above."
	}
	for _, c := range r.Conclusions {
		if !math.IsNaN(c.Low) && math.IsNaN(c.FloorLow) {
			return "No noise floor was measured (the study has no A/A pair with enough blocks): a change above may be the method's own."
		}
	}
	return ""
}

// conclusionTable holds the same as Conclude, for the page.
func (r *Report) conclusionTable() table {
	t := table{
		ID: "conclusions", Title: "Conclusions", Prose: true,
		Caption: fmt.Sprintf("What the study shows of its primary metrics. A change within ±%.0f %%, or within what a configuration differs from itself by and ±%.0f %%, counts as none.", 100*margin, 100*widest),
		Columns: []string{"configuration", "against", "metric", "change (95 % interval)", "conclusion", "noise floor", "smallest difference that would show", "blocks"},
	}
	group := ""
	for _, c := range r.Conclusions {
		if c.Group != group {
			group = c.Group
			t.Rows = append(t.Rows, row{Kind: spread, Label: group, Cells: make([]string, len(t.Columns)-1)})
		}
		cells := []string{c.Base, metricText(c.Metric), or(c.change()), string(c.Verdict), chart.NoData, chart.NoData, fmt.Sprint(c.Blocks)}
		if c.Reason != "" {
			cells[3] += ": " + c.Reason
		}
		if !math.IsNaN(c.FloorLow) {
			cells[4] = ratioText(c.FloorLow, c.FloorHigh)
		}
		if !math.IsNaN(c.Smallest) {
			cells[5] = changeText(c.Smallest)
		}
		t.Rows = append(t.Rows, row{Kind: value, Label: c.Configuration, Cells: cells})
	}
	t.Notes = r.checks()
	if note := r.floorNote(); note != "" {
		t.Notes = append(t.Notes, note)
	}
	return t
}

func or(text string) string {
	if text == "" {
		return chart.NoData
	}
	return text
}
