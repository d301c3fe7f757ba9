package capacity

import (
	"math"
	"slices"
)

// Probe is the outcome of one benchmark run in a capacity search.
type Probe struct {
	Rate float64 `json:"rate_per_s"`
	Met  bool    `json:"met"`
	// Value is the condition's metric in its own unit, or 0 if no operation completed.
	Value float64 `json:"value"`
	// Lagging is true if the run met the latency bound but did not deliver its load on schedule.
	Lagging bool `json:"behind,omitempty"`
}

// Range holds the parameters of a capacity search: the first rate to try, the highest rate to try,
// and the precision. Rates are in operations per second.
type Range struct {
	First, Max float64
	// Resolution is the precision of the search. Bisection stops when the upper rate divided by the
	// lower rate is at most this value. It is also the first factor by which a bound moves if
	// further runs contradict it. A resolution finer than the noise takes more runs and gains
	// little.
	Resolution float64
}

// search chooses the rates to try for one configuration, in operations per second. Its choices
// depend only on the outcomes of the earlier runs.
type search struct {
	Range
	minRate    float64
	probes     []Probe
	low, high  limit
	confirming bool
}

// limit is a candidate lower or upper bound on the capacity, which repeated runs at that rate
// confirm or reject. A lower bound is confirmed if most runs meet the latency condition. An upper
// bound is confirmed if most runs miss it.
type limit struct {
	rate  float64 // 0 if there is no candidate yet, or none is left in the range
	step  float64 // factor applied to rate when the limit is rejected
	score int     // test score at the current rate
}

const (
	// These constants define the sequential test that confirms a bound on the capacity. A run that
	// supports the bound adds 1 to its score, and any other run subtracts the penalty. The bound is
	// confirmed when the score reaches the threshold.
	//
	// A wrong bound is confirmed with a probability of at most 1.839^-5, or less than 1/21. This
	// follows from Ville's inequality, because 1.839^score is then a supermartingale.
	penalty   = 3
	threshold = 5
)

func newSearch(minRate float64, r Range) *search {
	return &search{Range: r, minRate: minRate, low: limit{step: 1 / r.Resolution}, high: limit{step: r.Resolution}}
}

// next returns the rate for the next benchmark run. It returns false when the search has finished.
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

// turn chooses whether the next run tests the lower or the upper bound on the capacity.
func (s *search) turn() *limit {
	if s.low.pending() && (len(s.probes)%2 == 0 || !s.high.pending()) {
		return &s.low
	}
	return &s.high
}

// observe updates the search with the outcome of the most recently requested benchmark run.
func (s *search) observe(p Probe) {
	agrees := &s.high
	if p.Met {
		agrees = &s.low
	}
	switch e := s.turn(); {
	case !s.confirming:
		agrees.rate = p.Rate
		narrow := s.high.rate > 0 && s.high.rate <= max(s.low.rate*s.Resolution, s.low.rate+1)
		// Confirm both limits at the edge of the range.
		if s.low.rate == s.Max || s.high.rate == s.minRate {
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

// widen widens the capacity interval after runs have contradicted one of its bounds, and restarts
// the test of that bound. If the bound is already at the edge of the search range, its rate is set
// to 0.
func (s *search) widen(e *limit) {
	rate := s.inRange(e.rate * e.step)
	if rate == e.rate {
		rate = 0
	}
	*e = limit{rate: rate, step: min(max(e.step*e.step, 0.5), 2)}
}

func (e limit) pending() bool { return e.rate > 0 && e.score < threshold }

// confirmed returns the rate of this capacity bound, or 0 if repeated runs have not confirmed it.
func (e limit) confirmed() float64 {
	if e.pending() {
		return 0
	}
	return e.rate
}

// Answer is the capacity of one configuration, in operations per second.
type Answer struct {
	Config string `json:"config"`
	// Rate is the estimated capacity. It is 0 unless both Low and High are confirmed.
	Rate float64 `json:"rate_per_s,omitempty"`
	// Low is a rate at which most runs meet the condition, and High is a rate at which most runs
	// miss it. Each is 0 if no such rate was confirmed.
	Low  float64 `json:"low_per_s,omitempty"`
	High float64 `json:"high_per_s,omitempty"`
	// Ended is false if the search was stopped before it finished.
	Ended  bool    `json:"ended"`
	Probes []Probe `json:"probes"` // in the order run
}

func (s *search) answer(config string) Answer {
	_, more := s.next()
	a := Answer{Config: config, Low: s.low.confirmed(), High: s.high.confirmed(), Ended: !more, Probes: s.probes}
	if a.Low == 0 || a.High == 0 {
		return a
	}
	// Estimate the capacity as the rate with equally many contradicting runs on each side: failures
	// below it and successes above it.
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
