package measure

import "commitlab/bench/result"

// Sink receives a run's measurements while the run is in progress. *result.Writer implements it.
// Its methods are never called concurrently, and an error from either one ends the run.
type Sink interface {
	// Tick receives the measurements of one reporting interval. The sink takes ownership of the
	// histograms.
	Tick(result.Tick) error
	// Outlier receives one slow operation. The slow operations of a reporting interval are
	// delivered just before the Tick method is called for that interval.
	Outlier(result.Outlier) error
}
