package measure

import "commitlab/bench/result"

// Sink receives a run's measurements while the run is in progress. *result.Writer implements it.
// Its methods are never called concurrently, and an error from either one ends the run.
type Sink interface {
	// Tick receives the measurements of one interval. The sink takes ownership of the
	// distributions.
	Tick(result.Tick) error
	// Outlier receives one slow operation. The outliers of an interval are delivered just before
	// the call of Tick for that interval.
	Outlier(result.Outlier) error
}
