package study

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"commitlab/bench/machine"
	"commitlab/bench/result"
	"commitlab/bench/workload"
)

// A condition is a variation of a study. Each field that is set replaces that of the study.
type condition struct {
	Name     string         `yaml:"name"`
	Workload workloadField  `yaml:"workload"`
	Rate     workload.Rates `yaml:"rate"`
	Pressure string         `yaml:"pressure"`

	workload workload.Spec    `yaml:"-"`
	pressure machine.Pressure `yaml:"-"`
}

// setConditions validates the conditions of a study file, loads their workloads, and adds them to
// s. It also checks that the configurations refer only to these conditions. Relative paths start at
// dir.
func (s *Spec) setConditions(conditions []condition, dir string) error {
	var names []string
	var errs []error
	for _, c := range conditions {
		var workloadErr, pressureErr error
		c.workload, workloadErr = c.Workload.load(dir)
		c.pressure, pressureErr = machine.ParsePressure(c.Pressure)
		if err := errors.Join(checkName(c.Name), workloadErr, pressureErr); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", c.Name, err))
		} else if slices.Contains(names, c.Name) {
			errs = append(errs, fmt.Errorf("%s is listed twice", c.Name))
		}
		// Keep even an invalid condition, so that references to it cause no further errors.
		s.conditions = append(s.conditions, c)
		names = append(names, c.Name)
	}
	for _, config := range s.Configs {
		for _, name := range config.In {
			if !slices.Contains(names, name) {
				errs = append(errs, fmt.Errorf("configuration %s runs in %q, want one of %q", config.Name, name, names))
			}
		}
	}
	return errors.Join(errs...)
}

// withCondition returns a copy of s with the overrides of the condition c, and with only the
// configurations that run in c.
func (s Spec) withCondition(c condition) Spec {
	s.conditions = nil // the copy is planned like a study without conditions
	s.Pressure = cmp.Or(c.pressure, s.Pressure)
	if c.Workload != (workloadField{}) { // the condition has a workload of its own
		if c.workload.NeedsLadder() { // it has no rates, so it inherits those of the study
			c.workload.Rate = s.Workload.Rate
		}
		s.Workload = c.workload
	}
	if len(c.Rate) > 0 {
		s.SetRates(c.Rate)
	}
	var configs []Config
	for _, config := range s.Configs {
		runsInAll := len(config.In) == 0
		if runsInAll || slices.Contains(config.In, c.Name) {
			configs = append(configs, config)
		}
	}
	s.Configs = configs
	return s
}

// planConditions adds the conditions of s to its plan. A condition is a variation of the study,
// such as another workload or more pressure. Each is planned like a study of its own, and becomes
// one entry of plan.Disks. These entries replace the study's own disks.
//
// A condition in which no configuration runs is left out.
func (s Spec) planConditions(plan *result.Study, o Options) error {
	plan.Disks = nil
	plan.HoldDuration = 0 // a condition has one rate, so there is no search for the highest
	plan.Blocks = cmp.Or(s.Blocks, singleRateBlocks)
	for _, c := range s.conditions {
		variant := s.withCondition(c)
		if len(variant.Configs) == 0 {
			continue
		}
		variantPlan, err := variant.plan(plan.Machine, o)
		if err != nil {
			return fmt.Errorf("condition %s: %w", c.Name, err)
		}
		searchesForRate := variantPlan.HoldDuration > 0
		severalRates := searchesForRate || len(variant.Workload.StepLoads(nil)) > 1
		if severalRates || len(variantPlan.Disks) > 1 {
			return fmt.Errorf("condition %s: got several disks or rates, want one of each", c.Name)
		}
		plan.AddNotes(variantPlan)
		disk := variantPlan.Disks[0]
		disk.Condition = asCondition(c.Name, variantPlan)
		// If mlock is not allowed, the plan may have lost all configurations of this condition.
		if len(plan.ForDisk(disk).Configs) > 0 {
			plan.Disks = append(plan.Disks, disk)
		}
	}
	return nil
}

// asCondition returns the parts of a plan that can differ between conditions.
func asCondition(name string, p result.Study) result.Condition {
	c := result.Condition{Name: name, Workload: p.Workload, Pressure: p.Pressure}
	for _, config := range p.Configs {
		c.Configs = append(c.Configs, config.Name)
	}
	return c
}

// A setup is what all runs on one disk of a plan have in common.
type setup struct {
	*result.Disk
	workload workload.Spec
	pressure machine.Pressure
}

// setupsOf decodes the workload and the pressure that apply on each disk of a plan. Each setup
// points into plan.Disks, so changing its steps changes the plan.
func setupsOf(plan result.Study) (setups []setup, err error) {
	for i, d := range plan.Disks {
		diskPlan := plan.ForDisk(d) // the plan with this disk's overrides, if any
		s := setup{Disk: &plan.Disks[i]}
		var pressureErr error
		s.pressure, pressureErr = machine.ParsePressure(diskPlan.Pressure)
		workloadErr := json.Unmarshal(diskPlan.Workload.Definition, &s.workload)
		if err := errors.Join(pressureErr, workloadErr); err != nil {
			return nil, err
		}
		setups = append(setups, s)
	}
	return setups, nil
}

// labelRun sets the configuration, disk, condition and block of a run.
func (d setup) labelRun(run *result.Run, s store, block int) {
	run.Config = s.name
	run.Disk = d.Name
	run.Condition = d.Condition.Name
	run.Block = block
}
