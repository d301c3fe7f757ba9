package budget

import (
	"sync/atomic"

	"commitlab/engine/fsutil"
)

// openStores counts the stores of this process, and the mappings that they expect to need.
var openStores struct{ count, mappings atomic.Int64 }

// A Share is the part that one open store has in the descriptors and mappings of the process.
type Share struct {
	mappings int64 // its part of openStores.mappings
}

// NewShare counts one more open store, until Release.
func NewShare() *Share {
	openStores.count.Add(1)
	return &Share{}
}

// ExpectMappings adds the store's own mappings to the estimates of stores that open later. It may
// be called once.
func (s *Share) ExpectMappings(need MappingNeed) {
	s.mappings = int64(need.Total() - need.Program)
	openStores.mappings.Add(s.mappings)
}

// Release returns the share to the other stores.
func (s *Share) Release() {
	openStores.count.Add(-1)
	openStores.mappings.Add(-s.mappings)
}

// UnflushedFiles returns the function that gives the number of log files that a store may leave
// unflushed. Each holds a descriptor, and those of all stores together may take a sixteenth.
func UnflushedFiles() func() int64 {
	all := int64(fsutil.DescriptorLimit()) / 16
	return func() int64 {
		stores := max(openStores.count.Load(), 1)
		return max(all/stores, 1)
	}
}

// MostMappedQueues returns the largest number of mapped queues that the limits of the process
// allow. Each needs a descriptor and at least one mapping, and together they may take a quarter.
func MostMappedQueues() int {
	limit := fsutil.DescriptorLimit()
	if mappings, err := fsutil.MapCountLimit(); err == nil {
		limit = min(limit, mappings)
	}
	return max(limit/4, 1)
}
