package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"time"

	"commitlab/bench/host"
	"commitlab/bench/measure"
	"commitlab/bench/pace"
	"commitlab/bench/peer"
	"commitlab/bench/workload"
)

// plan holds the content of plan.json and the values derived from it. It is not modified after
// readPlan returns.
type plan struct {
	Schema, Scenario, Flush, Dispatch, WorkerCPUs        string
	Ops                                                  []string
	Workers, OutlierLimit                                int
	RatePerSecond                                        float64
	WarmupNs, DurationNs, DrainNs, TickNs, OutlierOverNs time.Duration
	Seed                                                 uint64
	Workload                                             workload.Spec
	MaxBytes                                             int64
	Store                                                map[string]string

	library, dir string
	data         *workload.Workload
	settings     settings
}

func readPlan(library, dir string) (*plan, error) {
	path := filepath.Join(dir, "plan.json")
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	p := &plan{library: library, dir: dir}
	if err = json.Unmarshal(text, p); err == nil {
		err = p.resolve()
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return p, nil
}

func (p *plan) resolve() (err error) {
	reads := p.Scenario == "get" || p.Scenario == "lookup"
	switch {
	case p.Schema != peer.Schema:
		return fmt.Errorf("schema is %q, want %q", p.Schema, peer.Schema)
	case len(p.Ops) == 0 || p.Workers < 1 || p.MaxBytes < 1:
		return fmt.Errorf("the plan has %d ops, %d workers and maxBytes %d; each must be at least 1", len(p.Ops), p.Workers, p.MaxBytes)
	case p.Dispatch == "on" && !reads:
		return fmt.Errorf("dispatch must be off: %s has no queues or index in addition to its log", p.library)
	case p.Scenario == "get" && p.Workload.Topics*p.Workload.Queues > 1:
		return fmt.Errorf("the get scenario needs exactly 1 queue, got %d: %s is a single log", p.Workload.Topics*p.Workload.Queues, p.library)
	}
	p.settings = settings{dir: filepath.Join(p.dir, "store"), durable: p.Flush == "sync"}
	for key, value := range p.Store {
		if key != "segmentBytes" || !libraries[p.library].segments {
			return fmt.Errorf("unsupported setting %s: the only setting is segmentBytes, for a WAL library", key)
		}
		if p.settings.segmentBytes, err = workload.ParseBytes(value); err != nil || p.settings.segmentBytes < 1 {
			return fmt.Errorf("setting %s: got %q, want a size such as 64MiB", key, value)
		}
	}
	if reads {
		p.settings.cacheBytes = 2 * p.MaxBytes
	}
	p.Workload.UniqueKeys = p.Scenario == "lookup"
	p.data, err = workload.New(p.Workload)
	return err
}

// open opens the store, creating it if necessary.
func (p *plan) open() (store, error) {
	if err := os.MkdirAll(p.settings.dir, 0o777); err != nil {
		return nil, err
	}
	s, err := libraries[p.library].open(p.settings)
	if err != nil {
		return nil, fmt.Errorf("open %s in %s: %w", p.library, p.settings.dir, err)
	}
	return s, nil
}

// load converts the plan to a measure.Plan. If the plan pins threads, load also binds the process
// to the CPUs reserved for background work.
func (p *plan) load() (load measure.Plan, err error) {
	load = measure.Plan{
		Primary: p.Ops[0], Ops: p.Ops[1:], Workers: p.Workers, Seed: p.Seed,
		Warmup: p.WarmupNs, Duration: p.DurationNs, Drain: cmp.Or(p.DrainNs, -1), Tick: p.TickNs,
		OutlierOver: p.OutlierOverNs, OutlierLimit: p.OutlierLimit,
		Window: func() (func() error, error) {
			_, err := fmt.Println(`{"event":"open"}`)
			return func() error { return nil }, err
		},
	}
	if p.RatePerSecond > 0 {
		if load.Pacer, err = pace.NewConstant(p.RatePerSecond); err != nil {
			return load, err
		}
	}
	placement, err := host.Place(cmp.Or(p.WorkerCPUs, "none"), p.Workers)
	if placement == nil {
		return load, err
	}
	runtime.GOMAXPROCS(runtime.GOMAXPROCS(0)) // keep the runtime from adapting it to the binding
	load.Bind = placement.Bind
	return load, placement.Services.BindProcess()
}
