package study

import (
	"errors"
	"fmt"
	"math/bits"
	"path/filepath"
	"time"

	"commitlab/bench/host"
	"commitlab/bench/pace"
	"commitlab/bench/scenario"
	"commitlab/bench/workload"
)

// ResourcesAt returns the available memory and the free disk space in dir. If dir does not exist,
// it uses the nearest parent directory that does.
func ResourcesAt(dir string) (Resources, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return Resources{}, err
	}
	for {
		facts := host.Collect(dir)
		if facts.Dir.TotalBytes > 0 {
			return Resources{Disk: int64(facts.Dir.AvailableBytes), Memory: int64(facts.AvailableBytes)}, nil
		}
		parent := filepath.Dir(dir)
		if parent == dir {
			return Resources{}, errors.New("cannot determine the free disk space")
		}
		dir = parent
	}
}

// Budget returns the default byte budget of a run, which is the amount of data after which the run
// ends.
//
// In an open loop, the budget is the amount that the schedule will write, plus 5 %. Budget returns
// an error if that is more than half of the free disk space.
//
// In a closed loop, and in read-only scenarios, where it is the size of the data set, the budget is
// the scenario's default. If that exceeds half of the free disk space or a quarter of the available
// memory, it is reduced to fit, so that the run does not measure paging. The reduced budget is
// rounded down to a power of two, so that repeated runs on one machine get the same budget and can
// be compared.
//
// These limits do not apply to scenarios that delete old files as they write.
func Budget(s scenario.Scenario, w workload.Spec, p pace.Pacer, length time.Duration, resources Resources) (int64, error) {
	if s.Reads || pace.IsClosed(p) {
		if s.Rolling {
			return s.MaxBytes, nil
		}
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
	if need > resources.Disk/2 && !s.Rolling {
		return 0, fmt.Errorf("rate %s for %s would write %d MiB, more than half of the %d MiB of free disk space; shorten the run, lower the rate or set maxBytes to end the run early",
			p, length, need>>20, resources.Disk>>20)
	}
	return need, nil
}

// CheckBudget returns an error if the scenario writes its whole byte budget before the run starts
// and the disk does not have that much free space. Read scenarios and baselines do this.
func CheckBudget(s scenario.Scenario, bytes int64, resources Resources) error {
	if (s.Reads || !s.Engine) && bytes > resources.Disk {
		return fmt.Errorf("scenario %s writes its byte budget of %s before the run, but the disk has only %s free; choose a smaller budget", s.Name, host.Size(bytes), host.Size(resources.Disk))
	}
	return nil
}

// WriterBytes is the approximate memory, in bytes, of one writer's set of histograms. A writer has
// one set for the whole measurement window and one for each stage of the schedule.
const WriterBytes = 1 << 20

// minWindow is the shortest measurement window, which is the time resolution of the result files.
const minWindow = time.Millisecond

// CheckRun returns an error if a run would not give a useful measurement: no operation is scheduled
// in its window, or the writers' histograms need more than a quarter of the available memory and
// could cause paging.
func CheckRun(p pace.Pacer, warmup, duration time.Duration, writers int, resources Resources) error {
	if duration < minWindow {
		return fmt.Errorf("duration %s is too short to measure an operation; want at least %s", duration, minWindow)
	}
	if !pace.IsClosed(p) && pace.Count(p, warmup) == pace.Count(p, warmup+duration) {
		return fmt.Errorf("at rate %s no operation is due in the %s measured after %s of warm-up; use a higher rate or a longer run", p, duration, warmup)
	}
	sets := 1 + len(pace.Stages(p, warmup, warmup+duration))
	if need := int64(writers) * int64(sets) * WriterBytes; resources.Memory > 0 && need > resources.Memory/4 {
		return fmt.Errorf("%d writers need %d MiB for their histograms, more than a quarter of the %d MiB of available memory; use fewer writers",
			writers, need>>20, resources.Memory>>20)
	}
	return nil
}
