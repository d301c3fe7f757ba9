package capacity

import (
	"math"
	"slices"
)

// Probe is the outcome of one run.
type Probe struct {
	Rate float64 `json:"rate_per_s"`
	Met  bool    `json:"met"`
	// LatencyNs is the figure that the condition bounds; 0 if no operation ended.
	LatencyNs float64 `json:"latency_ns"`
	// Behind marks a run that missed only because its load was not delivered in time.
	Lagging bool `json:"behind,omitempty"`
}

// Range is where a search looks, in operations per second, and how closely.
type Range struct {
	First, Max float64
	// Resolution is the ratio of the ends at which bisection stops, and the first move of an end.
	// One that is finer than the noise costs runs and gains little.
	Resolution float64
}

// search chooses the rates for one configuration, in operations per second. It is a pure
// function of the probes that it has observed.
type search struct {
	Range
	minRate    float64
	probes     []Probe
	low, high  end
	confirming bool
}

// end is one end of the interval, with a sequential test of whether most runs at its rate agree
// with it: meet the condition at the low end, miss it at the high end.
type end struct {
	rate  float64 // 0 before there is a candidate, and after the last one in the range has failed
	step  float64 // factor of its next move
	score int     // at this rate
}

const (
	// A run that agrees with an end scores 1, any other -penalty. Where at most half of the
	// runs agree, 1.839^score is a supermartingale, so that the score ever reaches proof with a
	// probability of at most 1.839^-5 < 1/21 (Ville's inequality).
	penalty   = 3
	threshold = 5
)

func newSearch(minRate float64, r Range) *search {
	return &search{Range: r, minRate: minRate, low: end{step: 1 / r.Resolution}, high: end{step: r.Resolution}}
}

// next returns the rate of the next run; ok is false when the search has ended.
func (s *search) next() (rate float64, ok bool) {
	switch {
	case s.confirming:
		e := s.turn()
		return e.rate, e.pending()
	case len(s.probes) == 0:
		rate = s.First
	case s.high.rate == 0:
		rate = s.low.rate * 2
	case s.low.rate == 0:
		rate = s.high.rate / 2
	default:
		rate = math.Sqrt(s.low.rate * s.high.rate)
	}
	return s.inRange(rate), true
}

func (s *search) inRange(rate float64) float64 { return min(max(math.Round(rate), s.minRate), s.Max) }

// turn returns the end that the next run is to confirm.
func (s *search) turn() *end {
	if s.low.pending() && (len(s.probes)%2 == 0 || !s.high.pending()) {
		return &s.low
	}
	return &s.high
}

// observe takes the outcome of a run at the rate that next returned.
func (s *search) observe(p Probe) {
	agrees := &s.high
	if p.Met {
		agrees = &s.low
	}
	switch e := s.turn(); {
	case !s.confirming:
		agrees.rate = p.Rate
		narrow := s.high.rate > 0 && s.high.rate <= max(s.low.rate*s.Resolution, s.low.rate+1)
		if s.low.rate == s.Max || s.high.rate == s.minRate { // one run does not prove that there is no other end
			s.low.rate, s.high.rate, narrow = p.Rate, p.Rate, true
		}
		s.confirming = narrow
	case e == agrees:
		e.score++
	case e.score >= penalty:
		e.score -= penalty
	default:
		s.widen(e)
	}
	s.probes = append(s.probes, p)
}

// widen moves an end outwards and begins its test anew. At the edge of the range it gives up.
func (s *search) widen(e *end) {
	rate := s.inRange(e.rate * e.step)
	if rate == e.rate {
		rate = 0
	}
	*e = end{rate: rate, step: min(max(e.step*e.step, 0.5), 2)}
}

func (e end) pending() bool { return e.rate > 0 && e.score < threshold }

// confirmed returns the rate of the end, or 0 if it is not confirmed.
func (e end) confirmed() float64 {
	if e.pending() {
		return 0
	}
	return e.rate
}

// Answer is the capacity of one configuration, in operations per second.
type Answer struct {
	Config string `json:"config"`
	// Rate is the estimate; 0 unless both ends are confirmed.
	Rate float64 `json:"rate_per_s,omitempty"`
	// Most runs at Low meet the condition, and most at High miss it; 0 if no such rate is confirmed.
	Low  float64 `json:"low_per_s,omitempty"`
	High float64 `json:"high_per_s,omitempty"`
	// Ended is false for a search that was cut short.
	Ended  bool    `json:"ended"`
	Probes []Probe `json:"probes"` // in the order of their runs
}

func (s *search) answer(config string) Answer {
	_, more := s.next()
	a := Answer{Config: config, Low: s.low.confirmed(), High: s.high.confirmed(), Ended: !more, Probes: s.probes}
	if a.Low == 0 || a.High == 0 {
		return a
	}
	// The estimate has as many runs that missed below it as runs that met above it.
	var rates []float64
	met := 0
	for _, p := range s.probes {
		rates = append(rates, p.Rate)
		if p.Met {
			met++
		}
	}
	slices.Sort(rates)
	a.Rate = min(max(math.Round(math.Sqrt(rates[met-1]*rates[met])), a.Low), a.High)
	return a
}
