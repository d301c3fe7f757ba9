package pace

import (
	"fmt"
	"math/rand/v2"
	"time"
)

// poisson is a schedule with exponentially distributed gaps between operations, which models many
// independent clients.
//
// A table of 65,536 random gaps is generated once and scaled to give exactly the requested mean
// rate. The schedule goes through this table repeatedly, from a different starting point each time.
// Any operation's start time can therefore be computed in constant time without shared state.
type poisson struct {
	rate   float64 // per second; > 0
	seed   uint64
	prefix []float64 // prefix[i] is the fraction of a period before operation i; immutable
}

const poissonPeriod = 1 << 16

// newPoisson returns a Poisson schedule with an average of perSecond operations per second. The
// same seed always gives the same schedule.
func newPoisson(perSecond float64, seed uint64) (Pacer, error) {
	if err := checkRate("rate", perSecond); err != nil {
		return nil, err
	}
	random := rand.New(rand.NewPCG(seed, 0x706f6973736f6e))
	prefix := make([]float64, poissonPeriod+1)
	sum := 0.0
	for i := range poissonPeriod {
		sum += random.ExpFloat64()
		prefix[i+1] = sum
	}
	for i := range prefix {
		prefix[i] /= sum
	}
	return poisson{rate: perSecond, seed: seed, prefix: prefix}, nil
}

// Due returns the scheduled start time of operation n, computed in constant time from the table of
// random gaps.
func (p poisson) Due(n uint64) time.Duration {
	period, i := n/poissonPeriod, n%poissonPeriod
	first := mix(p.seed^period) % poissonPeriod
	end := first + i
	share := 0.0
	if end <= poissonPeriod {
		share = p.prefix[end] - p.prefix[first]
	} else {
		share = 1 - p.prefix[first] + p.prefix[end-poissonPeriod]
	}
	return duration((float64(period) + share) * poissonPeriod / p.rate)
}

func (p poisson) String() string {
	return fmt.Sprintf("poisson:%s/seed=%d", formatRate(p.rate), p.seed)
}

// mix is the finalizer of SplitMix64 (Steele, Lea, Flood 2014). It maps consecutive inputs to
// unrelated outputs.
func mix(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}
