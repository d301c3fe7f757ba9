package peer

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"commitlab/bench/hist"
	"commitlab/bench/result"
	"commitlab/bench/workload"
)

// Conformance finds out whether a program is a peer: it measures some puts with it and compares
// what the package comment demands with what the program lists, operation by operation.
type Conformance struct {
	Command []string // the program and its first arguments
	Dir     string   // for the stores and results, which are left there
	// Window is how long the program is measured. A longer one judges a busy machine better.
	Window time.Duration
}

const (
	// A rate that a store with a slow disk keeps as well.
	conformanceRate = 200
	messageBytes    = 200
	// Some operations, one in 20, have to start within startsWithin after their due times: a busy
	// machine delays many, but not all.
	startsWithin = 10 * time.Millisecond
	// dateError is how far the date of the clock's zero may be off, twice.
	dateError = 5 * time.Millisecond
)

// Checks yields each demand with how the program fails it, nil if it does not. It ends
// early when there is nothing to judge the others by, such as on a machine that cannot run the
// program; then the error wraps ErrUnavailable.
func (c Conformance) Checks(ctx context.Context) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		if err := c.answers(ctx); !yield("check and info answer", err) || errors.Is(err, ErrUnavailable) {
			return
		}
		r, err := c.measure(ctx)
		if !yield("a run leaves complete results and nothing else", err) || err != nil {
			return
		}
		_ = yield("each operation is done at its due time", r.paced()) &&
			yield("a stall delays what falls due in it", r.stalled()) &&
			yield("histograms hold the operations", r.recorded()) &&
			yield("the store holds the messages", c.stored(ctx, r)) &&
			yield("a run ends with standard input", c.cancelled(ctx)) &&
			yield("a plan of another version is refused", c.refuses(ctx))
	}
}

func (c Conformance) command(ctx context.Context, words ...string) *exec.Cmd {
	all := slices.Concat(c.Command, words)
	return exec.CommandContext(ctx, all[0], all[1:]...)
}

func (c Conformance) output(ctx context.Context, words ...string) ([]byte, error) {
	cmd, stderr := c.command(ctx, words...), &Tail{}
	cmd.Stderr = stderr
	out, err := cmd.Output()
	if err != nil {
		err = explain(err, stderr)
	}
	return out, err
}

func (c Conformance) answers(ctx context.Context) error {
	if _, err := c.output(ctx, "check"); err != nil {
		return err
	}
	out, err := c.output(ctx, "info")
	if err != nil {
		return err
	}
	if err := json.Unmarshal(out, new(Facts)); err != nil {
		return fmt.Errorf("info: want a JSON object of texts: %w", err)
	}
	return nil
}

// plan has every operation listed.
func (c Conformance) plan(window time.Duration) (plan, error) {
	size, err := workload.ParseSizes(fmt.Sprint(messageBytes))
	if err != nil {
		return plan{}, err
	}
	data, err := workload.New(workload.Spec{Seed: 1<<63 + 5, Body: size})
	if err != nil {
		return plan{}, err
	}
	warmup := window / 4
	return plan{
		Schema: Schema, Scenario: "append", Ops: []string{"append"}, Workers: 2,
		RatePerSecond: conformanceRate, WarmupNs: int64(warmup), DurationNs: int64(window), DrainNs: int64(time.Minute), TickNs: int64(window / 3),
		OutlierOverNs: 1, OutlierLimit: int(conformanceRate*(warmup+window)/time.Second) + 1, Seed: 1,
		Workload: data.Spec(), MaxBytes: 1 << 30, Flush: async, Dispatch: off, Store: map[string]string{},
	}, nil
}

// bench runs a plan in a directory. When the window opens, atOpen is called with the process.
func (c Conformance) bench(ctx context.Context, p plan, name string, atOpen func(*os.Process)) (*intake, error) {
	dir := filepath.Join(c.Dir, name)
	if err := p.write(dir); err != nil {
		return nil, err
	}
	cmd := c.command(ctx, "bench", dir)
	opening := &event{do: func() { atOpen(cmd.Process) }}
	cmd.Stdout = opening
	stderr, err := RunChild(ctx, cmd)
	if err != nil {
		return nil, explain(err, stderr)
	}
	if syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) == nil { // its group
		return nil, errors.New("it left a process behind")
	}
	in, err := read(dir, p)
	switch {
	case err != nil:
		return nil, err
	case in.tally.Failure != nil:
		return nil, in.tally.Failure
	case !opening.seen:
		return nil, fmt.Errorf("it did not print %s when the window opened", openEvent)
	}
	return in, onlyResults(dir)
}

// openEvent is the line that a peer prints when its window opens.
const openEvent = `{"event":"open"}`

// event waits in the output of a process for that line.
type event struct {
	Tail
	seen bool
	do   func()
}

// Write implements io.Writer.
func (e *event) Write(p []byte) (int, error) {
	n, err := e.Tail.Write(p)
	if !e.seen && strings.Contains(e.String(), openEvent) {
		e.seen = true
		e.do()
	}
	return n, err
}

// onlyResults reports what a run has left beside its results.
func onlyResults(dir string) error {
	files, err := os.ReadDir(dir)
	for _, f := range files {
		if !slices.Contains([]string{planFile, latencyFile, ticksFile, outliersFile, outcomeFile, storeDir}, f.Name()) {
			err = errors.Join(err, fmt.Errorf("it left %s behind", f.Name()))
		}
	}
	return err
}

// stalledRun is a run whose process was stopped for a while.
type stalledRun struct {
	*intake
	plan plan
	ops  []result.Outlier // all of the window
	// From the request to stop the process until it went on, in the window's time. On a busy
	// machine it stands still some time after the request.
	from, to time.Duration
}

// enoughStalled is how many operations have to fall due while the process stands still.
const enoughStalled = 8

// measure runs the program and stops it for a quarter of the window. On a machine so busy that
// the stop comes when the window is nearly over, it tries again with longer ones.
func (c Conformance) measure(ctx context.Context) (*stalledRun, error) {
	for window := c.Window; ; window *= 2 {
		r, err := c.measureFor(ctx, window)
		if err != nil || r.fellDue() >= enoughStalled || window >= 8*c.Window {
			return r, err
		}
		if err := os.RemoveAll(filepath.Join(c.Dir, "run")); err != nil {
			return nil, err
		}
	}
}

func (c Conformance) measureFor(ctx context.Context, window time.Duration) (*stalledRun, error) {
	p, err := c.plan(window)
	if err != nil {
		return nil, err
	}
	var from, to time.Time
	in, err := c.bench(ctx, p, "run", func(process *os.Process) {
		_ = syscall.Kill(-process.Pid, syscall.SIGSTOP) // one that has ended shows in the results
		from = time.Now()
		time.Sleep(window / 4)
		to = time.Now()
		_ = syscall.Kill(-process.Pid, syscall.SIGCONT)
	})
	if err != nil {
		return nil, err
	}
	opened := in.tally.Date.Add(in.tally.Opened)
	return &stalledRun{
		intake: in, plan: p, ops: slices.Concat(in.outliers...),
		from: from.Sub(opened) + dateError, to: min(to.Sub(opened)-dateError, window),
	}, nil
}

// due is the due time of an operation, in the window's time.
func (r *stalledRun) due(n int) time.Duration {
	return time.Duration(float64(n)/r.plan.RatePerSecond*1e9) - r.tally.Opened
}

// paced compares the operations with the schedule.
func (r *stalledRun) paced() error {
	byNumber := make(map[uint64]result.Outlier)
	var late []int64
	for _, o := range r.ops {
		if _, twice := byNumber[o.Seq]; twice {
			return fmt.Errorf("operation %d is listed twice", o.Seq)
		}
		if o.StartNs < *o.DueNs || o.EndNs < o.StartNs {
			return fmt.Errorf("operation %d is due at %d ns, starts at %d and ends at %d", o.Seq, *o.DueNs, o.StartNs, o.EndNs)
		}
		byNumber[o.Seq] = o
		late = append(late, r.lagNs(o))
	}
	for n := 0; r.due(n) < time.Duration(r.plan.DurationNs); n++ {
		want := r.due(n)
		if want < 0 {
			continue // of the warm-up
		}
		o, done := byNumber[uint64(n)]
		if !done {
			return fmt.Errorf("operation %d, due %v into the window, is not listed", n, want)
		}
		if off := time.Duration(*o.DueNs) - want; off.Abs() > time.Microsecond {
			return fmt.Errorf("operation %d is due %v into the window, and was due %v later for the program", n, want, off)
		}
	}
	slices.Sort(late)
	if soonest := time.Duration(late[len(late)/20]); soonest > startsWithin {
		return fmt.Errorf("19 of 20 operations started %v or more after their due times, want one within %v", soonest, startsWithin)
	}
	return nil
}

// lagNs is how long an operation was due while its worker did nothing. The time behind other
// operations is that of a slow store, and no fault of the pacing.
func (r *stalledRun) lagNs(o result.Outlier) int64 {
	lag := o.StartNs - *o.DueNs
	for _, other := range r.ops {
		stopped := other.StartNs < int64(r.to) && int64(r.to) <= other.EndNs // by us, not by the store
		if other.Worker == o.Worker && !stopped {
			lag -= max(min(other.EndNs, o.StartNs)-max(other.StartNs, *o.DueNs), 0)
		}
	}
	return lag
}

// fellDue is how many operations fell due while the process was stopped.
func (r *stalledRun) fellDue() int {
	return int((r.to - r.from).Seconds() * r.plan.RatePerSecond)
}

// stalled looks for these operations: they ended when the process went on.
func (r *stalledRun) stalled() error {
	waited := 0
	for _, o := range r.ops {
		if due := time.Duration(*o.DueNs); due >= r.from && due <= r.to && time.Duration(o.EndNs) >= r.to {
			waited++
		}
	}
	if want := r.fellDue(); want < enoughStalled {
		return errors.New("the process could not be stopped within its window: the machine is too busy to judge it")
	} else if waited < want/4 {
		return fmt.Errorf("%d operations fell due while the process was stopped, and %d of them waited: what waits for a store that stalls has to be recorded", want, waited)
	}
	return nil
}

// recorded compares histograms and counts with the operations.
func (r *stalledRun) recorded() error {
	var want, got result.OpTimes
	var done, late uint64
	var busy int64
	end := int64(r.tally.End - r.tally.Opened)
	want.Service, want.Response, want.Slip = new(hist.Dist), new(hist.Dist), new(hist.Dist)
	got.Service, got.Response, got.Slip = new(hist.Dist), new(hist.Dist), new(hist.Dist)
	for _, o := range r.ops {
		want.Service.Record(o.EndNs-o.StartNs, 1)
		want.Response.Record(o.EndNs-*o.DueNs, 1)
		want.Slip.Record(o.StartNs-*o.DueNs, 1)
		busy += min(o.EndNs, end) - min(o.StartNs, end)
		if o.EndNs <= end {
			done++
		} else {
			late++
		}
	}
	for _, t := range r.ticks {
		got.Service.Add(t.Ops[0].Service)
		got.Response.Add(t.Ops[0].Response)
		got.Slip.Add(t.Ops[0].Slip)
	}
	if r.tally.Done != done || r.tally.Late != late {
		return fmt.Errorf("done %d and late %d, but of the operations listed %d and %d are", r.tally.Done, r.tally.Late, done, late)
	}
	if int64(r.tally.Busy) < busy {
		return fmt.Errorf("busyNs is %d, but the operations listed took %d", r.tally.Busy, busy)
	}
	return errors.Join(
		same(result.Service, got.Service, want.Service), same(result.Response, got.Response, want.Response), same(result.Slip, got.Slip, want.Slip))
}

func same(kind result.Kind, got, want *hist.Dist) error {
	if maps.Equal(maps.Collect(got.Cells()), maps.Collect(want.Cells())) && got.Extremes.MaxNs == want.Extremes.MaxNs {
		return nil
	}
	describe := func(d *hist.Dist) string {
		mean, _ := d.Mean()
		return fmt.Sprintf("%d times that add up to %v, the longest %v", d.Count(), time.Duration(mean*float64(d.Count())), time.Duration(d.Extremes.MaxNs))
	}
	return fmt.Errorf("%s: the histograms hold %s; the operations listed are %s", kind, describe(got), describe(want))
}

// stored compares what another process finds in the store with what was put.
func (c Conformance) stored(ctx context.Context, r *stalledRun) error {
	data, err := workload.New(r.plan.Workload)
	if err != nil {
		return err
	}
	out, err := c.output(ctx, "dump", filepath.Join(c.Dir, "run"))
	if err != nil {
		return err
	}
	found := uint64(0)
	next := make(map[int]uint64) // sequence, by worker
	for body := range slices.Chunk(out, messageBytes) {
		worker, sequence, ok := data.Identify(body)
		if !ok {
			return fmt.Errorf("message %d in the store begins with %x, which nobody put", found, body[:min(len(body), 24)])
		}
		if want, seen := next[worker]; seen && sequence != want {
			return fmt.Errorf("message %d of worker %d is not in the store, where %d follows", want, worker, sequence)
		}
		if err := data.Generator(worker).Check(sequence, []byte(data.Spec().TopicNames()[0]), 0, body); err != nil {
			return err
		}
		next[worker] = sequence + 1
		found++
	}
	if least := max(r.acknowledged, uint64(len(r.ops))); found < least {
		return fmt.Errorf("the store holds %d messages of %d that were acknowledged", found, least)
	}
	return nil
}

// cancelled closes the standard input of a run that has just begun.
func (c Conformance) cancelled(ctx context.Context) error {
	p, err := c.plan(4 * c.Window)
	if err != nil {
		return err
	}
	run, cancel := context.WithCancel(ctx)
	defer cancel()
	in, err := c.bench(run, p, "cancelled", func(*os.Process) { cancel() })
	if err != nil {
		return err
	}
	if planned := time.Duration(p.WarmupNs + p.DurationNs); !in.tally.Cancelled || in.tally.End >= planned {
		return fmt.Errorf("standard input ended when the window opened, and the run went on to %v of %v, cancelled: %v", in.tally.End, planned, in.tally.Cancelled)
	}
	return nil
}

func (c Conformance) refuses(ctx context.Context) error {
	p, err := c.plan(time.Millisecond)
	if err != nil {
		return err
	}
	p.Schema = "commitlab.peer/0"
	dir := filepath.Join(c.Dir, "refused")
	if err := p.write(dir); err != nil {
		return err
	}
	var exit *exec.ExitError
	if _, err := c.output(ctx, "bench", dir); !errors.As(err, &exit) {
		return fmt.Errorf("it ran a plan with schema %s: %w", p.Schema, errors.Join(err, errors.New("want an exit code other than 0")))
	}
	return nil
}
