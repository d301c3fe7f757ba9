package pace

import (
	"fmt"
	"math"
	"time"
)

// ramp is a schedule whose rate changes linearly from one value to another and then stays constant.
//
//	rate  to |        ________
//	         |      /
//	         |    /
//	    from |  /
//	         +--+-----+-------- t
//	            0     over
type ramp struct {
	from, to float64       // per second; from >= 0, to > 0
	over     time.Duration // > 0
}

// newRamp returns a schedule whose rate changes linearly between two values during the given
// duration. The initial rate may be 0, but the final rate must be positive.
func newRamp(from, to float64, over time.Duration) (Pacer, error) {
	if from != 0 {
		if err := checkRate("the initial rate of the ramp", from); err != nil {
			return nil, err
		}
	}
	if err := checkRate("the final rate of the ramp", to); err != nil {
		return nil, err
	}
	if over <= 0 {
		return nil, fmt.Errorf("the ramp duration must be positive, got %v", over)
	}
	return ramp{from: from, to: to, over: over}, nil
}

// Due returns the scheduled start time of operation n. During the ramp, the number of operations
// grows quadratically with time, so Due solves a quadratic equation.
func (r ramp) Due(n uint64) time.Duration {
	over := r.over.Seconds()
	number := float64(n)
	during := (r.from + r.to) / 2 * over
	if number >= during {
		return duration(over + (number-during)/r.to)
	}
	slope := (r.to - r.from) / over
	root := math.Sqrt(r.from*r.from + 2*slope*number)
	// This equals (root-from)/slope, but avoids the loss of precision when slope is small.
	return duration(2 * number / max(r.from+root, math.SmallestNonzeroFloat64))
}

func (r ramp) String() string {
	return fmt.Sprintf("ramp:%s-%s/%v", formatRate(r.from), formatRate(r.to), r.over)
}
