package result

import (
	"encoding/json"
	"slices"
	"strings"
)

// A Shortfall is something that a study asked for, but that was not in effect: a technique of a
// store, the memory limit, or a counter.
type Shortfall struct {
	// Configs lists the configurations concerned. It is empty if the shortfall concerns the
	// machine, and in the record of a run.
	Configs []string `json:"configs,omitempty"`
	Feature string   `json:"what"` // a noun, such as "mlock" or "memory limit"
	Reason  string   `json:"reason"`
	Remedy  string   `json:"remedy"`
}

// MemoryLimit is the Feature of a Shortfall if memory could not be limited.
const MemoryLimit = "memory limit"

// FairMemoryLimit is the Feature of a Shortfall if a store kept far more cached than its limit.
// Comparisons with that store get no verdict.
const FairMemoryLimit = "fair memory limit"

// Error returns the shortfall in one line, without the configurations.
func (s Shortfall) Error() string { return "no " + s.Feature + ": " + s.Reason + "; " + s.Remedy }

// Line is like Error, but starts with the configurations.
func (s Shortfall) Line() string {
	if len(s.Configs) == 0 {
		return s.Error()
	}
	return strings.Join(s.Configs, ", ") + ": " + s.Error()
}

// RanWithout reports whether the store of a run reported that any of the techniques was not in
// effect.
func (r *Run) RanWithout(techniques ...string) bool {
	for _, shortfall := range r.NotInEffect {
		if slices.Contains(techniques, shortfall.Feature) {
			return true
		}
	}
	return false
}

// Unknown says which counters could not be read. Their fields are 0, which means nothing.
type Unknown struct {
	CPU    bool `json:"cpu,omitempty"`    // the idle, stolen and total time of the CPUs
	Disk   bool `json:"disk,omitempty"`   // the requests, bytes and busy time of the device
	Stalls bool `json:"stalls,omitempty"` // the pressure stall times
}

// Or returns the counters that are unknown in u or in other.
func (u Unknown) Or(other Unknown) Unknown {
	return Unknown{u.CPU || other.CPU, u.Disk || other.Disk, u.Stalls || other.Stalls}
}

// Shortfalls explains each kind of counter that is unknown.
func (u Unknown) Shortfalls() (all []Shortfall) {
	add := func(unknown bool, feature, reason, remedy string) {
		if unknown {
			all = append(all, Shortfall{Feature: feature, Reason: reason, Remedy: remedy})
		}
	}
	add(u.CPU, "CPU counters", "/proc/stat has no times for these CPUs", "run outside this sandbox")
	add(u.Disk, "device counters", "the store has no device in /sys/block", "choose a local disk with --dir")
	add(u.Stalls, "stall times", "/proc/pressure cannot be read", "use a kernel with PSI, booted with psi=1")
	return all
}

// MarshalWithNulls encodes the struct v as JSON. For each kind of counter that u marks as unknown,
// it sets the keys in the matching list to null.
func (u Unknown) MarshalWithNulls(v any, cpuKeys, diskKeys, stallKeys []string) ([]byte, error) {
	text, err := json.Marshal(v)
	if err != nil {
		return nil, err
	}
	if allKnown := u == (Unknown{}); allKnown {
		return text, nil
	}
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(text, &fields); err != nil {
		return nil, err
	}
	setNull := func(keys []string) {
		for _, key := range keys {
			fields[key] = nil
		}
	}
	if u.CPU {
		setNull(cpuKeys)
	}
	if u.Disk {
		setNull(diskKeys)
	}
	if u.Stalls {
		setNull(stallKeys)
	}
	return json.Marshal(fields)
}
