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

// NewShare registers an open store, so that the limits of the process are divided among one more
// store. Call Release when the store closes.
func NewShare() *Share {
	openStores.count.Add(1)
	return &Share{}
}

// ExpectMappings adds the memory mappings that this store needs to the total of the process, until
// Release. EstimateMappings includes that total for stores that open later. Call ExpectMappings at
// most once.
func (s *Share) ExpectMappings(need MappingNeed) {
	// need is an estimate for the whole process. Subtract the mappings of the rest of the program.
	s.mappings = int64(need.Total() - need.RestOfProcess)
	openStores.mappings.Add(s.mappings)
}

// Release returns the share to the other stores.
func (s *Share) Release() {
	openStores.count.Add(-1)
	openStores.mappings.Add(-s.mappings)
}

// UnflushedFileLimit returns a function that reports how many log files one store may leave
// unflushed. Each such file holds a descriptor. The open stores share a sixteenth of the process's
// descriptor limit equally.
func UnflushedFileLimit() func() int64 {
	processLimit := int64(fsutil.DescriptorLimit()) / 16
	return func() int64 {
		stores := max(openStores.count.Load(), 1)
		return max(processLimit/stores, 1)
	}
}

// MaxMappedQueues returns how many queues the process may map. Each queue needs a descriptor and
// at least one mapping, so the result is a quarter of the lower of these two system limits.
func MaxMappedQueues() int {
	limit := fsutil.DescriptorLimit()
	if mappings, err := fsutil.MapCountLimit(); err == nil { // an unknown limit is ignored
		limit = min(limit, mappings)
	}
	return max(limit/4, 1)
}
