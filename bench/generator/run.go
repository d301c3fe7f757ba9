package generator

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"commitlab/bench/machine"
	"commitlab/bench/result"
	"commitlab/bench/target"
	"commitlab/bench/workload"
)

// A Plan describes one run.
type Plan struct {
	Workload   workload.Spec // resolved
	Seed       uint64
	Program    target.Program
	Dir        string // for the store; it must be empty, and the caller removes it
	StderrPath string // file for the store's standard error, or "" to discard it
	// EmulatedDiskUsage returns the usage of the emulated disk that holds Dir. It is nil for a real
	// disk.
	EmulatedDiskUsage func() result.DiskUsage

	MemoryLimit int64 // for the store and its page cache, in bytes; 0 for none
	Evict       bool  // apply MemoryLimit with a machine.Evictor in the store, instead of a cgroup
	Pressure    machine.Pressure
	Objective   result.Objective
	// Steps is the load. The warm-up has the rates of the first step.
	Steps []result.Load
	// MinHoldTime, if not 0, makes Run search for the highest rate after the steps, with holds of
	// at least this duration.
	MinHoldTime time.Duration

	// Interval is the length of the intervals of the latency log. The default is a sixth of each
	// step, and at most a second.
	Interval time.Duration
	// Timeout is how long the store may make no progress before it counts as hung. Default: 30s.
	Timeout time.Duration

	Ready    func(pid int)      // if not nil, is called after the warm-up
	Finished func()             // if not nil, is called by Run after the steps that follow Ready, even if one fails
	Progress func(doing string) // if not nil, is told what the run does next
	// Watch, if not nil, gets two snapshots a second. The generator waits for it, as for Progress.
	Watch func(Snapshot)
	// Record, if not nil, gets each period after the warm-up, with a shallow copy of the run so
	// far. The run then does not keep its periods. Record is called on another goroutine, and may
	// be slow.
	Record func(runSoFar *result.Run, p result.Period)
}

// Run executes a plan. Failures and interruptions are reported in the status of the run, which
// keeps the steps up to that point. If the steps are a ladder of rising load, they end when the
// store is overloaded or has failed two steps in a row. On a broker that was already running, the
// steps end at the first that fails.
func Run(ctx context.Context, plan Plan) *result.Run {
	s, err := start(ctx, plan)
	if err != nil {
		return s.Close(ctx, err)
	}
	err = s.runSteps(ctx)
	if err == nil && plan.MinHoldTime > 0 {
		err = s.searchHighestRate(ctx)
	}
	if plan.Finished != nil {
		plan.Finished()
	}
	return s.Close(ctx, err)
}

// runSteps performs the plan's steps. If their load keeps rising, or if the store is a remote
// broker, it skips the remaining steps once the store is past its capacity.
func (s *Session) runSteps(ctx context.Context) error {
	mayStopEarly := isLadder(s.plan.Steps) || s.run.Store.Remote
	for _, load := range s.plan.Steps {
		s.reportProgress(fmt.Sprintf("%.0f appends/s", load.Offered))
		if _, err := s.Step(ctx, load); err != nil {
			return err
		}
		if mayStopEarly && s.pastCapacity() {
			break
		}
	}
	return nil
}

// isLadder reports whether each step offers more load than the one before.
func isLadder(steps []result.Load) bool {
	for i := 1; i < len(steps); i++ {
		previous, step := steps[i-1], steps[i]
		falls := step.Offered < previous.Offered || step.CatchUpOffered < previous.CatchUpOffered
		same := step.Offered+step.CatchUpOffered == previous.Offered+previous.CatchUpOffered
		if falls || same {
			return false
		}
	}
	return true
}

// pastCapacity reports whether the steps so far show that a higher load would fail. One failed step
// is usually not enough, because a short stall can cause it. The last step must show a lasting
// overload, or be the second failure in a row. Only on a remote broker is any failure enough.
func (s *Session) pastCapacity() bool {
	steps := s.run.Steps
	limit := s.plan.Objective
	last := &steps[len(steps)-1]
	if s.run.Store.Remote {
		return !last.MetObjective
	}
	// In a lasting overload, even the median latency exceeds the limit.
	missedRate := last.Achieved < result.MinAchievedShare*last.Offered
	appendsOverloaded := last.Latency[result.Append].P50 > limit.PutP99 && missedRate
	dispatchOverloaded := last.Latency[result.Dispatch].P50 > limit.EndToEndP99
	failedTwice := !last.MetObjective && len(steps) > 1 && !steps[len(steps)-2].MetObjective
	return appendsOverloaded || dispatchOverloaded || failedTwice
}

const (
	pilotStepDuration = 400 * time.Millisecond
	// The pilot starts at this share of the rate at which the log was filled.
	pilotStartShare = 1.0 / 8
)

// Pilot estimates the highest append rate of a store within the objective, from short steps that
// double the rate. The plan must have one step, of which only the catch-up rate is used. The
// estimate is 0 if the store failed before any step ended.
func Pilot(ctx context.Context, plan Plan) (rate float64, run *result.Run) {
	load := result.Load{
		Duration:       min(pilotStepDuration, time.Duration(plan.Workload.Duration)),
		CatchUpOffered: plan.Steps[0].CatchUpOffered,
	}
	s, err := openAndFill(ctx, plan)
	if err != nil {
		return 0, s.Close(ctx, err)
	}
	load.Offered = pilotStartShare * s.fillRate
	if err := s.warmUp(ctx, load); err != nil {
		return 0, s.Close(ctx, err)
	}
	for {
		if _, err := s.Step(ctx, load); err != nil {
			return rate, s.Close(ctx, err)
		}
		rate = updateEstimate(rate, s.run.Steps)
		if s.pastCapacity() {
			return rate, s.Close(ctx, nil)
		}
		load.Offered *= 2
	}
}

// updateEstimate revises Pilot's estimate of the highest append rate that meets the objective.
// Pilot calls it after each step, with the previous estimate and all steps so far. Each step has
// offered twice the rate of the one before.
func updateEstimate(estimate float64, steps []result.Step) float64 {
	last := steps[len(steps)-1]
	sustained := min(last.Achieved, last.Dispatched)
	switch {
	case last.MetObjective || len(steps) == 1:
		return sustained
	case steps[len(steps)-2].MetObjective:
		// The previous step passed and the last one failed, so the highest rate lies between them.
		geometricMean := math.Sqrt(estimate * sustained)
		return max(estimate, geometricMean)
	case len(steps) == 2:
		// Both steps failed. A stall may have made the first estimate too low, so also consider the
		// second step's result, scaled down to the first step's load.
		return max(estimate, sustained/2)
	}
	return estimate
}

const (
	// These bound the ratio of the rates of two consecutive steps. Far past its knee a store may
	// collapse, so a wider gap would say little about where the knee is.
	minFactor, maxFactor = 1.5, 2.0
	// A ladder starts this far below the lowest estimate, to show the latency before the knee. The
	// short steps of the pilot can overestimate the rate by a factor of two.
	ladderStartDivisor = 4.0
	// If the estimates differ widely, the factor grows so that about this many steps reach the
	// highest.
	ladderSteps = 5
	// Steps above the highest estimate cost nothing unless a store gets there.
	ladderExtraSteps = 4
)

// Ladder returns rising append rates for the steps of a study. Its input is Pilot's estimate of the
// highest rate of each store. The rates start below the lowest estimate, and grow by a constant
// factor until they are well above the highest. For example, the estimate 1000 gives 250, 380, 560
// and so on, up to 4300. Ladder returns nil if no estimate is positive.
func Ladder(estimates []float64) (rates []float64) {
	estimates = slices.DeleteFunc(slices.Clone(estimates), func(r float64) bool { return r <= 0 })
	if len(estimates) == 0 {
		return nil
	}
	firstRate := slices.Min(estimates) / ladderStartDivisor
	highestEstimate := slices.Max(estimates)
	// Aim to reach the highest estimate in step number ladderSteps.
	factor := math.Pow(highestEstimate/firstRate, 1.0/(ladderSteps-1))
	factor = min(max(factor, minFactor), maxFactor)
	rateLimit := highestEstimate * math.Pow(factor, ladderExtraSteps)
	for rate := firstRate; rate < rateLimit; rate *= factor {
		rates = append(rates, roundTo(rate, 2))
	}
	return rates
}
