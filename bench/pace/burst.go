package pace

import (
	"fmt"
	"time"
)

// Burst is a schedule in which a fixed number of operations are due at the same moment, once per
// period.
type Burst struct {
	size   uint64        // operations per burst; > 0
	period time.Duration // > 0
}

// NewBurst returns a schedule that starts a burst of the given size at the beginning of every
// period. Both arguments must be positive.
func NewBurst(size uint64, period time.Duration) (Pacer, error) {
	if size == 0 {
		return nil, fmt.Errorf("the burst size must be at least 1")
	}
	if period <= 0 {
		return nil, fmt.Errorf("the burst period must be positive, got %v", period)
	}
	return Burst{size: size, period: period}, nil
}

// Due returns the start time of the burst that contains operation n.
func (b Burst) Due(n uint64) time.Duration {
	burst := n / b.size
	if burst > uint64(never/b.period) {
		return never
	}
	return time.Duration(burst) * b.period
}

func (b Burst) String() string { return fmt.Sprintf("burst:%d/%v", b.size, b.period) }
