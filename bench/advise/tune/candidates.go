package tune

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"commitlab/bench/load/workload"
)

// A Candidate is a change to the user's current settings that the search may try.
type Candidate struct {
	Name string            `json:"name"`
	Set  map[string]string `json:"set"`
	// Repair says that the change only restores defaults, which makes a gain more likely.
	Repair bool `json:"repair,omitempty"`
	// Waits says that the change only raises limits at which the broker rejects. It turns rejections
	// into waiting, and makes nothing faster.
	Waits bool `json:"waits,omitempty"`
	// Loss says how the change weakens durability, and Price what else it costs.
	Loss  string `json:"loss,omitempty"`
	Price string `json:"price,omitempty"`
	// Skipped says why the candidate is not measured.
	Skipped string `json:"skipped,omitempty"`
}

// settings returns the settings that the candidate changes, as key=value strings sorted by key.
func (c Candidate) settings() (words []string) {
	for _, key := range slices.Sorted(maps.Keys(c.Set)) {
		words = append(words, key+"="+c.Set[key])
	}
	return words
}

func (c Candidate) String() string {
	return cmp.Or(strings.Join(c.settings(), " "), "current settings")
}

const (
	poolLoss  = "a crash of the process loses the acknowledged messages that are still in the pool"
	flushLoss = "a power failure loses more acknowledged messages"
	syncLoss  = "a power failure loses acknowledged messages"
)

// engineCandidates returns the changes to try on a built-in configuration of this project's engine.
// The changes that are most likely to help come first. The list may include settings that the
// configuration already has, which New removes.
func engineCandidates(b workload.Spec) []Candidate {
	set := func(name, key, value string) Candidate {
		return Candidate{Name: name, Set: map[string]string{key: value}}
	}
	pool, later := set("pool", "syncPath", "pwrite"), set("flush-later", "flushInterval", "2s")
	pool.Loss, later.Loss = poolLoss, flushLoss
	all := []Candidate{
		set("direct-reads", "coldRead", "direct"),
		set("window", "populate", "window"),
		set("small-window", "populateWindowBytes", "8MiB"),
		set("large-window", "populateWindowBytes", "128MiB"),
	}
	if !b.Sync {
		all = append(all, set("flush-sooner", "flushInterval", "100ms"), pool, later)
	}
	return append(all, set("mapped-reads", "coldRead", "fault"), set("no-read-ahead", "advise", "random"))
}
