package pace

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Step holds each of several rates for the same time; the last one stays.
type step struct {
	rates []float64     // per second; all > 0; immutable
	hold  time.Duration // > 0
}

// NewStep returns a staircase of at least one rate, each held for hold.
func newStep(hold time.Duration, rates ...float64) (Pacer, error) {
	for i, rate := range rates {
		if err := checkRate(fmt.Sprintf("step %d", i), rate); err != nil {
			return nil, err
		}
	}
	if hold <= 0 {
		return nil, fmt.Errorf("step duration %v: want more than 0", hold)
	}
	return step{rates: slices.Clone(rates), hold: hold}, nil
}

// Due walks the steps; the fraction of an operation left over at the end of a
// step is carried into the next one.
func (s step) Due(n uint64) time.Duration {
	hold := s.hold.Seconds()
	left := float64(n)
	last := len(s.rates) - 1
	for i, rate := range s.rates {
		if left < rate*hold || i == last {
			return duration(float64(i)*hold + left/rate)
		}
		left -= rate * hold
	}
	return never
}

func (s step) String() string {
	names := make([]string, len(s.rates))
	for i, rate := range s.rates {
		names[i] = formatRate(rate)
	}
	return fmt.Sprintf("step:%s/%v", strings.Join(names, ","), s.hold)
}
