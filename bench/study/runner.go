package study

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"commitlab/bench/result"
	"commitlab/engine/fsutil"
)

// Launch runs one slot of a study whose directory is open, in a process of its
// own or wherever it likes, and returns when the slot's run has ended. When
// ctx is cancelled it ends the run early, so that what was measured is kept.
// A run that was measured and came out failed or invalid is no error.
type Launch func(ctx context.Context, dir *result.Dir, slot result.Slot) error

// Runner works through the order of a study.
type Runner struct {
	Launch   Launch
	Cooldown time.Duration
	Limit    time.Duration // for this call of Run; see Spec.Limit. 0 for none
	// Begin is called before each slot that is run, with how many of the order
	// are behind it, skipped ones included. Nil is allowed.
	Begin func(slot result.Slot, done int)
	// Ended is called after each slot that was run. Nil is allowed.
	Ended func(slot result.Slot, m result.Manifest)
	// Dropped is called when a block is dropped, with the reason. Nil is allowed.
	Dropped func(block int, why string)
	// LeftOut is called with the scenarios that are left out of all blocks but the
	// first; see fitting. Nil is allowed.
	ScenariosSkipped func(scenarios []string)

	synced chan struct{} // closed when the last sync of rest has ended; nil before the first
}

// studyLock is in the directory of a study, and locked while a Runner works on it.
const studyLock = "study.lock"

// Tally counts the slots of a study by how their runs ended.
type Tally struct {
	OK, Invalid, Failed int
	Unavailable         int // nothing was measured: something is not on this machine
	Resumed             int // of these, those that an earlier call ran
	Skipped             int // not run, because of the limit
	Reasons             []string
}

// Run runs every slot that has no ended run yet, in the order of the study.
// Interrupted runs are repeated, and those for which something was not on the
// machine: it may be there now. All others stand, but for those of a block that the
// machine spoiled: it is dropped whole and run once more, after the others. Where the
// first block shows that the limit does not allow for the blocks that a conclusion needs, the
// last scenarios are left out of the others. It returns ctx.Err() when it was interrupted; runs that failed
// or are invalid are in the tally only.
//
// One Run at a time works on a study: a second one, of any process, fails with a
// *fsutil.LockedError and changes nothing.
func (r *Runner) Run(ctx context.Context, dir *result.Dir) (tally Tally, err error) {
	lock, err := fsutil.AcquireLock(filepath.Join(dir.Path, studyLock))
	if err != nil {
		return tally, fmt.Errorf("run study %s: %w", dir.Path, err)
	}
	defer func() { err = errors.Join(err, lock.Release()) }()
	watch := blockTimer{limit: r.Limit, start: time.Now()}
	blocks := slices.Collect(byBlock(dir.Study.Order))
	planned := len(blocks)
	took := make(map[string]time.Duration) // by scenario, in the first block
	for i := 0; i < len(blocks); i++ {
		slots := blocks[i]
		counted, loads, err := r.block(ctx, dir, slots, took, func() bool { return watch.mayBegin(i+1, time.Since(watch.start)) })
		if i == 0 && r.Limit > 0 && counted.Resumed == 0 {
			tally.Skipped += r.skipScenarios(dir.Study, blocks[1:], took, r.Limit-time.Since(watch.start))
		}
		why := dropReason(loads)
		if err != nil || why == "" || counted.Resumed == len(slots) {
			tally.add(counted)
			if err != nil {
				return tally, err
			}
			continue
		}
		if err := dir.DropBlock(slots[0].Block, why); err != nil {
			return tally, err
		}
		if r.Dropped != nil {
			r.Dropped(slots[0].Block, why)
		}
		if i < planned {
			blocks = append(blocks, slots)
		} else {
			tally.Skipped += len(slots)
		}
	}
	return tally, nil
}

// leaveOut removes from blocks the scenarios that do not fit, and returns the number of
// runs removed.
func (r *Runner) skipScenarios(study *result.Study, blocks [][]result.Slot, took map[string]time.Duration, left time.Duration) (runs int) {
	scenarioOf := make(map[string]string, len(study.Cells))
	var scenarios []string
	for _, c := range study.Cells {
		scenarioOf[c.Name] = c.Scenario
		if !slices.Contains(scenarios, c.Scenario) {
			scenarios = append(scenarios, c.Scenario)
		}
	}
	n := scenariosThatFit(scenarios, took, min(len(blocks), blocksNeeded(*study)-1), left)
	if n == len(scenarios) {
		return 0
	}
	for i, slots := range blocks {
		blocks[i] = slices.DeleteFunc(slices.Clone(slots), func(s result.Slot) bool {
			return !slices.Contains(scenarios[:n], scenarioOf[s.Cell])
		})
		runs += len(slots) - len(blocks[i])
	}
	if r.ScenariosSkipped != nil {
		r.ScenariosSkipped(scenarios[n:])
	}
	return runs
}

// fitting returns how many of the scenarios, from the first on and at least one, can run so many
// more blocks in the time left, if each run takes a tenth longer than before. With
// enough blocks some scenarios reach a conclusion; with a few blocks none does. The choice
// depends on the times alone and not on results.
func scenariosThatFit(scenarios []string, took map[string]time.Duration, blocks int, left time.Duration) int {
	need := time.Duration(0)
	for i, s := range scenarios {
		need += took[s] * time.Duration(blocks) * 11 / 10
		if need > left {
			return max(i, 1)
		}
	}
	return len(scenarios)
}

// byBlock splits an order into its blocks.
func byBlock(order []result.Slot) iter.Seq[[]result.Slot] {
	return func(yield func([]result.Slot) bool) {
		for len(order) > 0 {
			n := slices.IndexFunc(order, func(s result.Slot) bool { return s.Block != order[0].Block })
			if n < 0 {
				n = len(order)
			}
			if !yield(order[:n]) {
				return
			}
			order = order[n:]
		}
	}
}

// block runs those slots of a block that have no run yet, if there is time for them.
// It counts them, adds the time that each scenario took, and returns what the machine did
// in each run.
func (r *Runner) block(ctx context.Context, dir *result.Dir, slots []result.Slot, took map[string]time.Duration, mayBegin func() bool) (tally Tally, loads []*result.Load, err error) {
	count := func(slot result.Slot, m result.Manifest) {
		tally.count(slot, m)
		if m.End != nil && time.Duration(m.DurationNs)*time.Duration(len(slots)) >= minBlockLength {
			loads = append(loads, m.End.Load)
		}
	}
	for _, slot := range slots {
		m, err := result.ReadManifest(dir.RunPath(slot.Cell, slot.Block))
		if err == nil && isFinal(m) {
			tally.Resumed++
			count(slot, m)
			continue
		}
		if err := ctx.Err(); err != nil {
			return tally, loads, err
		}
		if !mayBegin() {
			tally.Skipped++
			continue
		}
		begun := time.Now()
		if r.Begin != nil {
			r.Begin(slot, slices.Index(dir.Study.Order, slot))
		}
		if m, err = r.run(ctx, dir, slot); err != nil {
			return tally, loads, err
		}
		if r.Ended != nil {
			r.Ended(slot, m)
		}
		if m.Status() == result.Interrupted {
			// The run knows of the interrupt at its end; the context may not yet.
			if err := ctx.Err(); err != nil {
				return tally, loads, err
			}
			return tally, loads, fmt.Errorf("cell %s, block %d: %s", slot.Cell, slot.Block, m.Reason())
		}
		count(slot, m)
		if err := r.settle(ctx); err != nil {
			return tally, loads, err
		}
		if cell, ok := dir.Study.Cell(slot.Cell); ok {
			took[cell.Scenario] += time.Since(begun)
		}
	}
	return tally, loads, nil
}

// A block in which the host took mostSteal of the processor time is dropped: on average over its
// runs, whatever they measured and whichever configuration they were of.
//
// Note: throttling drops no block. A CPU quota is the same in a repetition, and how hard it hits
// depends on the configuration. Own time leaves it out, and the report has it as a column.
const maxSteal = 0.25

// shortestJudged exempts very short blocks: a run counts in that average if its planned window,
// times the runs of its block, is at least this long. The kernel reports steal in steps of 10 ms,
// and a few of them would spoil a shorter block.
const minBlockLength = 500 * time.Millisecond

// spoiled states why a block must be dropped, whole; "" if it stands. It sees nothing
// of what the targets did.
func dropReason(loads []*result.Load) string {
	sum, n := 0.0, 0
	for _, l := range loads {
		if l != nil && l.Steal != nil {
			sum, n = sum+*l.Steal, n+1
		}
	}
	if steal := sum / float64(max(n, 1)); steal > maxSteal {
		return fmt.Sprintf("the host took %.0f %% of the processor time, more than %.0f %%", 100*steal, 100*maxSteal)
	}
	return ""
}

// blockWatch decides whether there is time for another block, from the longest
// one so far.
type blockTimer struct {
	limit   time.Duration
	start   time.Time
	block   int // under way; 0 before the first
	begun   time.Duration
	longest time.Duration
	over    bool
}

// mayBegin is asked before each slot that is to be run. Once it has refused a
// block it refuses all.
func (w *blockTimer) mayBegin(block int, elapsed time.Duration) bool {
	if block == w.block || w.limit == 0 || w.over {
		return !w.over
	}
	if w.block > 0 {
		w.longest = max(w.longest, elapsed-w.begun)
		w.over = elapsed+w.longest > w.limit
	}
	w.block, w.begun = block, elapsed
	return !w.over
}

func (r *Runner) run(ctx context.Context, dir *result.Dir, slot result.Slot) (result.Manifest, error) {
	launchErr := r.Launch(ctx, dir, slot)
	m, err := result.ReadManifest(dir.RunPath(slot.Cell, slot.Block))
	if err := errors.Join(launchErr, err); err != nil {
		return m, fmt.Errorf("cell %s, block %d: %w", slot.Cell, slot.Block, err)
	}
	return m, nil
}

// longestSync bounds the wait for a sync. The files of the run are removed by then; what
// is left to write back belongs to others, and beside a compiler it never ends.
const maxSyncWait = 200 * time.Millisecond

// rest brings the machine back to where the last run found it: everything is written
// back, or longestSync has passed, then nothing happens for a while. The page cache of
// the run's files went when they were removed.
func (r *Runner) settle(ctx context.Context) error {
	if r.synced == nil || isClosed(r.synced) {
		r.synced = make(chan struct{})
		go func(done chan struct{}) {
			syscall.Sync()
			close(done)
		}(r.synced)
	}
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-r.synced:
	case <-time.After(maxSyncWait):
	}
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(r.Cooldown):
		return nil
	}
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

func (t *Tally) add(o Tally) {
	t.OK += o.OK
	t.Invalid += o.Invalid
	t.Failed += o.Failed
	t.Unavailable += o.Unavailable
	t.Resumed += o.Resumed
	t.Skipped += o.Skipped
	t.Reasons = append(t.Reasons, o.Reasons...)
}

func (t *Tally) count(slot result.Slot, m result.Manifest) {
	switch m.Status() {
	case result.OK:
		t.OK++
		return
	case result.Invalid:
		t.Invalid++
	case result.Unavailable:
		t.Unavailable++
	default:
		t.Failed++
	}
	t.Reasons = append(t.Reasons, fmt.Sprintf("%s, block %d: %s: %s", slot.Cell, slot.Block, m.Status(), m.Reason()))
}
