package result

import (
	"fmt"
	"slices"
	"time"
)

// Ratio is a figure that a study sets out to show: one metric divided by another of
// the same block, of two cells or of one. Both are times, rates or sizes. Or it is a time
// or a size divided by one that is wanted.
type Ratio struct {
	Name string     `json:"name"` // as printed
	Of   CellMetric `json:"of"`
	To   CellMetric `json:"to"` // what Of is divided by; empty for Plus alone
	// PlusNs, or for sizes PlusBytes, is added to the figure of To.
	PlusNs    int64 `json:"plus_ns,omitempty"`
	PlusBytes int64 `json:"plus_bytes,omitempty"`
	// AtLeast and AtMost are what is wanted of it; 0 for no such bound.
	AtLeast float64 `json:"at_least,omitempty"`
	AtMost  float64 `json:"at_most,omitempty"`
	// Note is what the ratio means, in a sentence or two.
	Note string `json:"note,omitempty"`
}

// CellMetric is a metric of the runs of one cell.
type CellMetric struct {
	Cell   string `json:"cell"`
	Metric string `json:"metric"` // as ParseMetric reads it
}

func (c CellMetric) String() string { return c.Metric + " of " + c.Cell }

// Plus returns what is added to the figure of To, in its unit.
func (r Ratio) Plus() float64 { return float64(r.PlusNs + r.PlusBytes) }

// Divisor describes what Of is divided by.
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

// validate reports unknown cells, texts that are no metric, metrics in two units, and bounds
// that contradict each other.
func (r Ratio) validate(cells map[string]bool) error {
	if r.Name == "" {
		return fmt.Errorf("ratio of %s to %s: want a name", r.Of, r.To)
	}
	var quantities []string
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
		quantities = append(quantities, m.quantity())
	}
	if r.PlusNs != 0 {
		quantities = append(quantities, Metric{Kind: Period}.quantity())
	}
	if r.PlusBytes != 0 {
		quantities = append(quantities, Metric{Kind: Memory}.quantity())
	}
	slices.Sort(quantities)
	if q := slices.Compact(quantities); len(q) > 1 {
		return fmt.Errorf("ratio %q: %s to %s divides %s and %s; want two of one unit", r.Name, r.Of, r.Divisor(), q[0], q[1])
	}
	if r.AtLeast < 0 || r.AtMost < 0 || r.AtMost > 0 && r.AtLeast > r.AtMost {
		return fmt.Errorf("ratio %q: wanted are at least %g and at most %g; no ratio is both", r.Name, r.AtLeast, r.AtMost)
	}
	return nil
}
