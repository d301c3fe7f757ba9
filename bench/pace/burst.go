package pace

import (
	"fmt"
	"time"
)

// Burst is a group of operations due at one moment, once per period.
type Burst struct {
	size   uint64        // operations per burst; > 0
	period time.Duration // > 0
}

// NewBurst returns a schedule of size operations at once, every period.
func NewBurst(size uint64, period time.Duration) (Pacer, error) {
	if size == 0 {
		return nil, fmt.Errorf("burst of 0 operations")
	}
	if period <= 0 {
		return nil, fmt.Errorf("burst period %v: want more than 0", period)
	}
	return Burst{size: size, period: period}, nil
}

// Due is the start of the burst that operation n belongs to.
func (b Burst) Due(n uint64) time.Duration {
	burst := n / b.size
	if burst > uint64(never/b.period) {
		return never
	}
	return time.Duration(burst) * b.period
}

func (b Burst) String() string { return fmt.Sprintf("burst:%d/%v", b.size, b.period) }
