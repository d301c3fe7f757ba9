package tune

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"time"

	"commitlab/bench/compare"
	"commitlab/bench/load/workload"
	"commitlab/bench/result"
	"commitlab/bench/stat"
	"commitlab/bench/study"
	"commitlab/engine/fsutil"
)

// A Lab provides what a Session needs to run studies, measure elapsed time and report progress. All
// fields are required.
type Lab struct {
	Study      func(context.Context, study.Spec, study.Options) (*result.Result, error) // study.Run
	Executable string                                                                   // see study.Options
	// Elapsed returns the time since the search began or resumed. All of it counts toward the budget.
	Elapsed func() time.Duration
	// Progress is told what the search is doing, and Note the result of each screening run.
	Progress func(stage, activity string)
	Note     func(format string, args ...any)
}

// A BudgetError reports that the time budget is too short to confirm that a change helps. Need is
// an estimate of a sufficient budget.
type BudgetError struct{ Budget, Need time.Duration }

func (e BudgetError) Error() string {
	return fmt.Sprintf("a budget of %s is too small to confirm that a change of settings helps under this workload", e.Budget)
}

// Suggestion returns a sufficient budget in whole minutes, such as "12m".
func (e BudgetError) Suggestion() string { return fmt.Sprintf("%.0fm", math.Ceil(e.Need.Minutes())) }

// Run starts or resumes the search, and returns when the search is complete or its time budget is
// used up. Run leaves a small part of the budget unused, so that the caller has time to produce the
// summary with [Session.Answer]. The session can be resumed after any error, including a
// BudgetError or the cancellation of ctx.
func (s *Session) Run(ctx context.Context, lab Lab) (err error) {
	lock, err := fsutil.AcquireLock(filepath.Join(s.dir, "tune.lock"))
	if err != nil {
		return err
	}
	before := s.Spent
	save := func() error {
		s.Spent = before + lab.Elapsed()
		return s.save()
	}
	defer func() { err = errors.Join(err, save(), lock.Release()) }()
	left := func() time.Duration { return s.Budget - s.Budget/60 - before - lab.Elapsed() }
	// need returns the error for a search that needs the given time in addition.
	need := func(more time.Duration) error {
		return BudgetError{s.Budget, (before + lab.Elapsed() + more) * 21 / 20}
	}
	limited, cancel := context.WithTimeout(ctx, left())
	defer cancel()
	outOfTime := func() bool { return limited.Err() != nil && ctx.Err() == nil }

	for s.Selected == "" {
		next := s.next(left())
		switch {
		case next.blocks > 0:
			s.Selected, s.Blocks = next.candidate, next.blocks
		case next.candidate != "":
			err = s.screen(limited, lab, next.candidate)
		case len(s.ranked()) == 0 && len(s.untried()) == 0:
			return nil
		default:
			return need(s.leastTime())
		}
		switch {
		case err != nil && outOfTime() && len(s.Trials) == 0:
			return need(leastRuns * s.Budget) // one run takes longer than the whole budget
		case err != nil && outOfTime():
			return need(s.leastTime())
		}
		if err := cmp.Or(err, save()); err != nil {
			return err
		}
	}
	if s.Confirmation != "" {
		return nil
	}

	lab.Note("confirming %s in %d new blocks", s.candidate(s.Selected), s.Blocks)
	r, err := s.measure(limited, lab, "confirm", s.Blocks, current, s.Selected)
	if err != nil && outOfTime() {
		// The verdict is given only once, because repeated looks would raise its error rate.
		if missing := 2*stat.MinRuns - finishedRuns(r); missing > 0 {
			return need(time.Duration(missing+1) * s.runTime())
		}
	} else if err != nil {
		return err
	}
	s.Confirmation = filepath.Base(r.Dirs[0])
	return nil
}

// finishedRuns counts the runs of r, which may be nil, that were not interrupted.
func finishedRuns(r *result.Result) (n int) {
	if r == nil {
		return 0
	}
	for _, run := range r.Runs {
		if run.Status != result.Interrupted {
			n++
		}
	}
	return n
}

// screen measures the named candidate in one run and appends the outcome to s.Trials. A candidate
// whose run fails is excluded from the search, but a failure of the current settings is an error.
// Their run also fixes the ladder for the rest of the search.
func (s *Session) screen(ctx context.Context, lab Lab, name string) error {
	begun, t := lab.Elapsed(), trial{Candidate: name}
	r, err := s.measure(ctx, lab, fmt.Sprintf("screen-%d-%s", len(s.Trials)+1, name), 1, name)
	t.Took = lab.Elapsed() - begun
	switch {
	case name != current && (errors.As(err, new(study.InputError)) || errors.Is(err, study.ErrNoDisk)):
		t.Dropped = err.Error()
	case err != nil:
		return err
	case r.Runs[0].Status != result.OK && (name != current || !hasRate(r)):
		t.Dropped = "its run ended as " + study.Outcome(r.Runs[0])
	default:
		tables, err := compare.Analyze(r, "")
		if err != nil {
			return err
		}
		row := tables[0].Rows[0]
		t.Study, t.Rate, t.Limit, t.Symptom = filepath.Base(r.Dirs[0]), row.Highest, row.Limit, symptom(row.Runs[0].Failed())
		if isDisk(row.Limit) {
			t.FasterDisk = faster(tables[0].Disk.Model, r.Runs[0].Steps)
		}
	}
	if name == current {
		if t.Dropped != "" {
			return fmt.Errorf("the current settings could not be measured: %s", t.Dropped)
		}
		s.Workload.Rate = ladderAround(max(t.Rate.Value, r.Study.Disks[0].Steps[0].Offered))
	}
	s.Trials = append(s.Trials, t)
	lab.Note("%s: %s", s.label(name), cmp.Or(t.Dropped, rateText(t.Rate)+" messages/s"))
	return nil
}

// ladderAround returns rates from about a third of the given one to 16 times that one, rounded to
// two digits. A whole run is a better guide than the pilot, but it may have been unlucky, and steps
// that no run reaches cost nothing. A rejection says little about where between two steps the
// highest rate lies, so the steps are close: two of them double the rate.
func ladderAround(rate float64) (rates workload.Rates) {
	for step := -3.0; step <= 8; step++ {
		exact := rate * math.Pow(math.Sqrt2, step)
		unit := math.Pow(10, math.Floor(math.Log10(exact))-1)
		rates = append(rates, workload.Rate{PerSecond: math.Round(exact/unit) * unit})
	}
	return rates
}

// hasRate reports whether the only run of r is valid, as one that ends at the memory limit is.
func hasRate(r *result.Result) bool {
	_, ok := compare.HighestRate(&r.Study, r.Runs[0])
	return ok
}

// measure runs or resumes a study in which each of the given candidates runs once per block.
func (s *Session) measure(ctx context.Context, lab Lab, name string, blocks int, candidates ...string) (*result.Result, error) {
	// Each block adds its number to the seed, so the confirmation shares none with a screening run.
	spec := study.Spec{Name: name, Seed: uint64(len(s.Trials)), Blocks: blocks, Workload: s.Workload, Objective: s.Objective}
	if candidates[0] == fasterDisk {
		spec.Disks = []string{s.fasterDisk()}
	} else if s.Disk != "" {
		spec.Disks = []string{s.Disk}
	}
	for _, name := range candidates {
		spec.Configs = append(spec.Configs, study.Config{Name: name, Base: s.Base, Conf: s.Conf, Set: s.candidate(name).Set})
	}
	return lab.Study(ctx, spec, study.Options{
		Out: s.dir, Dir: s.StoreDir(), Executable: lab.Executable, Command: "loadgen tune --resume " + s.dir, Resume: blocks > 1,
		Progress: func(p study.Progress) { lab.Progress(name+", "+p.Stage, p.Activity) },
	})
}
