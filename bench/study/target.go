package study

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"commitlab/bench/generator"
	"commitlab/bench/internal/human"
	"commitlab/bench/result"
	"commitlab/bench/target/remoting"
)

// SelectTarget replaces the configurations of s with the broker that is running at an address.
func (s *Spec) SelectTarget(address string) {
	s.Configs = []Config{{Name: safeName(address), Target: address}}
}

// checkTarget validates a configuration that has a target.
func (c Config) checkTarget() error {
	if _, port, err := net.SplitHostPort(c.Target); err != nil || port == "" {
		return fmt.Errorf("target: got %q, want HOST:PORT, such as 127.0.0.1:10911", c.Target)
	}
	if c.Base != "" || c.Conf != "" || len(c.Command) > 0 || len(c.Set) > 0 {
		return errors.New("target cannot be combined with base, conf, command or set, because the lab does not change a running broker")
	}
	return nil
}

// confirmTargets asks for permission to load each running broker of the plan.
func (r *runner) confirmTargets() error {
	for _, c := range r.plan.Configs {
		switch {
		case c.Target == "":
			continue
		case r.plan.Pressure != "" || slices.ContainsFunc(r.plan.Disks, func(d result.Disk) bool { return d.Key() != "" }):
			return InputError{fmt.Errorf("configuration %s: a running broker cannot be given pressure, conditions or an emulated disk", c.Name)}
		case r.Confirm == nil:
			return InputError{fmt.Errorf("configuration %s: this command does not load a running broker", c.Name)}
		}
		if err := r.Confirm(r.describeLoad(c.Target)); err != nil {
			return err
		}
	}
	return nil
}

// describeLoad says what the study will do to the broker at an address.
func (r *runner) describeLoad(address string) string {
	w := &r.setups[0].workload
	runs, steps := r.plan.Blocks, r.plan.Disks[0].Steps
	if len(steps) == 0 {
		steps = w.Loads(nil)
	}
	var rates []string
	for _, step := range steps {
		rates = append(rates, fmt.Sprintf("%.0f/s for %v", step.Offered, step.Duration))
	}
	if len(steps) == 0 {
		runs, rates = runs+1, []string{"rates that rise until the broker is too slow or rejects messages"} // with the pilot
	}
	holds := ""
	if r.plan.Hold > 0 {
		holds = fmt.Sprintf("\n  - then holds rates below and above that one for up to %v, some of which will overload the broker,", generator.SearchTime(r.plan.Hold))
	}
	return fmt.Sprintf(`This will load the broker at %[1]s, and may make it reject the messages of other clients.
Workload: %[2]s
Runs: %[3]d. Each of them
  - creates topics (%[5]d) and consumer groups (%[6]d) with the names %[4]s<random>-<number>,
  - writes %[7]s of messages as fast as the broker takes them,
  - warms up, offers %[8]s, and stops at the first step that fails,%[9]s
  - removes those topics and groups. Their messages use disk space until the broker's log expires.
`, address, r.plan.Workload.Summary, runs, remoting.NamePrefix, w.Topics, max(len(w.Groups), 1), human.Size(int64(w.Log)), strings.Join(rates, ", "), holds)
}
