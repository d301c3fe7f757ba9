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

func (s Spec) hasRunningBroker() bool {
	return slices.ContainsFunc(s.Configs, func(c Config) bool { return c.Target != "" })
}

// checkTarget validates a configuration that has a target.
func (c Config) checkTarget() error {
	if _, port, err := net.SplitHostPort(c.Target); err != nil || port == "" {
		return fmt.Errorf("target: got %q, want HOST:PORT, such as 127.0.0.1:10911", c.Target)
	}
	startsStore := c.Base != "" || c.Conf != "" || len(c.Command) > 0
	if startsStore || len(c.Set) > 0 || c.Workload != nil {
		return errors.New("target cannot be combined with base, conf, command, set or workload, " +
			"because the lab does not change a running broker")
	}
	return nil
}

// confirmBrokerLoad asks the user for permission to send load to each broker of the plan that is
// already running. It fails without asking if r.ConfirmLoad is nil, or if the plan needs control
// over the broker's machine, as an emulated disk does.
func (r *runner) confirmBrokerLoad() error {
	hasOtherDisks := slices.ContainsFunc(r.plan.Disks, func(d result.Disk) bool { return !isRealDisk(d) || d.HasCondition() })
	for _, c := range r.plan.Configs {
		switch {
		case c.Target == "": // not a running broker
			continue
		case r.plan.PressureOf(c.Name) != "" || hasOtherDisks:
			return InputError{fmt.Errorf(
				"configuration %s: a running broker cannot be given pressure or another disk", c.Name)}
		case r.ConfirmLoad == nil:
			return InputError{fmt.Errorf("configuration %s: this command does not load a running broker", c.Name)}
		}
		if err := r.ConfirmLoad(r.describeLoad(c.Target)); err != nil {
			return err
		}
	}
	return nil
}

// describeLoad says what the study will do to the broker at an address.
func (r *runner) describeLoad(address string) string {
	var text strings.Builder
	fmt.Fprintf(&text, "This will load the broker at %s, and may make it reject the messages of other clients.\n", address)
	for _, d := range r.plan.Disks { // one for each value of a varied field
		r.describeRuns(&text, d)
	}
	return text.String()
}

// describeRuns writes what the runs of one condition do to a broker.
func (r *runner) describeRuns(text *strings.Builder, d result.Disk) {
	w := r.workloads[d.Key()]
	runs := r.plan.Blocks
	steps := d.Steps
	if len(steps) == 0 { // only a resumed plan has its steps already
		steps = w.StepLoads(nil)
	}
	var rates []string
	for _, step := range steps {
		rates = append(rates, fmt.Sprintf("%.0f/s for %v", step.Offered, step.Duration))
	}
	if len(steps) == 0 { // the workload gives no rates, so a pilot run will find them
		runs++
		rates = []string{"rates that rise until the broker is too slow or rejects messages"}
	}
	line := func(format string, args ...any) { fmt.Fprintf(text, format+"\n", args...) }
	line("Workload: %s", r.plan.On(d).Workload.Summary)
	line("Runs: %d. Each of them", runs)
	line("  - creates topics (%d) and consumer groups (%d) with the names %s<random>-<number>,",
		w.Topics, max(len(w.Groups), 1), remoting.NamePrefix)
	line("  - writes %s of messages as fast as the broker takes them,", human.Size(int64(w.LogSize)))
	line("  - warms up, offers %s, and stops at the first step that fails,", strings.Join(rates, ", "))
	if r.plan.HoldDuration > 0 { // the runs search for the highest rate
		line("  - then holds rates below and above that one for up to %v, some of which will overload the broker,",
			generator.SearchTime(r.plan.HoldDuration))
	}
	line("  - removes those topics and groups. Their messages use disk space until the broker's log expires.")
}
