package report

import (
	"time"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
)

// A cell of a grid holds words, a number, or the outcome of a comparison. Numbers and outcomes
// become text only when they are printed, so each output can lay them out in its own way.
type cell struct {
	Text    string   // shown if there is no Number
	Number  *number  // may be nil
	Outcome *outcome // may be nil; follows the text or the number
	Class   string   // selects the color
	Legend  []fact   // explains the marks and terms in the cell
	// Troubled adds the mark of troubledTerm.
	Troubled bool
}

// A number is a measured value with its notation.
type number struct {
	value  float64
	format func(float64) string
	tooFew bool // it is a percentile that rests on too few values
}

func numberCell(value float64, format func(float64) string) cell {
	return cell{Number: &number{value: value, format: format}}
}

func durationCell(d time.Duration) cell { return numberCell(float64(d), chart.Duration) }

func countCell(n int64) cell {
	return numberCell(float64(n), func(v float64) string { return chart.Count(int64(v)) })
}

// latencyCell holds the latency of v, or says why there is none.
func latencyCell(s compare.Statistic, v compare.Cell) cell {
	switch {
	case v.Unsupported:
		return cell{Text: notSupported}
	case v.Unmeasured:
		return cell{Text: notMeasured}
	case v.Count == 0:
		return cell{Text: chart.NoData}
	case s.Share:
		return numberCell(v.Share(), formatShare)
	case s.Metric == compare.CatchUp:
		return numberCell(compare.CatchUpRate(float64(v.Value)), formatByteRate)
	}
	c := durationCell(v.Value)
	c.Number.tooFew = v.Count < s.MinValues()
	return c
}

func (c cell) hasTooFewValues() bool { return c.Number != nil && c.Number.tooFew }

// Value returns the words or the number of the cell.
func (c cell) Value() string {
	switch {
	case c.Number == nil:
		return c.Text
	case c.Number.tooFew:
		return c.marked(c.Number.format(c.Number.value) + tooFewMark)
	}
	return c.marked(c.Number.format(c.Number.value))
}

func (c cell) marked(text string) string {
	if c.Troubled {
		return text + " " + troubledTerm.Name
	}
	return text
}

// Verdict returns the cell's outcome without its interval, or "" if it has none.
func (c cell) Verdict() string {
	if c.Outcome == nil {
		return ""
	}
	return c.marked(c.Outcome.text())
}

// Interval returns the confidence interval of the cell's outcome, or "" if none is shown.
func (c cell) Interval() string {
	if c.Outcome == nil || !c.Outcome.showsInterval() {
		return ""
	}
	return "[" + c.Outcome.interval() + "]"
}

// String returns all that the cell shows, on one line unless its text has several.
func (c cell) String() string {
	text := c.Value()
	for _, part := range []string{c.Verdict(), c.Interval()} {
		if text != "" && part != "" {
			text += " "
		}
		text += part
	}
	return text
}
