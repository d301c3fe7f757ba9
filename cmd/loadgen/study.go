package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"commitlab/bench/compare"
	"commitlab/bench/host"
	"commitlab/bench/live"
	"commitlab/bench/report"
	"commitlab/bench/result"
	"commitlab/bench/study"
	"commitlab/engine/fsutil"
)

// studyCommand runs a study or goes on with one.
type studyCommand struct {
	Study    string         `arg:"" default:"quick" predictor:"file" help:"A study file (YAML), the name of a built-in study, or the result directory of a study to go on with."`
	Dir      string         `placeholder:"DIR" predictor:"dir" help:"Where the stores live while they are measured; default inside the result. Choose the disk with it."`
	Blocks   *int           `placeholder:"N" help:"Blocks, instead of what the study says."`
	Duration *time.Duration `placeholder:"TIME" help:"Measured window of a run, instead of what the study says."`
	CPUs     string         `name:"cpus" placeholder:"LIST" help:"Processors of the workers, such as 0-1, or none, instead of what the study says."`
	Out      string         `default:"results" help:"Directory in which the result directory <utc>-<name> is made."`
	Listen   string         `placeholder:"ADDRESS" help:"Show the runs while they are on, at 127.0.0.1:6060 for example: a page, Prometheus metrics, pprof and fgprof. Default: nothing listens."`
	DryRun   bool           `help:"Print the plan, how long it takes, how much it writes and how large a difference would show, and run nothing."`
	Shard    string         `placeholder:"I/N" help:"Run only every N-th block, from the I-th on; report joins the shards. auto/N takes I from the task of a Kubernetes indexed Job or a Slurm array."`
	Resume   bool           `help:"Go on with the last result of the same study in --out, if there is one by this program on this machine; else begin."`
	Quiet    bool           `short:"q" help:"No progress."`
}

// Run runs the study and prints the comparison. After an interrupt it prints
// what there is.
func (c *studyCommand) Run(ctx context.Context, con console) error {
	if c.DryRun {
		dir, spec, err := c.open()
		if err != nil {
			return err
		}
		return con.text(func(w io.Writer) error { return printPlan(w, dir, spec) })
	}
	view, err := listen(c.Listen)
	if err != nil {
		return err
	}
	defer view.Close()
	dir, spec, err := c.open()
	if err != nil {
		return err
	}
	total := len(dir.Study.Order)
	view.Plan("study "+dir.Study.Title(), dir.Study.Cells, dir.Study.Blocks, total)
	con.locate(view)
	p := newProgress(con.stderr, c.Quiet, int64(total), con.statusEvery)
	c.announce(ctx, p, dir)
	removeStaleStores(p, cmp.Or(c.Dir, filepath.Dir(dir.Path)))
	missing, err := study.PressureWarnings(dir.Study, c.store(dir))
	if err != nil {
		return err
	}
	for _, m := range missing {
		p.note("warning: pressure %s", m)
	}
	for _, o := range study.Peers(dir.Study) {
		askPeer(ctx, p, o)
	}
	tally, runErr := c.runner(p, dir, spec, view).Run(ctx, dir)
	view.Done()
	if tally.Skipped > 0 {
		p.note("%d of %d runs were left out to end within %s; go on with: %s", tally.Skipped, total, spec.Limit, report.Quote(c.resume(dir)))
	}
	p.close()

	r, err := c.print(con, dir, tally)
	switch {
	case errors.As(runErr, new(*fsutil.LockedError)):
		return usage(fmt.Errorf("%w; wait until that process has ended", runErr))
	case errors.Is(runErr, context.Canceled):
		runErr = codedError{exitInterrupted, errors.New("interrupted")}
		fallthrough
	case runErr != nil:
		return errors.Join(fmt.Errorf("%w; go on with: %s", runErr, report.Quote(c.resume(dir))), err)
	}
	if err != nil {
		return err
	}
	return c.verdict(tally, total, spec, r)
}

// listen opens the live view of --listen; nil without an address.
func listen(address string) (*live.View, error) {
	view, err := live.Listen(address)
	if err != nil {
		return nil, usage(fmt.Errorf("--listen %s: %w", address, err))
	}
	return view, nil
}

// locate writes where the live view is, if there is one: with --quiet too, since the system
// may have chosen the port.
func (c console) locate(view *live.View) {
	if view != nil {
		fmt.Fprintln(c.stderr, view.Where())
	}
}

// open plans a new study or opens one that was begun.
func (c *studyCommand) open() (*result.Dir, study.Spec, error) {
	if _, err := os.Stat(filepath.Join(c.Study, result.StudyFile)); err == nil {
		dir, err := result.Open(c.Study)
		if err != nil {
			return nil, study.Spec{}, usage(err)
		}
		if c.Blocks != nil || c.Duration != nil || c.CPUs != "" || c.Shard != "" {
			return nil, study.Spec{}, usage(fmt.Errorf("%s goes on as it was planned: leave out --blocks, --duration, --cpus and --shard, or name its study file", c.Study))
		}
		spec, err := study.SpecOf(dir.Study)
		if err := errors.Join(err, checkDir(c.Dir)); err != nil {
			return nil, spec, err
		}
		facts, err := study.BinaryFacts(program())
		if err != nil {
			return nil, spec, err
		}
		if err := study.CheckResume(dir, facts, host.Collect(c.store(dir))); err != nil {
			return nil, spec, usage(err)
		}
		return dir, spec, nil
	}
	spec, ok := study.Builtin(c.Study)
	if !ok {
		var err error
		if spec, err = study.Load(c.Study); errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.EISDIR) {
			return nil, spec, usage(fmt.Errorf("study %q is no file, no result directory and no built-in study; see loadgen list", c.Study))
		} else if err != nil {
			return nil, spec, usage(err)
		}
	}
	if c.Blocks != nil && *c.Blocks < 1 || c.Duration != nil && *c.Duration <= 0 {
		return nil, spec, usage(errors.New("--blocks and --duration: want more than 0; without them the study's hold"))
	}
	if c.Blocks != nil {
		spec.Blocks, spec.Exploratory = *c.Blocks, true // a warning names too few
	}
	if c.CPUs != "" {
		spec.CPUs = c.CPUs
	}
	if c.Duration != nil {
		if err := spec.Duration.UnmarshalText([]byte(c.Duration.String())); err != nil {
			return nil, spec, usage(fmt.Errorf("--duration: %w", err))
		}
	}
	where := c.Dir
	if where == "" {
		where = c.Out
	}
	resources, err := study.ResourcesAt(where)
	if err != nil {
		return nil, spec, err
	}
	plan, err := spec.Plan(resources)
	if err != nil {
		return nil, spec, usage(err)
	}
	plan.Command = commandOf("study", c.Study)
	if c.Blocks != nil {
		plan.Command = append(plan.Command, "--blocks", fmt.Sprint(*c.Blocks))
	}
	if c.Duration != nil {
		plan.Command = append(plan.Command, "--duration", c.Duration.String())
	}
	if c.CPUs != "" {
		plan.Command = append(plan.Command, "--cpus", c.CPUs)
	}
	if c.Dir != "" {
		plan.Command = append(plan.Command, "--dir", c.Dir)
	}
	if c.Shard != "" {
		shard, err := parseShard(c.Shard)
		if err != nil {
			return nil, spec, usage(err)
		}
		if shard.Of > plan.Blocks {
			return nil, spec, usage(fmt.Errorf("--shard %s: the study has only %d blocks, and each is run whole", c.Shard, plan.Blocks))
		}
		plan.Take(shard)
		plan.Command = append(plan.Command, "--shard", shard.String())
	}
	plan.Host = host.Collect(study.ExistingParent(where))
	facts, err := study.BinaryFacts(program())
	if err != nil {
		return nil, spec, err
	}
	plan.Program = &facts
	if err := checkDir(c.Dir); err != nil {
		return nil, spec, err
	}
	var dir *result.Dir
	if c.Resume {
		dir = begun(c.Out, plan)
	}
	switch {
	case dir != nil:
	case c.DryRun:
		dir = &result.Dir{Study: &plan}
	default:
		if dir, err = result.CreateStudy(c.Out, plan); err != nil {
			return nil, spec, usage(fmt.Errorf("--out: %w", err))
		}
	}
	spec, err = study.SpecOf(dir.Study)
	return dir, spec, err
}

// begun returns the last result below out that is of the same study and shard, and was made
// under the same conditions; nil if there is none.
func begun(out string, plan result.Study) *result.Dir {
	paths, _ := filepath.Glob(filepath.Join(out, "*-"+plan.Name+"*", result.StudyFile)) // a name has no special characters
	for _, path := range slices.Backward(paths) {
		dir, err := result.Open(filepath.Dir(path))
		if err == nil && dir.Study.SamePlan(plan) && slices.Equal(dir.Study.Order, plan.Order) && study.CheckResume(dir, *plan.Program, plan.Host) == nil {
			return dir
		}
	}
	return nil
}

// resume is the command that goes on with the study.
func (c *studyCommand) resume(dir *result.Dir) []string {
	words := commandOf("study", dir.Path)
	if c.Dir != "" {
		words = append(words, "--dir", c.Dir)
	}
	return words
}

// announce states what the machine allows before anything is measured.
func (c *studyCommand) announce(ctx context.Context, p *progress, dir *result.Dir) {
	s := dir.Study
	p.at(0, "looking at the machine")
	now := study.Calibrate(ctx, s.Host)
	p.note("%s", now)
	p.note("study %s: %d cells in %d blocks, into %s", s.Title(), len(s.Cells), s.OwnBlocks(), dir.Path)
	for _, f := range now.Check(s.Host) {
		if f.Severity >= host.Warning {
			p.note("%s: %s (more: loadgen doctor)", f.Severity, f.What)
		}
	}
}

// store is the directory below which the stores of all cells live.
func (c *studyCommand) store(dir *result.Dir) string { return cmp.Or(c.Dir, dir.Path) }

func (c *studyCommand) runner(p *progress, dir *result.Dir, spec study.Spec, view *live.View) *study.Runner {
	total := len(dir.Study.Order)
	behind := 0
	noted := map[string]bool{} // cells of which it was noted how their runs end
	process := &study.Process{Program: program(), Store: c.store(dir)}
	if view != nil {
		process.Watch = view.Receive
	}
	return &study.Runner{
		Launch:   process.Launch,
		Cooldown: time.Duration(*spec.Cooldown),
		Limit:    time.Duration(spec.Limit),
		Begin: func(slot result.Slot, n int) {
			behind = n
			view.Begin(slot.Cell, slot.Block, behind)
			p.step(int64(behind), "%d of %d: %s, block %d of %d", n+1, total, slot.Cell, slot.Block, dir.Study.Blocks)
		},
		Dropped: func(block int, why string) {
			p.note("block %d is dropped, all configurations of it, and repeated if there is time: %s", block, why)
		},
		ScenariosSkipped: func(scenarios []string) {
			p.note("too few blocks fit into %v: %s left out after the first block, so that the others get theirs", time.Duration(spec.Limit), strings.Join(scenarios, ", "))
		},
		Ended: func(slot result.Slot, m result.Manifest) {
			view.Ended(m.Status(), m.Reason())
			p.at(int64(behind+1), "%d of %d done", behind+1, total)
			if key := slot.Cell + " " + string(m.Status()); m.Status() != result.OK && !noted[key] {
				noted[key] = true // the report has the others
				p.note("%s, block %d is %s: %s", slot.Cell, slot.Block, m.Status(), m.Reason())
			}
		},
	}
}

// program is this program, for the processes of cells.
func program() string {
	path, err := os.Executable()
	if err != nil {
		return os.Args[0]
	}
	return path
}

// print writes the comparison to stdout and the page beside the study, and last what
// to do next. The report is nil if there is nothing to print.
func (c *studyCommand) print(con console, dir *result.Dir, tally study.Tally) (*report.Report, error) {
	if tally.OK+tally.Invalid+tally.Failed+tally.Unavailable == 0 {
		return nil, nil
	}
	r, err := report.Load(dir.Path)
	if err != nil {
		return nil, err
	}
	if err := r.Text(con.stdout, false); err != nil {
		return r, err
	}
	if isTerminal(con.stdout) { // where the beginning has scrolled away
		if err := r.Conclude(con.stdout); err != nil {
			return r, err
		}
	}
	page := filepath.Join(dir.Path, "report.html")
	if err := r.WriteHTML(page); err != nil {
		return r, err
	}
	_, err = fmt.Fprintf(con.stdout, "\nreport: %s\nnext: %s\n", page, c.next(dir, tally, r))
	return r, err
}

// next is what to do after a study.
func (c *studyCommand) next(dir *result.Dir, tally study.Tally, r *report.Report) string {
	open := 0
	for _, conclusion := range r.Conclusions {
		if conclusion.Verdict == compare.Inconclusive {
			open++
		}
	}
	switch {
	case dir.Study.Shard != nil && tally.Skipped == 0:
		return fmt.Sprintf("report, given the results of all %d shards, concludes from them", dir.Study.Shard.Of)
	case tally.Skipped > 0:
		return fmt.Sprintf("%d runs were left out for lack of time; to run them: %s", tally.Skipped, report.Quote(c.resume(dir)))
	case open > 0 && len(dir.Study.Command) > 0:
		again := slices.Clone(dir.Study.Command)
		if i := slices.Index(again, "--blocks"); i > 0 {
			again = slices.Delete(again, i, i+2)
		}
		again = append(again, "--blocks", fmt.Sprint(2*dir.Study.Blocks))
		return fmt.Sprintf("%d of %d questions are open; to ask with twice the blocks, better on a machine at rest (see loadgen doctor): %s", open, len(r.Conclusions), report.Quote(again))
	}
	return "open the report for the figures and their causes; loadgen list shows what else can be compared"
}

// verdict is the error of a study that ran to its end: nil if anything could be
// compared, or is to be compared with the other shards.
func (c *studyCommand) verdict(t study.Tally, total int, spec study.Spec, r *report.Report) error {
	switch {
	case t.Failed > 0:
		return codedError{exitFailed, fmt.Errorf("%d of %d runs failed; the first: %s", t.Failed, total, t.Reasons[0])}
	case t.Unavailable > 0:
		return codedError{exitUnavailable, fmt.Errorf("%d of %d runs could not be made on this machine; the first: %s", t.Unavailable, total, t.Reasons[0])}
	case t.OK+t.Invalid == 0:
		return codedError{exitInvalid, errors.New("nothing could be compared: every block was dropped, because the host took the processors; see loadgen doctor")}
	case t.OK == 0:
		return codedError{exitInvalid, fmt.Errorf("the load asked for could not be made in any of %d runs; the first: %s", total, t.Reasons[0])}
	case !spec.Exploratory && r != nil && nothingCompared(r):
		return codedError{exitInvalid, fmt.Errorf("nothing could be compared: %s", r.Conclusions[0].Reason)}
	}
	return nil
}

// nothingCompared reports whether there were questions and none has even an interval.
func nothingCompared(r *report.Report) bool {
	for _, c := range r.Conclusions {
		if !math.IsNaN(c.Low) {
			return false
		}
	}
	return len(r.Conclusions) > 0 && r.Studies[0].Shard == nil
}
