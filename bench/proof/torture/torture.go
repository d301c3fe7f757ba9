package torture

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"time"

	"commitlab/engine"
	"commitlab/engine/audit"
)

// Options of a run.
type Options struct {
	Dir      string
	Seed     uint64
	From     int           // first round; 0: the next one in Dir
	Rounds   int           // how many, at least 1
	Duration time.Duration // after it no further round begins; 0: no limit
	Acks     int           // puts of a life before its death is due, at most
	// MaxLogBytes: while children live, the oldest files of a larger log are deleted.
	// It must be more than a round writes. 0: nothing is deleted.
	MaxLogBytes int64
	// Commands kills repair, delete-expired and delete-topic instead of a store that is written.
	// Acks and MaxLogBytes are then not used.
	Commands bool
	// Command returns the command of a child, with this context: a program that calls Child
	// with its standard input and output.
	Command func(context.Context) *exec.Cmd
	// Progress, if not nil, is called when a round begins.
	Progress func(done int, r Round)
	// Fault is one that the run must report; for tests of the run itself.
	Fault Fault
}

// A Fault is a defect that is put in on purpose, to prove that a run reports it.
type Fault string

// The faults.
const (
	FaultLie  Fault = "lie"  // syncs before a power cut do nothing and report success
	FaultDrop Fault = "drop" // the last message that had to survive is wiped out of the log
	FaultSwap Fault = "swap" // with Commands: the swap of a killed repair is not completed
)

// Run tortures the store in a directory round by round. It stops at the first
// violation, which is in the summary and no error. The summary is of use, as far as
// it goes, when the error is that of ctx.
func Run(ctx context.Context, o Options) (*Summary, error) {
	if o.Commands {
		return runCommands(ctx, o)
	}
	content, err := newContent(o.Seed)
	if err != nil {
		return nil, err
	}
	dir := directory(o.Dir)
	from, ledger, err := dir.start(o.Seed, o.From)
	if err != nil {
		return nil, err
	}
	s := &Summary{
		Schema: Schema, Dir: o.Dir, Seed: o.Seed, From: from, Next: from,
		Lives: make(map[Death]int), Refused: make(map[Death]int64), Disturbances: make(map[string]int), Violations: []Violation{},
	}
	r := &run{Options: o, dir: dir, content: content, ledger: ledger, summary: s}
	start := time.Now()
	err = r.rounds(ctx, start)
	s.Seconds = time.Since(start).Seconds()
	s.Deleted = ledger.live()
	s.Stored, s.LogBytes = len(ledger.Records)-s.Deleted, ledger.end()-ledger.Min
	for f := range ledger.forms {
		if f.kind == delivered {
			s.Delivered++
		}
	}
	return s, err
}

// A run is in progress.
type run struct {
	Options
	dir     directory
	content *content
	ledger  *ledger
	summary *Summary
}

// rounds runs the rounds and then checks all that the store holds.
func (r *run) rounds(ctx context.Context, start time.Time) error {
	var last Round
	for n := 0; n < r.Rounds && (n == 0 || r.Duration == 0 || time.Since(start) < r.Duration); n++ {
		last = drawRound(r.Seed, r.summary.Next, r.Acks)
		if r.Progress != nil {
			r.Progress(n, last)
		}
		var v violations
		if err := r.round(ctx, &v, last); err != nil {
			return fmt.Errorf("round %d: %w", last.Number, err)
		}
		r.summary.Rounds++
		if len(v) > 0 {
			return r.violated(v, last)
		}
		r.summary.Next++
	}
	var v violations
	if err := r.check(ctx, &v, last, nil); err != nil || len(v) == 0 {
		return err
	}
	return r.violated(v, last)
}

// violated sets the store aside.
func (r *run) violated(v violations, round Round) error {
	r.summary.Violations = append(r.summary.Violations, Violation{Round: round, Texts: v.listed(), Store: r.dir.violation(round.Number)})
	return r.dir.setAside(round.Number)
}

// round runs the lives of a round and checks what they left.
func (r *run) round(ctx context.Context, v *violations, round Round) error {
	options, err := optionsOf(round.Set, r.Seed, 0, round.Check)
	if err != nil {
		return err
	}
	if err := os.RemoveAll(r.dir.image().Dir); err != nil {
		return err
	}
	var lives []*history
	for i, life := range round.Lives {
		h := &history{
			spec: spec{
				Round: round.Number, Number: i, Set: round.Set, Life: life, Seed: r.Seed, MaxLogBytes: r.MaxLogBytes,
				Image: r.dir.image(), Clone: r.dir.clone(), Record: life.keepsCache() && i < len(round.Lives)-1, Fault: r.Fault,
			},
			puts: make(map[ID]what), recovered: -1,
			async: options.Flush == engine.FlushAsync, buffers: options.SyncPath == engine.SyncPwrite,
		}
		if life.Removal != "" {
			if h.removed, err = r.dir.image().remove(life.Removal, rand.New(rand.NewPCG(life.Seed, 2))); err != nil {
				return err
			}
		}
		err := errors.Join(os.RemoveAll(h.Clone), runChild(ctx, v, h, r.content, r.Command))
		if err == nil && h.cloned {
			err = r.dir.swap()
		}
		if err != nil || len(*v) > 0 {
			return err
		}
		lives = append(lives, h)
	}
	if r.Fault == FaultDrop {
		if err := drop(r.dir.store(), lives, options.CommitLogFileBytes); err != nil {
			return err
		}
	}
	if err := r.check(ctx, v, round, lives); err != nil || len(*v) > 0 {
		return err
	}
	return r.dir.keep(round.Number+1, r.ledger)
}

// sampledRecords of earlier rounds are checked after each round.
const sampledRecords = 300

// check opens the store and compares it with what a round has put: its records, and some of
// earlier ones. Without lives it compares all that the ledger has.
func (r *run) check(ctx context.Context, v *violations, round Round, lives []*history) error {
	options, err := optionsOf(round.Set, r.Seed, 0, round.Check)
	if err != nil {
		return err
	}
	return r.open(ctx, v, options, func(c *checker) error {
		if err := c.logBegin(r.MaxLogBytes); err != nil {
			return err
		}
		end := c.store.Snapshot().Recovery.EndOffset
		records, err := c.quiesce(ctx)
		if err != nil {
			return err
		}
		for i, cost := range compare(v, r.ledger, records, lives) {
			r.summary.count(lives[i], cost)
		}
		if len(*v) > 0 {
			return nil
		}
		r.summary.disturbed(round, lives, records, end)
		first := len(r.ledger.Records)
		r.ledger.add(records)
		if len(lives) == 0 {
			first = 0
		}
		rng := rand.New(rand.NewPCG(r.Seed, uint64(round.Number)))
		c.byQueue(first, rng)
		for i := first; i < len(r.ledger.Records) && ctx.Err() == nil; i++ {
			c.again(i)
		}
		for range min(first, sampledRecords) {
			c.again(rng.IntN(first))
		}
		return ctx.Err()
	})
}

// checkTimeout bounds a check, which takes seconds: a store that hangs fails it.
const checkTimeout = 10 * time.Minute

// open opens the store for a check, closes and audits it. Errors of the store are
// violations.
func (r *run) open(ctx context.Context, v *violations, o engine.Options, check func(*checker) error) error {
	done := make(chan error, 1)
	go func() { done <- r.opened(ctx, v, o, check) }()
	select {
	case err := <-done:
		return err
	case <-time.After(checkTimeout):
		stacks := make([]byte, 64<<10)
		return fmt.Errorf("check %s: no end within %v: %s", r.dir.store(), checkTimeout, stacks[:runtime.Stack(stacks, true)])
	}
}

// opened is open without a limit of time.
func (r *run) opened(ctx context.Context, v *violations, o engine.Options, check func(*checker) error) error {
	s, err := engine.Open(r.dir.store(), o)
	if err != nil {
		v.add("open: %v", err)
		return nil
	}
	err = check(&checker{violations: v, content: r.content, store: s, ledger: r.ledger, counts: &r.summary.Checks})
	err = errors.Join(err, s.Close())
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if errors.Is(err, errSmallLimit) {
		return err
	}
	if err != nil {
		v.add("%v", err)
		return nil
	}
	report, err := audit.Verify(ctx, r.dir.store(), audit.Options{IndexSlots: o.IndexSlots, IndexItems: o.IndexItems})
	if err != nil {
		return err
	}
	for _, f := range report.Faults {
		v.add("audit: %v", f)
	}
	if more := report.FaultCount - len(report.Faults); more > 0 {
		v.add("audit: %d more faults", more)
	}
	r.summary.Checks.Audits++
	return nil
}

// drop wipes the last message that had to survive out of the log, and what follows
// it in its file.
func drop(store string, lives []*history, fileBytes int64) error {
	last := int64(-1)
	for _, h := range lives {
		for _, a := range h.acks {
			if a.end() <= h.required() {
				last = max(last, a.Offset)
			}
		}
	}
	if last < 0 {
		return nil
	}
	return overwrite(filepath.Join(store, "commitlog", fileName(last/fileBytes*fileBytes)), last%fileBytes, make([]byte, fileBytes-last%fileBytes))
}
