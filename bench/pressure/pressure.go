package pressure

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Kind is one kind of pressure, for lists.
type Kind struct {
	Name    string
	Example string // of its argument
	Doc     string // one line

	parse func(argument string) (source, error)
}

// Kinds lists the kinds in the order in which they are shown.
var Kinds = []Kind{
	{"held-readers", "8/2s", "readers that each keep a record of the oldest file for so long, default 2s", parseHeldReaders},
	{"page-writer", "200MB/s", "a file of its own written at this rate and dropped, again and again", parsePageWriter},
	{"ballast", "2GiB/locked", "memory touched, or locked", parseBallast},
	{"memory-limit", "2GiB", "a memory control group for this process; ballast where that cannot be", parseMemoryLimit},
	{"dirty-limit", "16MiB", "writers wait when the store's device, a loop device, has so many dirty bytes", parseDirtyLimit},
	{"disk-filler", "85%", "blocks reserved until so much of the disk is used, at most 95%", parseDiskFiller},
	{"fsync-storm", "100/s", "durable writes of 4 KiB at this rate, or max", parseFsyncStorm},
	{"cpu-hog", "1", "processes that do nothing but compute", parseCPUHog},
}

// Spec is one kind of pressure and how much of it.
type Spec struct {
	Kind  string
	Asked string // the argument as given

	source source
}

// source is a kind of pressure with its argument.
type source interface {
	// missing returns what the machine or the scenario lacks for it and what is done
	// instead; "" if nothing.
	missing(env Env) string
	// start begins; the context may end a long beginning. What it returns is stopped also
	// when there is an error.
	start(ctx context.Context, env Env) (running, error)
}

// running is pressure that was started.
type running interface {
	// stop ends it, releases what it took, and reports what it did. Called once.
	stop() (Report, error)
}

// Env is where pressure is put on.
type Env struct {
	// Dir is a directory on the disk under test, which exists.
	Dir string
	// Holder has the records that readers hold; nil if the scenario has none.
	Holder Holder
}

// Report is what one kind of pressure really did.
type Report struct {
	Kind, Asked string
	Did         string             // in words
	Values      map[string]float64 // the same in figures, by name with unit
	Notes       []string           // why something else or less was done than asked
}

// Set is kinds of pressure that are put on together. The zero value is none.
type Set []Spec

// Parse reads a list such as "held-readers=8,page-writer=200MB/s"; "" is none.
// All problems are joined.
func Parse(text string) (Set, error) {
	var set Set
	var errs []error
	var names []string
	for _, k := range Kinds {
		names = append(names, k.Name)
	}
	if strings.TrimSpace(text) == "" {
		return nil, nil
	}
	for item := range strings.SplitSeq(text, ",") {
		name, argument, ok := strings.Cut(strings.TrimSpace(item), "=")
		i := slices.Index(names, name)
		switch {
		case i < 0:
			errs = append(errs, fmt.Errorf("pressure %q does not exist; want one of %s", name, strings.Join(names, ", ")))
			continue
		case !ok || argument == "":
			errs = append(errs, fmt.Errorf("pressure %s: it needs an argument, such as %s=%s", name, name, Kinds[i].Example))
			continue
		case slices.ContainsFunc(set, func(s Spec) bool { return s.Kind == name }):
			errs = append(errs, fmt.Errorf("pressure %s is given twice", name))
			continue
		}
		source, err := Kinds[i].parse(argument)
		if err != nil {
			errs = append(errs, fmt.Errorf("pressure %s: got %q, want %w", name, argument, err))
		}
		set = append(set, Spec{Kind: name, Asked: argument, source: source})
	}
	return set, errors.Join(errs...)
}

// String is the list that Parse reads.
func (s Set) String() string {
	var items []string
	for _, spec := range s {
		items = append(items, spec.Kind+"="+spec.Asked)
	}
	return strings.Join(items, ",")
}

// Split separates the limits, which must hold before a store is set up, from the other kinds.
// A page stays charged to the control group that brought it in: a store that was filled
// before a memory limit would stay in memory whatever its size.
func (s Set) Split() (limits, others Set) {
	for _, spec := range s {
		switch spec.source.(type) {
		case memoryLimit, dirtyLimit:
			limits = append(limits, spec)
		default:
			others = append(others, spec)
		}
	}
	return limits, others
}

// Missing returns what the machine or the scenario lacks for each kind that cannot be
// what was asked for. It starts nothing.
func (s Set) Missing(env Env) []string {
	var all []string
	for _, spec := range s {
		if m := spec.source.missing(env); m != "" {
			all = append(all, spec.Kind+": "+m)
		}
	}
	return all
}
