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

// Conformance tests whether a program implements the peer protocol. It runs a short append
// benchmark and checks every operation that the program reports against the rules in the package
// comment.
type Conformance struct {
	Command []string // the program and its leading arguments
	Dir     string   // receives the stores and results, which are not deleted
	// Window is the duration of the measurement. A longer window is more reliable on a busy
	// machine.
	Window time.Duration
}

const (
	// conformanceRate is low enough for a store on a slow disk, in operations per second.
	conformanceRate = 200
	messageBytes    = 200
	// At least one operation in 20 must start within startsWithin of its due time. A busy machine
	// delays many operations, but not all of them.
	startsWithin = 10 * time.Millisecond
	// dateError is twice the tolerated error in the start time that a peer reports.
	dateError = 5 * time.Millisecond
)

// Checks runs the conformance checks and yields the name and result of each. The error is nil if
// the check passed. The sequence ends early if a failure makes the remaining checks impossible. If
// this machine cannot run the program, the error wraps ErrUnavailable.
func (c Conformance) Checks(ctx context.Context) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		if err := c.answers(ctx); !yield("the commands check and info succeed", err) || errors.Is(err, ErrUnavailable) {
			return
		}
		r, err := c.measure(ctx)
		if !yield("a run leaves complete results and no stray files or processes", err) || err != nil {
			return
		}
		_ = yield("operations start on schedule", r.paced()) &&
			yield("delays caused by a stall are recorded", r.stalled()) &&
			yield("the histograms match the listed operations", r.recorded()) &&
			yield("the store contains every acknowledged message", c.stored(ctx, r)) &&
			yield("closing standard input ends the run", c.cancelled(ctx)) &&
			yield("a plan with an unknown schema is rejected", c.rejectsUnknownSchema(ctx))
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
		return fmt.Errorf("the output of info must be a JSON object with string values: %w", err)
	}
	return nil
}

// plan returns a plan that makes the peer list every operation as an outlier.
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

// bench runs a plan in the subdirectory name of c.Dir. It calls atOpen with the peer's process when
// the measurement window opens.
func (c Conformance) bench(ctx context.Context, p plan, name string, atOpen func(*os.Process)) (*results, error) {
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
	if syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) == nil { // the whole process group
		return nil, errors.New("the program exited but left a child process running")
	}
	in, err := read(dir, p)
	switch {
	case err != nil:
		return nil, err
	case in.tally.Failure != nil:
		return nil, in.tally.Failure
	case !opening.seen:
		return nil, fmt.Errorf("the program did not print %s when the measurement window opened", openEvent)
	}
	return in, onlyResults(dir)
}

// openEvent is the line that a peer prints when its measurement window opens.
const openEvent = `{"event":"open"}`

// event watches a peer's standard output and calls do when openEvent appears.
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

// onlyResults returns an error if dir contains anything other than a run's result files.
func onlyResults(dir string) error {
	files, err := os.ReadDir(dir)
	for _, f := range files {
		if !slices.Contains([]string{planFile, latencyFile, ticksFile, outliersFile, outcomeFile, storeDir}, f.Name()) {
			err = errors.Join(err, fmt.Errorf("the program left the unexpected file %s in the run directory", f.Name()))
		}
	}
	return err
}

// stalledRun holds the results of a run whose process was paused with SIGSTOP.
type stalledRun struct {
	*results
	plan plan
	ops  []result.Outlier // every operation of the measurement window
	// from and to are the times of the stop and continue signals, relative to the start of the
	// measurement window. On a busy machine the process actually stops some time after from.
	from, to time.Duration
}

// enoughStalled is the minimum number of operations that must become due while the process is
// paused.
const enoughStalled = 8

// measure runs the program and pauses it for a quarter of the measurement window. If the machine is
// so busy that the pause comes too late or lasts too long, measure retries with a longer window.
func (c Conformance) measure(ctx context.Context) (*stalledRun, error) {
	for window := c.Window; ; window *= 2 {
		r, err := c.measureFor(ctx, window)
		if err != nil || r.dueWhilePaused() >= enoughStalled && r.to < window*3/4 || window >= 8*c.Window {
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
		_ = syscall.Kill(-process.Pid, syscall.SIGSTOP) // an early exit shows in the results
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
		results: in, plan: p, ops: slices.Concat(in.outliers...),
		from: from.Sub(opened) + dateError, to: min(to.Sub(opened)-dateError, window),
	}, nil
}

// due returns the due time of operation n, relative to the start of the measurement window.
func (r *stalledRun) due(n int) time.Duration {
	return time.Duration(float64(n)/r.plan.RatePerSecond*1e9) - r.tally.Opened
}

// paced checks that the program ran every scheduled operation exactly once and on time.
func (r *stalledRun) paced() error {
	byNumber := make(map[uint64]result.Outlier)
	var late []int64
	for _, o := range r.ops {
		if _, twice := byNumber[o.Seq]; twice {
			return fmt.Errorf("operation %d is listed twice", o.Seq)
		}
		if o.StartNs < *o.DueNs || o.EndNs < o.StartNs {
			return fmt.Errorf("operation %d has inconsistent times: due at %d ns, started at %d ns, ended at %d ns", o.Seq, *o.DueNs, o.StartNs, o.EndNs)
		}
		byNumber[o.Seq] = o
		late = append(late, r.lagNs(o))
	}
	for n := 0; r.due(n) < time.Duration(r.plan.DurationNs); n++ {
		want := r.due(n)
		if want < 0 {
			continue // part of the warm-up
		}
		o, done := byNumber[uint64(n)]
		if !done {
			return fmt.Errorf("operation %d, due %v into the measurement window, is missing from the results", n, want)
		}
		if off := time.Duration(*o.DueNs) - want; off.Abs() > time.Microsecond {
			return fmt.Errorf("operation %d should be due %v into the measurement window, but the reported due time differs by %v", n, want, off)
		}
	}
	slices.Sort(late)
	if soonest := time.Duration(late[len(late)/20]); soonest > startsWithin {
		return fmt.Errorf("19 of 20 operations started at least %v late; at least one in 20 must start within %v of its due time", soonest, startsWithin)
	}
	return nil
}

// lagNs returns how long an operation was due while its worker was idle. Time spent waiting for
// earlier operations is excluded, because it indicates a slow store rather than bad pacing.
func (r *stalledRun) lagNs(o result.Outlier) int64 {
	lag := o.StartNs - *o.DueNs
	for _, other := range r.ops {
		stopped := other.StartNs < int64(r.to) && int64(r.to) <= other.EndNs // by our SIGSTOP
		if other.Worker == o.Worker && !stopped {
			lag -= max(min(other.EndNs, o.StartNs)-max(other.StartNs, *o.DueNs), 0)
		}
	}
	return lag
}

// dueWhilePaused returns the number of operations that became due while the process was paused.
func (r *stalledRun) dueWhilePaused() int {
	return int((r.to - r.from).Seconds() * r.plan.RatePerSecond)
}

// stalled checks that operations that became due during the pause are recorded as ending after it.
func (r *stalledRun) stalled() error {
	waited := 0
	for _, o := range r.ops {
		if due := time.Duration(*o.DueNs); due >= r.from && due <= r.to && time.Duration(o.EndNs) >= r.to {
			waited++
		}
	}
	if want := r.dueWhilePaused(); want < enoughStalled {
		return errors.New("could not pause the process during its measurement window because the machine is too busy; try a longer window")
	} else if waited < want/4 {
		return fmt.Errorf("%d operations became due while the process was paused, but only %d are recorded as delayed; a peer must record the time that operations wait during a stall", want, waited)
	}
	return nil
}

// recorded checks that the histograms and counts match the individually listed operations.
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
		return fmt.Errorf("the peer's summary counts %d finished and %d late operations, but its list of operations has %d and %d", r.tally.Done, r.tally.Late, done, late)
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
		return fmt.Sprintf("%d values with a sum of %v and a maximum of %v", d.Count(), time.Duration(mean*float64(d.Count())), time.Duration(d.Extremes.MaxNs))
	}
	return fmt.Errorf("the peer reports inconsistent %s latencies: its histograms show %s, but its list of operations shows %s", kind, describe(got), describe(want))
}

// stored dumps the store in a new process and checks that it contains the messages that were put.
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
	next := make(map[int]uint64) // next expected sequence number, by worker
	for body := range slices.Chunk(out, messageBytes) {
		worker, sequence, ok := data.Identify(body)
		if !ok {
			return fmt.Errorf("message %d in the store starts with %x, which does not match any message that was put", found, body[:min(len(body), 24)])
		}
		if want, seen := next[worker]; seen && sequence != want {
			return fmt.Errorf("message %d of worker %d is missing from the store; found message %d in its place", want, worker, sequence)
		}
		if err := data.Generator(worker).Check(sequence, []byte(data.Spec().TopicNames()[0]), 0, body); err != nil {
			return err
		}
		next[worker] = sequence + 1
		found++
	}
	if least := max(r.acknowledged, uint64(len(r.ops))); found < least {
		return fmt.Errorf("the store contains %d messages, but %d were acknowledged", found, least)
	}
	return nil
}

// cancelled checks that closing standard input ends a run that has just started.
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
		return fmt.Errorf("standard input was closed when the measurement window opened, but the run continued until %v of the planned %v (reported as cancelled: %v)", in.tally.End, planned, in.tally.Cancelled)
	}
	return nil
}

func (c Conformance) rejectsUnknownSchema(ctx context.Context) error {
	p, err := c.plan(time.Millisecond)
	if err != nil {
		return err
	}
	p.Schema = "commitlab.peer/0"
	dir := filepath.Join(c.Dir, "rejected")
	if err := p.write(dir); err != nil {
		return err
	}
	var exit *exec.ExitError
	if _, err := c.output(ctx, "bench", dir); !errors.As(err, &exit) {
		return fmt.Errorf("the program did not reject a plan with schema %s: %w", p.Schema, errors.Join(err, errors.New("want a non-zero exit code")))
	}
	return nil
}
