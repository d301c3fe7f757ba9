package peer

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"commitlab/bench/pace"
)

// needs describes the settings that a scenario requires of a peer.
type needs struct {
	scenario string
	flush    string // the required flush mode; empty allows either
	dispatch string // the required dispatch mode; empty allows either and defaults to off
	reads    bool   // the scenario writes nothing during measurement
	// store holds the scenario's defaults for RocketMQ settings.
	store map[string]string
}

// scenarios lists the scenarios that the peer protocol defines.
var scenarios = []needs{
	{scenario: "broker", dispatch: on},
	{scenario: "append", flush: async},
	{scenario: "append_sync", flush: sync},
	{scenario: "dispatch", dispatch: on},
	{scenario: "dispatch_rebuild", dispatch: on},
	{scenario: "lookup", dispatch: on, reads: true},
	{scenario: "get", dispatch: on, reads: true},
	{scenario: "recover_killed", reads: true},
	{scenario: "destroy", store: map[string]string{"mappedFileSizeCommitLog": "268435456"}},
}

func needsOf(scenario string) (needs, bool) {
	i := slices.IndexFunc(scenarios, func(n needs) bool { return n.scenario == scenario })
	if i < 0 {
		return needs{}, false
	}
	return scenarios[i], true
}

// Resolve returns the options with the scenario's required settings filled in. It fails if the peer
// does not support the scenario or the schedule, or if a setting conflicts with the scenario.
func (o Options) Resolve(scenario string, p pace.Pacer) (Options, error) {
	peer, err := o.program()
	if err != nil {
		return o, err
	}
	n, ok := needsOf(scenario)
	if !ok || !slices.Contains(peer.scenarios, scenario) {
		return o, fmt.Errorf("scenario %s is not supported by peer %s, which supports %s", scenario, o.Peer, strings.Join(peer.scenarios, ", "))
	}
	var errs []error
	if _, ok := ratePerSecond(p); !ok {
		errs = append(errs, fmt.Errorf("rate %s is not supported by peer %s; use a constant rate or a closed loop", p, o.Peer))
	}
	fill := func(option string, field *string, want, byDefault string) {
		switch {
		case want == "" && *field == "":
			*field = byDefault
		case want != "" && *field != "" && *field != want:
			errs = append(errs, fmt.Errorf("option %s: got %s, want %s, which scenario %s requires", option, *field, want, scenario))
		case want != "":
			*field = want
		}
	}
	fill("flush", &o.Flush, n.flush, async)
	fill("dispatch", &o.Dispatch, n.dispatch, off)
	store := make(map[string]string)
	if !peer.external {
		maps.Copy(store, n.store)
	}
	maps.Copy(store, o.Store)
	o.Store = store
	return o, errors.Join(errs...)
}

// ratePerSecond returns the rate of a constant schedule, or 0 for a closed loop. For any other
// schedule, which peers do not support, ok is false.
func ratePerSecond(p pace.Pacer) (rate float64, ok bool) {
	if pace.IsClosed(p) {
		return 0, true
	}
	constant, ok := p.(pace.Constant)
	return constant.Rate(), ok
}

// Durability describes what a crash would lose in the given scenario, for the run's manifest.
func (o Options) Durability(scenario string) string {
	if n, _ := needsOf(scenario); n.reads {
		return "nothing is written during the measurement"
	}
	p, err := o.program()
	if err != nil {
		return "unknown"
	}
	return p.durability(o)
}
