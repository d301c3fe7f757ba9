package study

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"commitlab/bench/internal/human"
	"commitlab/bench/result"
	"commitlab/bench/workload"
)

// SetSweep makes s vary a field of its workload. The text has the form FIELD=A,B,C.
func (s *Spec) SetSweep(text string) (err error) {
	field, values, found := strings.Cut(text, "=")
	if !found {
		return fmt.Errorf("got %q, want a field of the workload and its values, such as size=100B,1KiB,16KiB", text)
	}
	s.Sweep, err = workload.ParseSweep(strings.TrimSpace(field), strings.Split(values, ","))
	return err
}

// sweepField is the field "vary" of a study file: a mapping from one field to its values, or the
// text of the flag.
type sweepField struct {
	text   string
	values map[string][]string
}

// UnmarshalYAML decodes a string or a mapping.
func (f *sweepField) UnmarshalYAML(decode func(any) error) error {
	if decode(&f.text) == nil {
		return nil
	}
	return decode(&f.values)
}

func (f *sweepField) apply(s *Spec) (err error) {
	if f.values == nil {
		return s.SetSweep(f.text)
	}
	if len(f.values) != 1 {
		return fmt.Errorf("got %d fields, want one, as in {size: [100B, 1KiB, 16KiB]}", len(f.values))
	}
	for field, values := range f.values {
		s.Sweep, err = workload.ParseSweep(field, values)
	}
	return err
}

// workloads returns the resolved workload at each value of the sweep, or else the only one.
func (s Spec) workloads() (all []workload.Spec, err error) {
	if s.Sweep.Field == "" {
		w, err := s.Workload.Resolve()
		if err != nil {
			return nil, fmt.Errorf("workload: %w", err)
		}
		return []workload.Spec{w}, nil
	}
	var errs []error
	for _, v := range s.Sweep.Values {
		w, err := s.Sweep.Apply(s.Workload, v)
		all, errs = append(all, w), append(errs, atValue(v, err))
	}
	return all, errors.Join(errs...)
}

// atValue adds to an error the value at which it occurs.
func atValue(v result.Value, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("cannot run %s: %w", v, err)
}

// planSweep replaces each disk of p with one for each value, given the workload at each.
func (s Spec) planSweep(p *result.Study, workloads []workload.Spec) error {
	if s.Sweep.Field == "" {
		return nil
	}
	if err := s.checkSweep(workloads[0]); err != nil {
		return fmt.Errorf("cannot vary %s: %w", s.Sweep.Field, err)
	}
	var conditions []*result.Varied
	var errs []error
	for i, v := range s.Sweep.Values {
		varied, err := s.conditionAt(p, v, workloads[i])
		conditions, errs = append(conditions, varied), append(errs, atValue(v, err))
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	disks := p.Disks
	p.Disks = nil
	for _, d := range disks {
		for _, d.Varied = range conditions {
			p.Disks = append(p.Disks, d)
		}
	}
	return nil
}

// checkSweep returns an error if the field would not be the one thing that changes along a curve.
func (s Spec) checkSweep(w workload.Spec) error {
	field := s.Sweep.Field
	if steps := len(w.StepLoads(nil)); steps > 1 {
		return fmt.Errorf("the load already varies in %d steps; choose one rate with --rate", steps)
	}
	if len(w.Steps) == 1 {
		step := w.Steps[0]
		if field == "duration" && step.Duration != 0 || field == "catchUp" && step.CatchUpRate != nil {
			return errors.New("the workload's step has its own; remove it there")
		}
	}
	for _, c := range s.Configs {
		switch {
		case c.Workload != nil && c.Workload.Sets(field):
			return fmt.Errorf("the configuration %s has its own; remove it there", c.Name)
		case c.Target != "" && slices.Contains([]string{"memory", "file", "producers"}, field):
			return fmt.Errorf("the running broker %s has its own", c.Name)
		}
	}
	return nil
}

// conditionAt returns the condition of the runs at a value, and adds their notes to p.
func (s Spec) conditionAt(p *result.Study, v result.Value, w workload.Spec) (*result.Varied, error) {
	described, err := describeWorkload(w)
	varied := &result.Varied{Value: v, Workload: described}
	for _, c := range s.Configs {
		resolved, notes, err := c.resolve(w)
		if err == nil {
			err = c.checkMessageFits(w)
		}
		if err != nil { // the other configurations may well repeat it
			return varied, fmt.Errorf("configuration %s: %w", c.Name, err)
		}
		if resolved.Workload != nil {
			if varied.ConfigWorkloads == nil {
				varied.ConfigWorkloads = map[string]result.Workload{}
			}
			varied.ConfigWorkloads[c.Name] = *resolved.Workload
		}
		p.Notes = result.AppendNew(p.Notes, notes...)
	}
	return varied, err
}

// checkMessageFits returns an error if a built-in store would reject the puts of w for their size.
func (c Config) checkMessageFits(w workload.Spec) error {
	const defaultMaxBodyBytes = 4 << 20 // of the Go store and of RocketMQ
	if c.Workload != nil {
		w, _ = c.Workload.Apply(w) // resolve has checked it
	}
	base, _ := findBase(c.baseName())
	if base.kind != engineStore && base.kind != javaStore {
		return nil
	}
	hasOwnLimit := c.Set["maxBodyBytes"] != "" || c.Set["maxMessageSize"] != ""
	switch {
	case w.BodySizes.Max() > defaultMaxBodyBytes && !hasOwnLimit:
		return fmt.Errorf("the store accepts messages of at most %s", human.Size(defaultMaxBodyBytes))
	case w.LargestPutBytes() > int64(w.FileSize):
		return fmt.Errorf("a put does not fit in a log file of %s; raise --file-size", human.Size(int64(w.FileSize)))
	}
	return nil
}

// checkMemoryVaries returns an error if p varies a memory limit that would not be in effect.
func checkMemoryVaries(p *result.Study) error {
	variesMemory := func(d result.Disk) bool { return d.Varied != nil && d.Varied.Field == "memory" }
	if !slices.ContainsFunc(p.Disks, variesMemory) {
		return nil
	}
	for _, missing := range p.NotInEffect {
		if missing.Feature == result.MemoryLimit {
			return fmt.Errorf("cannot vary memory: %s; %s", missing.Reason, missing.Remedy)
		}
	}
	return nil
}

// leastCurveValues is the number of values from which a setting gets a curve. Two are a plain pair.
const leastCurveValues = 3

// numbersOf returns the value of each choice of the form KEY=VALUE, if they can form a curve.
func numbersOf(choices []string) (values []result.Value) {
	distinct := map[float64]bool{}
	for _, choice := range choices {
		key, text, _ := strings.Cut(choice, "=")
		v, ok := workload.ParseSetting(key, text)
		if !ok || distinct[v.Number] {
			return nil
		}
		values, distinct[v.Number] = append(values, v), true
	}
	if len(values) < leastCurveValues {
		return nil
	}
	return values
}
