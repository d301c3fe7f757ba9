package study

import (
	"errors"
	"fmt"
	"math/bits"
	"path/filepath"
	"time"

	"commitlab/bench/host"
	"commitlab/bench/pace"
	"commitlab/bench/result"
	"commitlab/bench/scenario"
	"commitlab/bench/workload"
)

// ResourcesAt returns the resources of a run whose store is in dir. If dir does not exist,
// it uses the nearest parent directory that does.
func ResourcesAt(dir string) (Resources, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return Resources{}, err
	}
	for {
		facts := host.Collect(dir)
		if facts.Dir.TotalBytes > 0 {
			return Resources{
				Disk: int64(facts.Dir.AvailableBytes), Memory: int64(facts.AvailableBytes),
				Files: facts.OpenFiles, Mappings: facts.MaxMapCount, InMemory: facts.Dir.FileSystem == "tmpfs",
			}, nil
		}
		parent := filepath.Dir(dir)
		if parent == dir {
			return Resources{}, errors.New("cannot determine the free disk space")
		}
		dir = parent
	}
}

// PlanAt plans the benchmark runs of a study whose stores will be created in dir. It determines the
// available resources, such as free disk space and memory, and passes them to [Spec.Plan]. It also
// records a description of this machine in the Host field of the plan.
func (s Spec) PlanAt(dir string) (result.Study, error) {
	resources, err := ResourcesAt(dir)
	if err != nil {
		return result.Study{}, err
	}
	plan, err := s.Plan(resources)
	plan.Host = host.Collect(ExistingParent(dir))
	return plan, err
}

// Budget returns the default number of bytes that a benchmark run may write before it ends.
//
// With a scheduled rate, the budget is the amount that the schedule will write, plus 5 %. It is an
// error if that exceeds half of the free disk space.
//
// Closed-loop runs and read-only scenarios use the scenario's default. For a read-only scenario,
// the budget is the size of the data set. To avoid paging, the default is capped at half of the
// free disk space and a quarter of the available memory. A capped budget is rounded down to a power
// of two, so that repeated runs get the same value.
func Budget(s scenario.Scenario, w workload.Spec, p pace.Pacer, length time.Duration, resources Resources) (int64, error) {
	if s.Reads || pace.IsClosed(p) {
		most := resources.Disk / 2
		if resources.Memory > 0 {
			most = min(most, resources.Memory/4)
		}
		if most >= s.MaxBytes {
			return s.MaxBytes, nil
		}
		return 1 << max(bits.Len64(uint64(most))-1, 0), nil
	}
	record, err := scenario.RecordBytes(w)
	if err != nil {
		return 0, err
	}
	need := int64(float64(pace.Count(p, length))*record*1.05) + 1<<20
	if need > resources.Disk/2 {
		return 0, fmt.Errorf("rate %s for %s would write %d MiB, more than half of the %d MiB of free disk space; shorten the run, lower the rate or set maxBytes to end the run early",
			p, length, need>>20, resources.Disk>>20)
	}
	return need, nil
}

// CheckBudget returns an error if the disk is too small for the data that a scenario writes during
// setup. Read scenarios, and baselines that do not use the engine, write all their data before the
// measurement.
func CheckBudget(s scenario.Scenario, bytes int64, resources Resources) error {
	if (s.Reads || !s.Engine) && bytes > resources.Disk {
		return fmt.Errorf("scenario %s writes its byte budget of %s before the run, but the disk has only %s free; choose a smaller budget", s.Name, host.Size(bytes), host.Size(resources.Disk))
	}
	return nil
}

// WriterBytes is the approximate size in bytes of one set of latency histograms. Each writer has
// one set for the whole measurement, and one more for each part of a varying load, such as a rate
// step.
const WriterBytes = 1 << 20

// minWindow is the shortest measurement window, which is the time resolution of the result files.
const minWindow = time.Millisecond

// CheckRun returns an error if a benchmark run could not give a useful measurement. That is the
// case if no operation is scheduled during the measurement. It is also the case if the histograms
// need over a quarter of the available memory, which could cause paging.
func CheckRun(p pace.Pacer, warmup, duration time.Duration, writers int, resources Resources) error {
	if duration < minWindow {
		return fmt.Errorf("duration %s is too short to measure an operation; want at least %s", duration, minWindow)
	}
	if !pace.IsClosed(p) && pace.Count(p, warmup) == pace.Count(p, warmup+duration) {
		return fmt.Errorf("at rate %s, no operation is due during the measurement (%s, after a warm-up of %s); use a higher rate or a longer run", p, duration, warmup)
	}
	sets := 1 + len(pace.Stages(p, warmup, warmup+duration))
	if need := int64(writers) * int64(sets) * WriterBytes; resources.Memory > 0 && need > resources.Memory/4 {
		return fmt.Errorf("%d writers need %d MiB for their histograms, more than a quarter of the %d MiB of available memory; use fewer writers",
			writers, need>>20, resources.Memory>>20)
	}
	return nil
}
