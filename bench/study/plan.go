package study

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"commitlab/bench/host"
	"commitlab/bench/pace"
	"commitlab/bench/peer"
	"commitlab/bench/pressure"
	"commitlab/bench/result"
	"commitlab/bench/scenario"
	"commitlab/bench/workload"
	"commitlab/engine"
)

// Room is what the machine can give to one run, in bytes.
type Resources struct {
	Disk   int64 // free space below the store
	Memory int64 // memory that is available without paging out; 0 if not known
}

// maxProcs bounds Spec.Procs.
const maxProcs = 1024

// maxRuns bounds a study: at a second each it takes more than a day.
const maxRuns = 100_000

// Suffixes of the cells that repeat the first configuration of a scenario: as it is,
// and with an injected delay.
const (
	aaSuffix      = "+aa"
	controlSuffix = "+control"
)

// Plan resolves a spec: it checks every cell, gives each its byte budget and
// draws the order. All problems are joined, each with the place it is at.
// Command, Start and Host of the study are left to the caller.
func (s Spec) Plan(resources Resources) (result.Study, error) {
	s, err := s.withDefaults().withFactors()
	if err != nil {
		return result.Study{}, fmt.Errorf("study %s: %w", s.Name, err)
	}
	study := result.Study{Name: s.Name, Seed: s.Seed, Blocks: s.Blocks}
	var errs []error
	if s.Blocks < 1 {
		errs = append(errs, fmt.Errorf("blocks is %d, want 1 or more", s.Blocks))
	}
	if s.Duration <= 0 {
		errs = append(errs, fmt.Errorf("duration is %s, want more than 0", s.Duration))
	}
	if s.Procs < 0 || s.Procs > maxProcs {
		errs = append(errs, fmt.Errorf("procs is %d, want 1 to %d, or 0 for the default", s.Procs, maxProcs))
	}
	if _, err := host.Place(s.CPUs, 1); err != nil {
		errs = append(errs, fmt.Errorf("cpus: %w", err))
	}
	if runs := float64(s.Blocks) * float64(len(s.Configs)) * float64(len(s.Scenarios)); runs > maxRuns {
		return result.Study{}, fmt.Errorf("study %s: %d blocks of %d configurations in %d scenarios are %.0f runs, want at most %d",
			s.Name, s.Blocks, len(s.Configs), len(s.Scenarios), runs, maxRuns)
	}
	configs, err := s.resolveConfigs()
	errs = append(errs, err)
	if len(s.Scenarios) == 0 {
		errs = append(errs, errors.New("scenarios: want at least one"))
	}
	var byScenario [][]result.Cell
	for i, sc := range s.Scenarios {
		cells, err := s.cells(sc, configs, resources)
		if err != nil {
			errs = append(errs, fmt.Errorf("scenarios[%d]: %w", i, err))
			continue
		}
		byScenario = append(byScenario, cells)
		study.Cells = append(study.Cells, cells...)
		study.Comparisons = append(study.Comparisons, comparisons(cells, sc.Control)...)
	}
	if errors.Join(errs...) == nil { // else cells are missing
		study.Ratios, err = s.ratios(study.Cells)
		errs = append(errs, err)
	}
	if err := errors.Join(errs...); err != nil {
		return result.Study{}, fmt.Errorf("study %s: %w", s.Name, err)
	}
	if len(s.Primary) == 0 {
		s.Primary = []string{defaultPrimary(s.Scenarios[0])}
	}
	study.Primary = s.Primary
	for _, metric := range s.Primary {
		if err := checkMetric(metric, study.Cells); err != nil {
			return result.Study{}, fmt.Errorf("study %s: primary: %w", s.Name, err)
		}
	}
	if err := CheckBlocks(study); err != nil && !s.Exploratory {
		return result.Study{}, fmt.Errorf("study %s: %w", s.Name, err)
	}
	study.Order = s.slots(byScenario)
	if study.Spec, err = json.Marshal(s); err != nil {
		return result.Study{}, err
	}
	return study, study.Validate()
}

// resolvedConfig is a column of the study.
type resolvedConfig struct {
	name    string
	options engine.Options // before the scenario's needs and defaults
	peer    *peer.Options  // instead of them; before the scenario's needs
	binary  *binary        // instead of this program; it resolves spec's options itself
	spec    ConfigSpec
	twin    bool // repeats the first one
}

func (s Spec) resolveConfigs() ([]resolvedConfig, error) {
	if len(s.Configs) == 0 {
		return nil, errors.New("configs: want at least one")
	}
	var configs []resolvedConfig
	var errs []error
	for i, c := range s.Configs {
		resolved, err := c.resolve()
		if err != nil {
			errs = append(errs, fmt.Errorf("configs[%d]: %w", i, err))
		}
		configs = append(configs, resolved)
	}
	if *s.AA {
		first := configs[0]
		first.twin = true
		configs = append(configs, first)
	}
	return configs, errors.Join(errs...)
}

func (c ConfigSpec) resolve() (resolvedConfig, error) {
	resolved := resolvedConfig{name: c.Name, spec: c}
	if c.Name == "" {
		return resolved, errors.New("want a name")
	}
	var err error
	if c.Binary != "" {
		if resolved.binary, err = openBinary(c.Binary); err == nil {
			_, err = resolved.binary.options(c.base(), c.Set)
		}
		return resolved, err
	}
	var settings []string
	for key, value := range c.Set {
		settings = append(settings, key+"="+value)
	}
	slices.Sort(settings)
	resolved.options, resolved.peer, err = FindOptions(c.base(), settings...)
	return resolved, err
}

func (c ConfigSpec) base() string { return cmp.Or(c.Base, c.Name) }

// FindOptions returns what a named configuration sets, with settings of the form
// key=value put over it: of this module's engine, or, if the second is not nil,
// of a peer. The error names the configurations that exist.
func FindOptions(config string, settings ...string) (engine.Options, *peer.Options, error) {
	if c, ok := peer.FindConfig(config); ok {
		o, err := c.With(settings...)
		return engine.Options{}, &o, err
	}
	c, err := scenario.FindConfig(config)
	if err != nil {
		return engine.Options{}, nil, err
	}
	o, err := c.With(settings...)
	return o, nil, err
}

// ResolvePeer resolves the options of a peer for a run. It refuses a prefault, which would have
// worn off before the peer's process is ready, and so would favour this engine.
func ResolvePeer(o peer.Options, of scenario.Scenario, spec scenario.Spec, p pace.Pacer) (peer.Options, error) {
	if spec.PrefaultBytes > 0 {
		return o, errors.New("prefault: it works for this program only; leave it out where another store is measured")
	}
	return o.Resolve(of.Name, p)
}

// cells makes one cell for each configuration.
func (s Spec) cells(sc ScenarioSpec, configs []resolvedConfig, resources Resources) ([]result.Cell, error) {
	found, err := scenario.Find(sc.Scenario)
	if err != nil {
		return nil, err
	}
	pacer, err := pace.Parse(sc.Rate)
	if err != nil {
		return nil, fmt.Errorf("rate: %w", err)
	}
	pressures, err := pressure.Parse(sc.Pressure)
	if err != nil {
		return nil, err
	}
	if configs, err = sc.only(configs, *s.AA); err != nil {
		return nil, err
	}
	spec := sc.spec(s.Seed)
	warmup, duration := s.lengths(sc, found, pacer)
	if spec.MaxBytes == 0 {
		if spec.MaxBytes, err = Budget(found, spec.Workload, pacer, warmup+duration, resources); err != nil {
			return nil, err
		}
	}
	if err := CheckBudget(found, spec.MaxBytes, resources); err != nil {
		return nil, err
	}
	if time.Duration(sc.Control) >= duration {
		return nil, fmt.Errorf("control is %s, want less than the window of %s", sc.Control, duration)
	}
	var cells []result.Cell
	var errs []error
	for _, c := range configs {
		var setErr error
		spec.Options, setErr = sc.applyOptions(c)
		resolved, err := found.Resolve(spec)
		err = errors.Join(setErr, err)
		if err == nil {
			err = CheckRun(pacer, warmup, duration, resolved.Writers, resources)
		}
		var set any = resolved.Options
		switch {
		case err != nil:
		case c.binary != nil:
			set, err = c.binary.cellOptions(found.Name, c.spec.base(), c.spec.Set, sc.Set)
		case c.peer != nil:
			set, err = ResolvePeer(*c.peer, found, resolved, pacer)
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("configuration %s: %w", c.name, err))
			continue
		}
		cell := result.Cell{
			Name: sc.name() + "." + c.name, Label: c.name,
			Scenario: sc.Scenario, Config: c.name, Pace: pacer.String(), Pressure: pressures.String(),
			WarmupNs: warmup.Nanoseconds(), DurationNs: duration.Nanoseconds(),
		}
		if c.binary != nil {
			cell.Binary = &c.binary.facts
		}
		if c.twin {
			cell.Name += aaSuffix
			cell.Label += " (again)"
		}
		var specErr, optionsErr error
		cell.Spec, specErr = json.Marshal(resolved)
		cell.Options, optionsErr = json.Marshal(set)
		errs = append(errs, specErr, optionsErr)
		cells = append(cells, cell)
	}
	if errors.Join(errs...) == nil {
		cells, err = sc.withControl(cells)
		errs = append(errs, err)
	}
	return cells, errors.Join(errs...)
}

func (sc ScenarioSpec) name() string { return cmp.Or(sc.Name, sc.Scenario) }

func (sc ScenarioSpec) spec(seed uint64) scenario.Spec {
	return scenario.Spec{
		Writers:       sc.Writers,
		MaxBytes:      int64(sc.MaxBytes),
		PrefaultBytes: int64(sc.Prefault),
		Workload: workload.Spec{
			Seed: seed, Body: sc.Size, Compressible: sc.Compressible, Topics: sc.Topics, Queues: sc.Queues,
			Tags: sc.Tags, Keys: sc.Keys, KeysPerMessage: sc.KeysPerMessage, UniqueKeys: sc.UniqueKeys,
		},
	}
}

// lengths are warm-up and window of a run of a scenario: its own, else the study's,
// else the default warm-up for that kind of load.
func (s Spec) lengths(sc ScenarioSpec, of scenario.Scenario, p pace.Pacer) (warmup, duration time.Duration) {
	switch own := cmp.Or(sc.Warmup, s.Warmup); own {
	case nil:
		warmup = DefaultWarmup(of, p)
	default:
		warmup = time.Duration(*own)
	}
	return warmup, time.Duration(cmp.Or(sc.Duration, s.Duration))
}

// DefaultWarmup is the warm-up of a run that does not set one. It is short in a closed loop,
// which uses its byte budget up in a second. Scenarios with slow operations have none: an
// operation that began in it could take all of the window and count nowhere.
func DefaultWarmup(of scenario.Scenario, p pace.Pacer) time.Duration {
	switch {
	case of.Slow:
		return 0
	case pace.IsClosed(p):
		return 100 * time.Millisecond
	}
	return time.Second
}

// comparisons sets each cell against the first one of its scenario.
func comparisons(cells []result.Cell, control Duration) []result.Comparison {
	var out []result.Comparison
	for _, c := range cells[1:] {
		against := result.Comparison{Kind: result.Claim, A: cells[0].Name, B: c.Name}
		switch {
		case strings.HasSuffix(c.Name, aaSuffix):
			against.Kind = result.AA
		case strings.HasSuffix(c.Name, controlSuffix):
			against.Kind, against.InjectedNs = result.Control, time.Duration(control).Nanoseconds()
		}
		out = append(out, against)
	}
	return out
}

// withControl adds the cell of the control to those of a scenario.
func (sc ScenarioSpec) withControl(cells []result.Cell) ([]result.Cell, error) {
	if sc.Control == 0 || len(cells) == 0 {
		return cells, nil
	}
	delayed := cells[0]
	if delayed.Binary != nil || peer.Has(delayed.Options) {
		return nil, fmt.Errorf("control: a delay can be added to operations of this program only, and %s is another", delayed.Label)
	}
	delayed.Name += controlSuffix
	delayed.Label += " (delayed)"
	return append(cells, delayed), nil
}

// defaultPrimary is the p99.9 of what a scenario is about: of its own time, or of the
// service time where that operation is one within others.
func defaultPrimary(sc ScenarioSpec) string {
	found, err := scenario.Find(sc.Scenario)
	switch {
	case err != nil:
		return result.Tag(sc.Scenario, result.Service) + ".p99.9"
	case found.Primary == found.Ops[0]:
		return result.Tag(found.Primary, result.Own) + ".p99.9"
	}
	return result.Tag(found.Primary, result.Service) + ".p99.9"
}

// only picks the configurations that run the scenario, in the order in which it
// names them. The first of them is the one that runs twice, if there is another to
// compare it with.
func (sc ScenarioSpec) only(configs []resolvedConfig, twin bool) ([]resolvedConfig, error) {
	if len(sc.Only) == 0 {
		return configs, nil
	}
	var picked []resolvedConfig
	var errs []error
	for _, name := range sc.Only {
		i := slices.IndexFunc(configs, func(c resolvedConfig) bool { return c.name == name })
		if i < 0 {
			errs = append(errs, fmt.Errorf("only: configuration %q is none of the study's", name))
			continue
		}
		picked = append(picked, configs[i])
	}
	if twin && len(errs) == 0 && len(picked) > 1 {
		again := picked[0]
		again.twin = true
		picked = append(picked, again)
	}
	return picked, errors.Join(errs...)
}

// over puts the scenario's options over those of a configuration.
func (sc ScenarioSpec) applyOptions(c resolvedConfig) (engine.Options, error) {
	if c.peer != nil && len(sc.Set) > 0 {
		return c.options, errors.New("set: the options of a scenario are this engine's, and the configuration is of a peer")
	}
	options := c.options
	if c.binary != nil {
		return options, nil
	}
	var errs []error
	for _, key := range slices.Sorted(maps.Keys(sc.Set)) {
		errs = append(errs, scenario.Set(&options, key, sc.Set[key]))
	}
	return options, errors.Join(errs...)
}

// slots draws the order: in each block every cell once, the configurations of
// one scenario next to each other, both in balanced order.
func (s Spec) slots(cells [][]result.Cell) []result.Slot {
	scenarios := order(rand.New(rand.NewPCG(s.Seed, 0)), len(s.Scenarios), s.Blocks)
	configs := make([][][]int, len(s.Scenarios))
	for i := range configs {
		configs[i] = order(rand.New(rand.NewPCG(s.Seed, uint64(i)+1)), len(cells[i]), s.Blocks)
	}
	var slots []result.Slot
	for b := range s.Blocks {
		position := 0
		for _, i := range scenarios[b] {
			for _, j := range configs[i][b] {
				position++
				slots = append(slots, result.Slot{Block: b + 1, Position: position, Cell: cells[i][j].Name})
			}
		}
	}
	return slots
}
