package peer

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"commitlab/bench/pace"
)

// needs is what a scenario of bench/scenario requires of a peer.
type needs struct {
	scenario string
	flush    string // what it measures; "" for either
	dispatch string // "" for either, off unless the configuration has on
	reads    bool   // nothing is written while it is measured
	// store holds settings of RocketMQ's that the scenario has unless others are
	// given.
	store map[string]string
}

// scenarios lists what the protocol defines.
var scenarios = []needs{
	{scenario: "append", flush: async},
	{scenario: "append_sync", flush: sync},
	{scenario: "dispatch", dispatch: on},
	{scenario: "dispatch_rebuild", dispatch: on},
	{scenario: "lookup", dispatch: on, reads: true},
	{scenario: "get", dispatch: on, reads: true},
	{scenario: "recover_killed", reads: true},
	{scenario: "retention", flush: async},
	{scenario: "retention_sync", flush: sync},
	{scenario: "destroy", store: map[string]string{"mappedFileSizeCommitLog": "268435456"}},
}

func needsOf(scenario string) (needs, bool) {
	i := slices.IndexFunc(scenarios, func(n needs) bool { return n.scenario == scenario })
	if i < 0 {
		return needs{}, false
	}
	return scenarios[i], true
}

// Resolve fills in what a scenario needs. A scenario that the peer cannot do, a
// setting that contradicts it and a schedule that the peer cannot keep are
// errors, all joined.
func (o Options) Resolve(scenario string, p pace.Pacer) (Options, error) {
	peer, err := o.program()
	if err != nil {
		return o, err
	}
	n, ok := needsOf(scenario)
	if !ok || !slices.Contains(peer.scenarios, scenario) {
		return o, fmt.Errorf("scenario %s: peer %s does only %s", scenario, o.Peer, strings.Join(peer.scenarios, ", "))
	}
	var errs []error
	if _, ok := ratePerSecond(p); !ok {
		errs = append(errs, fmt.Errorf("rate %s: peer %s keeps a constant rate or a closed loop only", p, o.Peer))
	}
	fill := func(option string, field *string, want, byDefault string) {
		switch {
		case want == "" && *field == "":
			*field = byDefault
		case want != "" && *field != "" && *field != want:
			errs = append(errs, fmt.Errorf("option %s: got %s, want %s: that is what scenario %s measures", option, *field, want, scenario))
		case want != "":
			*field = want
		}
	}
	fill("flush", &o.Flush, n.flush, async)
	fill("dispatch", &o.Dispatch, n.dispatch, off)
	store := make(map[string]string)
	maps.Copy(store, n.store)
	maps.Copy(store, o.Store)
	o.Store = store
	return o, errors.Join(errs...)
}

// ratePerSecond is 0 for a closed loop; ok is false for a schedule that a peer
// does not know.
func ratePerSecond(p pace.Pacer) (rate float64, ok bool) {
	if pace.IsClosed(p) {
		return 0, true
	}
	constant, ok := p.(pace.Constant)
	return constant.Rate(), ok
}

// Durability returns what a crash would lose, in words for the manifest.
func (o Options) Durability(scenario string) string {
	if n, _ := needsOf(scenario); n.reads {
		return "nothing is written while it is measured"
	}
	p, err := o.program()
	if err != nil {
		return "unknown"
	}
	return p.durability(o)
}
