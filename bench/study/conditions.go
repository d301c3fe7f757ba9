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
	Name     string        `yaml:"name"`
	Disk     string        `yaml:"disk"`
	Workload workloadField `yaml:"workload"`
	TryRate  float64       `yaml:"tryRate" check:"rate,positive"`
	Pressure string        `yaml:"pressure"`

	workload workload.Spec    `yaml:"-"`
	pressure machine.Pressure `yaml:"-"`
}

// setConditions validates the conditions of a study file that is in the directory dir.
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
		s.conditions = append(s.conditions, c)
		names = append(names, c.Name)
	}
	for _, c := range s.Configs {
		for _, name := range c.In {
			if !slices.Contains(names, name) {
				errs = append(errs, fmt.Errorf("configuration %s runs in %q, want one of %q", c.Name, name, names))
			}
		}
	}
	return errors.Join(errs...)
}

// in returns s with the changes that one of its conditions makes.
func (s Spec) in(c condition) Spec {
	s.conditions = nil
	s.Pressure = cmp.Or(c.pressure, s.Pressure)
	if c.Disk != "" {
		s.Disks = []string{c.Disk}
	}
	if c.Workload != (workloadField{}) {
		if c.workload.NeedsLadder() {
			c.workload.Rate = s.Workload.Rate
		}
		s.Workload = c.workload
	}
	if c.TryRate > 0 {
		s.SetRates(nil)
		s.TryRate = c.TryRate
	}
	s.Configs = slices.DeleteFunc(slices.Clone(s.Configs), func(config Config) bool {
		return len(config.In) > 0 && !slices.Contains(config.In, c.Name)
	})
	return s
}

// planConditions replaces the disks of p, the plan of s, with one for each condition in which any
// configuration runs.
func (s Spec) planConditions(p *result.Study, o Options) error {
	p.Disks = nil
	p.Hold = 0
	p.Blocks = cmp.Or(s.Blocks, latencyBlocks)
	for _, c := range s.conditions {
		variant := s.in(c)
		if len(variant.Configs) == 0 {
			continue
		}
		own, err := variant.plan(p.Machine, o)
		if err != nil {
			return fmt.Errorf("condition %s: %w", c.Name, err)
		}
		severalRates := own.Hold > 0 || len(variant.Workload.Loads(nil)) > 1
		if severalRates || len(own.Disks) > 1 {
			return fmt.Errorf("condition %s: got several disks or rates, want one of each", c.Name)
		}
		p.AddNotes(own)
		d := own.Disks[0]
		d.Condition = asCondition(c.Name, own)
		if len(p.On(d).Configs) > 0 { // checkLocking may have removed them from p
			p.Disks = append(p.Disks, d)
		}
	}
	return nil
}

// asCondition returns the parts of a plan that can differ between conditions.
func asCondition(name string, p result.Study) result.Condition {
	c := result.Condition{Name: name, Workload: p.Workload, Pressure: p.Pressure, TryRate: p.TryRate}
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
	tryRate  float64
}

// setupsOf returns a setup for each disk of a plan.
func setupsOf(plan result.Study) (setups []setup, err error) {
	for i, d := range plan.Disks {
		own := plan.On(d)
		s := setup{Disk: &plan.Disks[i], tryRate: own.TryRate}
		s.pressure, err = machine.ParsePressure(own.Pressure)
		workloadErr := json.Unmarshal(own.Workload.Definition, &s.workload)
		if err := errors.Join(err, workloadErr); err != nil {
			return nil, err
		}
		setups = append(setups, s)
	}
	return setups, nil
}

// identify records in a run on d where it belongs in its study.
func (d setup) identify(run *result.Run, s store, block int) {
	run.Config = s.name
	run.Disk = d.Name
	run.Condition = d.Condition.Name
	run.Block = block
}
