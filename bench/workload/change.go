package workload

import (
	"fmt"
	"slices"
)

// A Change replaces the fields of a [Spec] that have the same names. A nil field changes nothing.
type Change struct {
	Memory, LogSize, FileSize *Bytes
	BodySizes                 *Sizes
	LookupRate                *Frequency
}

// Apply returns s with the non-nil fields of c applied, without validating the result.
func (c Change) Apply(s Spec) Spec {
	if c.Memory != nil {
		s.Memory = *c.Memory
	}
	if c.LogSize != nil {
		s.LogSize = *c.LogSize
	}
	if c.FileSize != nil {
		s.FileSize = *c.FileSize
		// Spec.Summary omits the file size, so report this change in a note.
		s.Notes = append(slices.Clone(s.Notes), fmt.Sprintf("the log files have %v each", s.FileSize))
	}
	if c.BodySizes != nil {
		s.BodySizes = *c.BodySizes
	}
	if c.LookupRate != nil {
		s.LookupRate = float64(*c.LookupRate)
	}
	return s
}

// A Frequency is a number of operations per second. Unlike a [Rate], it may be 0.
type Frequency float64

// UnmarshalText parses a number such as 0, 500, 5k or 5k/s.
func (f *Frequency) UnmarshalText(text []byte) error {
	n, err := parseCount(perSecondSuffix.ReplaceAllString(string(text), ""))
	if err != nil || n < 0 {
		return fmt.Errorf("got %q, want a number per second such as 0, 500 or 5k", text)
	}
	*f = Frequency(n)
	return nil
}
