package result

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
)

// A Technique is the one difference between the configuration that declares it and another one.
type Technique struct {
	Name string `json:"name" yaml:"name"`
	// TargetMetric is the latency that the technique is meant to lower. In a study with conditions,
	// it is meant for the last one in which its configuration runs.
	TargetMetric Metric `json:"helps" yaml:"helps"`
	// RequiredFeature is the name under which a store reports that the technique is not in effect,
	// if it can.
	RequiredFeature string `json:"needs,omitempty" yaml:"needs"`
	// Exactly one of these names the other configuration, which is without the technique (AddedTo)
	// or has it (RemovedFrom).
	AddedTo     string `json:"added_to,omitempty" yaml:"addedTo"`
	RemovedFrom string `json:"removed_from,omitempty" yaml:"removedFrom"`
}

// OtherConfig returns the name of the configuration to compare with.
func (t *Technique) OtherConfig() string { return cmp.Or(t.AddedTo, t.RemovedFrom) }

// CheckTechniques returns an error for each technique whose effect cannot be evaluated.
func (s *Study) CheckTechniques() error {
	var errs []error
	for _, c := range s.Configs {
		if err := s.checkTechnique(c); err != nil {
			errs = append(errs, fmt.Errorf("configuration %s: technique: %w", c.Name, err))
		}
	}
	return errors.Join(errs...)
}

// checkTechnique validates the technique that c declares, if any. A technique, such as mlock, is
// measured by comparing c with one other configuration. That configuration must exist, and must run
// wherever c does.
func (s *Study) checkTechnique(c Config) error {
	t := c.Technique
	if t == nil {
		return nil
	}
	runsWithoutOther := func(d Disk) bool { return d.RunsConfig(c.Name) && !d.RunsConfig(t.OtherConfig()) }
	hasExactlyOneOther := (t.AddedTo != "") != (t.RemovedFrom != "")
	switch {
	case t.Name == "":
		return errors.New("the name is missing")
	case !slices.Contains(Metrics, t.TargetMetric):
		return fmt.Errorf("helps: got %q, want one of %v", t.TargetMetric, Metrics)
	case !hasExactlyOneOther:
		return errors.New("want either addedTo or removedFrom")
	case t.OtherConfig() == c.Name || s.ConfigIndex(t.OtherConfig()) < 0:
		return fmt.Errorf("it is compared with %q, want another configuration of the study", t.OtherConfig())
	case slices.ContainsFunc(s.Disks, runsWithoutOther):
		return fmt.Errorf("it is compared with %q, which does not run in all of its conditions", t.OtherConfig())
	}
	return nil
}
