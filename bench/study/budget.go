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

// RoomAt measures the room for a run below dir, or below the nearest parent of
// it that exists.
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
			return Resources{}, errors.New("free space is not known")
		}
		dir = parent
	}
}

// Budget is the byte budget of a run that does not give one. In an open loop it
// is what the schedule will write, with a twentieth to spare; a disk that
// would be more than half full of it is an error. A closed loop takes the
// scenario's default, cut to half of the disk and a quarter of the memory, so
// that it does not measure paging, and then to a power of two, so that two runs on one
// machine have the same and can be compared; so does a scenario that only reads, whose
// budget is what it reads from. A scenario that takes old files down writes more
// than the disk holds, so neither limits it.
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
		return 0, fmt.Errorf("rate %s for %s writes %d MiB, more than half of the %d MiB that are free; want a shorter run, a lower rate or a maxBytes at which it may end",
			p, length, need>>20, resources.Disk>>20)
	}
	return need, nil
}

// CheckBudget returns an error if the disk has no room for the byte budget of a scenario that
// creates all of it before the run: one that reads, or a baseline.
func CheckBudget(s scenario.Scenario, bytes int64, resources Resources) error {
	if (s.Reads || !s.Engine) && bytes > resources.Disk {
		return fmt.Errorf("%s creates its byte budget of %s beforehand, and %s are free; want a smaller one", s.Name, host.Size(bytes), host.Size(resources.Disk))
	}
	return nil
}

// WriterBytes is about what the histograms of one writer take, once for the whole window and
// once for each stage of the schedule.
const WriterBytes = 1 << 20

// shortestWindow is the unit of time in the files of a result.
const minWindow = time.Millisecond

// CheckRun returns an error for a run that would measure nothing, since no operation is
// due in its window, or paging, since its writers' histograms take more than a quarter of
// the memory.
func CheckRun(p pace.Pacer, warmup, duration time.Duration, writers int, resources Resources) error {
	if duration < minWindow {
		return fmt.Errorf("duration %s: no operation may begin in so short a window; want at least %s", duration, minWindow)
	}
	if !pace.IsClosed(p) && pace.Count(p, warmup) == pace.Count(p, warmup+duration) {
		return fmt.Errorf("rate %s: no operation is due in the %s after %s of warm-up; want a higher rate or a longer run", p, duration, warmup)
	}
	sets := 1 + len(pace.Stages(p, warmup, warmup+duration))
	if need := int64(writers) * int64(sets) * WriterBytes; resources.Memory > 0 && need > resources.Memory/4 {
		return fmt.Errorf("%d writers take %d MiB for their histograms, more than a quarter of the %d MiB of memory that are available; want fewer",
			writers, need>>20, resources.Memory>>20)
	}
	return nil
}
