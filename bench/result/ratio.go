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
	Name string `json:"name"` // shown in reports
	// Target names the claim that this ratio checks, together with all others of that name.
	Target string     `json:"target,omitempty"`
	Of     CellMetric `json:"of"`
	To     CellMetric `json:"to"` // the divisor; empty if it is a constant, or if Of is a plain number
	// Or is a second divisor. In each repetition, the larger one is used.
	Or CellMetric `json:"or,omitzero"`
	// PlusNs (for times) or PlusBytes (for sizes) is added to Or, or else to To.
	PlusNs    int64 `json:"plus_ns,omitempty"`
	PlusBytes int64 `json:"plus_bytes,omitempty"`
	// AtLeast and AtMost are the target bounds of the ratio. Zero means no bound.
	AtLeast float64 `json:"at_least,omitempty"`
	AtMost  float64 `json:"at_most,omitempty"`
	// Again names a cell that is identical to that of To. The upper bound is then their noise floor.
	Again string `json:"again,omitempty"`
	// Rule is empty if the whole confidence interval must be within the bounds.
	Rule Rule `json:"rule,omitempty"`
	// Note explains the ratio in a sentence or two.
	Note string `json:"note,omitempty"`
}

// A Rule says how a Ratio is evaluated.
type Rule string

const (
	// Zero requires a metric that is often zero, such as the share of busy puts, to be zero in every
	// run. The ratio has no divisor and no bounds.
	Zero Rule = "zero"
	// NotWorse is for many comparisons that may be equal. AtMost is the margin. A ratio misses its
	// target only if it is significantly above the margin, allowing for the number of ratios in the
	// target. Any other estimate above the margin makes the target inconclusive.
	NotWorse Rule = "notWorse"
)

// HasBound reports whether the ratio is evaluated, and not only shown.
func (r Ratio) HasBound() bool { return r.AtLeast > 0 || r.AtMost > 0 || r.Again != "" || r.Rule != "" }

// HasDivisor reports whether the metric Of is divided by anything.
func (r Ratio) HasDivisor() bool { return r.To != CellMetric{} || r.Plus() > 0 }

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
	case !r.HasDivisor():
		return "1"
	case r.To == CellMetric{}:
		return plus
	case r.Or != CellMetric{}:
		return fmt.Sprintf("the larger of %s, and %s plus %s", r.To, r.Or, plus)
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
	oftenZero := false
	for i, c := range []CellMetric{r.Of, r.To, r.Or} {
		if i > 0 && c == (CellMetric{}) {
			continue
		}
		if !cells[c.Cell] {
			return fmt.Errorf("ratio %q: unknown cell %q", r.Name, c.Cell)
		}
		m, err := ParseMetric(c.Metric)
		if err != nil {
			return fmt.Errorf("ratio %q: %w", r.Name, err)
		}
		quantities, oftenZero = append(quantities, m.Quantity()), oftenZero || m.OftenZero()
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
	var problem string
	switch bounded := r.AtLeast > 0 || r.AtMost > 0; {
	case r.Rule != "" && r.Rule != Zero && r.Rule != NotWorse:
		problem = fmt.Sprintf("got the rule %q, want %s or %s", r.Rule, Zero, NotWorse)
	case r.Rule == Zero && (!oftenZero || bounded || r.HasDivisor()):
		problem = "the rule zero needs a metric such as busy_share, and no divisor or bounds"
	case r.Rule == NotWorse && (oftenZero || r.AtMost == 0 || r.AtLeast > 0):
		problem = "the rule notWorse needs a metric that is never zero, and atMost as its only bound"
	case r.Rule != Zero && !r.HasDivisor() && quantities[0] != Number && quantities[0] != Share:
		problem = fmt.Sprintf("%s is %s, so it needs a divisor", r.Of, quantities[0])
	case r.To == CellMetric{} && (r.Or != CellMetric{} || r.Again != ""):
		problem = "the fields or and again need the field to"
	case r.Again != "" && (!cells[r.Again] || oftenZero || bounded || r.Rule != ""):
		problem = "again needs an existing cell and a metric that is never zero, and replaces the bounds"
	default:
		return nil
	}
	return fmt.Errorf("ratio %q: %s", r.Name, problem)
}
