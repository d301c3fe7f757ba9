package result

import (
	"fmt"
	"slices"
	"time"
)

// Ratio defines a quotient for a study to report: one metric divided by another metric or by a
// constant. The two metrics may come from different configurations, but are taken from the same
// repetition. They must have the same unit.
type Ratio struct {
	Name string     `json:"name"` // shown in reports
	Of   CellMetric `json:"of"`
	To   CellMetric `json:"to"` // the divisor; empty if the divisor is a constant
	// PlusNs (for times) or PlusBytes (for sizes) is added to the divisor.
	PlusNs    int64 `json:"plus_ns,omitempty"`
	PlusBytes int64 `json:"plus_bytes,omitempty"`
	// AtLeast and AtMost are the target bounds of the ratio. Zero means no bound.
	AtLeast float64 `json:"at_least,omitempty"`
	AtMost  float64 `json:"at_most,omitempty"`
	// Note explains the ratio in a sentence or two.
	Note string `json:"note,omitempty"`
}

// CellMetric identifies one metric of one configuration (cell) of a study.
type CellMetric struct {
	Cell   string `json:"cell"`
	Metric string `json:"metric"` // in the syntax of ParseMetric
}

func (c CellMetric) String() string { return c.Metric + " of " + c.Cell }

// Plus returns the constant that is added to the divisor, in nanoseconds or bytes.
func (r Ratio) Plus() float64 { return float64(r.PlusNs + r.PlusBytes) }

// Divisor returns a description of the ratio's divisor for reports and messages.
func (r Ratio) Divisor() string {
	plus := time.Duration(r.PlusNs).String()
	if r.PlusBytes != 0 {
		plus = fmt.Sprintf("%d bytes", r.PlusBytes)
	}
	switch {
	case r.To == CellMetric{}:
		return plus
	case r.Plus() == 0:
		return r.To.String()
	}
	return r.To.String() + " and " + plus
}

// validate checks that the ratio refers to existing configurations, that its metrics are valid and
// have the same unit, and that its bounds are consistent.
func (r Ratio) validate(cells map[string]bool) error {
	if r.Name == "" {
		return fmt.Errorf("the ratio of %s to %s has no name", r.Of, r.To)
	}
	var quantities []Quantity
	for i, c := range []CellMetric{r.Of, r.To} {
		if i == 1 && r.To == (CellMetric{}) && r.Plus() > 0 {
			break
		}
		if !cells[c.Cell] {
			return fmt.Errorf("ratio %q: unknown cell %q", r.Name, c.Cell)
		}
		m, err := ParseMetric(c.Metric)
		if err != nil {
			return fmt.Errorf("ratio %q: %w", r.Name, err)
		}
		quantities = append(quantities, m.Quantity())
	}
	if r.PlusNs != 0 {
		quantities = append(quantities, Time)
	}
	if r.PlusBytes != 0 {
		quantities = append(quantities, Size)
	}
	slices.Sort(quantities)
	if q := slices.Compact(quantities); len(q) > 1 {
		return fmt.Errorf("ratio %q: cannot divide %s by %s: %s and %s have different units", r.Name, r.Of, r.Divisor(), q[0], q[1])
	}
	if r.AtLeast < 0 || r.AtMost < 0 || r.AtMost > 0 && r.AtLeast > r.AtMost {
		return fmt.Errorf("ratio %q: the bounds (at least %g, at most %g) are negative or contradict each other", r.Name, r.AtLeast, r.AtMost)
	}
	return nil
}
