package pace

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// step is a schedule that runs at each of several rates for the same length of time. The last rate
// continues indefinitely.
type step struct {
	rates []float64     // per second; all > 0; immutable
	hold  time.Duration // > 0
}

// newStep returns a schedule that runs at each of the given rates in turn, each for the same
// duration. At least one rate is required.
func newStep(hold time.Duration, rates ...float64) (Pacer, error) {
	for i, rate := range rates {
		if err := checkRate(fmt.Sprintf("step %d", i), rate); err != nil {
			return nil, err
		}
	}
	if hold <= 0 {
		return nil, fmt.Errorf("the step duration must be positive, got %v", hold)
	}
	return step{rates: slices.Clone(rates), hold: hold}, nil
}

// Due returns the scheduled start time of operation n. If the rate changes between two operations,
// the rest of the gap is scaled to the new rate.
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
