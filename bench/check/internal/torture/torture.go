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
	"slices"
	"time"

	"commitlab/engine"
	"commitlab/engine/audit"
)

// Options configures the crash test.
type Options struct {
	Dir        string
	Seed       uint64
	FirstRound int           // 0 resumes after the last round in Dir
	Rounds     int           // number of rounds, at least 1
	Duration   time.Duration // no new round starts after this time; 0 means no limit
	MaxAcks    int           // maximum number of acknowledged puts before a session's crash is triggered
	// MaxLogBytes is the commit log size above which the store deletes its oldest files. It must
	// exceed the amount of data written between two checks of the store. Zero means that nothing is
	// deleted.
	MaxLogBytes int64
	// Force makes the store meet MaxLogBytes by forced deletion on a nearly full volume.
	Force bool
	// Large makes each round write tens of megabytes to a new store with large log files. MaxAcks
	// is then ignored, and MaxLogBytes must be zero.
	Large bool
	// Expiry makes each round write to many queues of a new store whose log is so short that records
	// are deleted before their queue entries are durable. MaxLogBytes must be zero.
	Expiry bool
	// KillCommands makes the test kill a repair instead of a store that is serving puts.
	// The MaxAcks and MaxLogBytes fields are
	// then ignored.
	KillCommands bool
	// ChildCommand returns the command that starts a child process to be crashed. The command must
	// be bound to the given context. The program must call the Child function with its standard
	// input and output.
	ChildCommand func(context.Context) *exec.Cmd
	// Progress, if not nil, is called at the start of each crash-and-check round with the number of
	// rounds completed so far.
	Progress func(done int, r Round)
	// Fault deliberately injects a defect, to prove that the crash test detects it.
	Fault Fault
}

// A Fault is a defect that is injected on purpose to show that the crash test detects it. The empty
// string means no fault.
type Fault string

const (
	faultSkipSyncs       Fault = "lie"     // log syncs before a power failure report success but do nothing
	faultDropMessage     Fault = "drop"    // the last message that must survive is erased from the commit log
	faultForceDeletion   Fault = "force"   // the store deletes files by force, although Options.Force is not set
	faultHoldPositions   Fault = "unsaved" // the store does not save the positions of consumers in the background
	faultEarlyPositions  Fault = "early"   // a position is saved once its message is flushed, before the handler's result is
	faultSkipConfigSyncs Fault = "config"  // the syncs of config/consumers.json do nothing
	faultAbandonRepair   Fault = "abandon" // with Options.KillCommands, Open does not finish a killed repair
)

// Run repeatedly crashes the store in o.Dir and checks it after recovery. It stops after the
// requested number of rounds or at the first failed check. A failed check is reported in the
// summary, not as an error. If ctx is canceled, Run returns the context's error and a summary of
// the completed rounds.
func Run(ctx context.Context, o Options) (*Summary, error) {
	content := &content{seed: o.Seed, large: o.Large, expiry: o.Expiry}
	path, err := filepath.Abs(o.Dir) // the store names its files by absolute paths
	if err != nil {
		return nil, err
	}
	prepare := directory.prepare
	switch {
	case o.KillCommands:
		path = filepath.Join(path, "commands")
		prepare = directory.prepareForCommands
	case o.Large:
		path = filepath.Join(path, "large")
	case o.Expiry:
		path = filepath.Join(path, "expiry")
	}
	dir := directory(path)
	firstRound, ledger, err := prepare(dir, o.Seed, o.FirstRound)
	if err != nil {
		return nil, err
	}
	summary := newSummary()
	summary.Seed, summary.FirstRound, summary.NextRound = o.Seed, firstRound, firstRound
	r := &run{Options: o, dir: dir, content: content, ledger: ledger, summary: summary}
	start := time.Now()
	// Even after an error, the summary describes the completed rounds.
	err = r.runRounds(ctx, start)
	summary.Seconds = time.Since(start).Seconds()
	deletedRecords := r.ledger.firstRetainedIndex()
	summary.Deleted += deletedRecords
	summary.Stored = len(r.ledger.Records) - deletedRecords
	summary.LogBytes = r.ledger.logEnd() - r.ledger.Min
	return summary, err
}

// A run holds the state of one execution of the crash test.
type run struct {
	Options
	dir     directory
	content *content
	ledger  *ledger
	summary *Summary
}

// runRounds runs crash-and-check rounds until all are done, the time is up, or one finds a
// violation. If the rounds shared one store and all passed, it then verifies every record that the
// store should still hold.
func (r *run) runRounds(ctx context.Context, start time.Time) error {
	runRound := r.runRound
	if r.KillCommands {
		runRound = r.runCommandRound
	}
	var round Round
	for n := range r.Rounds {
		timeIsUp := r.Duration != 0 && time.Since(start) >= r.Duration
		if n > 0 && timeIsUp { // the first round always runs
			break
		}
		round = r.plan(r.summary.NextRound)
		if r.Progress != nil {
			r.Progress(n, round)
		}
		var v violations
		if err := runRound(ctx, &v, round); err != nil {
			return fmt.Errorf("round %d: %w", round.Number, err)
		}
		r.summary.Rounds++
		if v.failed() {
			return r.recordViolation(v, round)
		}
		r.summary.NextRound++
	}
	if r.Large || r.Expiry || r.KillCommands { // each round had its own store
		return nil
	}
	var v violations
	if err := r.check(ctx, &v, round, nil); err != nil { // without sessions, it checks all records
		return err
	}
	if v.failed() {
		return r.recordViolation(v, round)
	}
	return nil
}

// plan returns the plan for the round with the given number.
func (r *run) plan(number int) Round {
	switch {
	case r.KillCommands:
		return Round{Number: number, Command: "repair"}
	case r.Large:
		return planLargeRound(r.Seed, number)
	case r.Expiry:
		return planExpiryRound(r.Seed, number, r.MaxAcks)
	}
	round := planRound(r.Seed, number, r.MaxAcks)
	if r.Force || r.Fault == faultForceDeletion { // the store refuses a backup on a volume where it deletes by force
		for i := range round.Sessions {
			round.Sessions[i].Backup = ""
		}
	}
	return round
}

// recordViolation adds a failed store check to the summary and keeps the store for inspection.
func (r *run) recordViolation(v violations, round Round) error {
	r.summary.Violations = append(r.summary.Violations, Violation{
		Round: round,
		Texts: v.truncated(),
		Store: r.dir.violationPath(round.Number),
	})
	return r.dir.keepFailedStore(round.Number)
}

// runRound runs one round of the crash test. It starts and crashes the planned child processes one
// after another, checks the store, and tests any planned corruption. If all checks pass, it saves
// the snapshot for the next round.
func (r *run) runRound(ctx context.Context, v *violations, round Round) error {
	options, err := optionsOf(round.OptionSet, r.Seed, noLogLimit, round.CheckOverrides)
	if err != nil {
		return err
	}
	// Delete the previous round's copy of the synced data. Without that copy, a simulated power
	// failure treats everything that is now in the store as durable.
	if err := r.dir.removeImages(); err != nil {
		return err
	}
	var sessions []*history
	before := r.ledger.Positions
	for i := range round.Sessions {
		h := &history{
			childSpec:    r.childSpec(round, i),
			asyncFlush:   options.Flush == engine.FlushAsync,
			usesBuffers:  options.SyncPath == engine.SyncPwrite,
			putStates:    make(map[messageID]eventKind),
			recoveredEnd: notRecovered,
		}
		if err := r.runSession(ctx, v, h); err != nil || v.failed() {
			return err
		}
		sessions = append(sessions, h)
		after, err := savedPositions(r.dir.storePath())
		if err != nil {
			v.failf("%v", err)
			return nil
		}
		compareSaved(v, &r.summary.Checks, h, before, after)
		// A kill may leave a save unsynced, which a power failure in a later session then undoes.
		losesPower := func(s Session) bool { return !s.keepsPageCache() }
		if !h.announcedKill || !slices.ContainsFunc(round.Sessions[i+1:], losesPower) {
			before = after
		}
		if err := r.checkBackup(ctx, v, round, sessions); err != nil || v.failed() {
			return err
		}
	}
	if r.Fault == faultDropMessage {
		if err := dropLastRequired(r.dir.storePath(), sessions, options.CommitLogFileBytes); err != nil {
			return err
		}
	}
	if err := r.check(ctx, v, round, sessions); err != nil || v.failed() {
		return err
	}
	if err := r.checkCorruption(ctx, v, round, options); err != nil || v.failed() {
		return err
	}
	if r.Large || r.Expiry { // in these modes, the next round must start with an empty store
		if err := r.discardStore(); err != nil {
			return err
		}
	}
	return r.dir.saveSnapshot(round.Number+1, r.ledger)
}

// childSpec returns the instructions for the i-th child process of a round.
func (r *run) childSpec(round Round, i int) childSpec {
	session := round.Sessions[i]
	isLast := i == len(round.Sessions)-1
	return childSpec{
		Round:          round.Number,
		SessionIndex:   i,
		OptionSet:      round.OptionSet,
		Session:        session,
		Seed:           r.Seed,
		MaxLogBytes:    r.MaxLogBytes,
		Force:          r.Force,
		Large:          r.Large,
		Expiry:         r.Expiry,
		Image:          r.dir.syncedImage(),
		CloneDir:       r.dir.clonePath(),
		ClockFile:      r.dir.clockPath(),
		BackupDir:      r.dir.backupDirectory().storePath(),
		ConfigImageDir: r.dir.configImagePath(),
		// A later process may simulate a power failure, and must then know what this one synced.
		RecordSyncs: session.keepsPageCache() && !isLast,
		Fault:       r.Fault,
	}
}

// runSession runs the child process that h specifies, and records its events in h. If the plan says
// so, it first deletes or truncates some queue or index files. Afterwards the store's directory
// holds only the data that survived the crash or shutdown of the process.
func (r *run) runSession(ctx context.Context, v *violations, h *history) error {
	if loss := h.Session.FileLoss; loss != "" {
		rng := rand.New(rand.NewPCG(h.Session.Seed, fileLossStream))
		lostCount, err := r.dir.syncedImage().loseFiles(loss, rng)
		if err != nil {
			return err
		}
		if lostCount > 0 {
			h.coveredConditions = append(h.coveredConditions, string(loss))
		}
	}
	if err := errors.Join(os.RemoveAll(h.CloneDir), os.RemoveAll(h.BackupDir), writeFile(h.ClockFile, nil)); err != nil {
		return err
	}
	if err := runChild(ctx, v, h, r.content, r.ChildCommand); err != nil {
		return err
	}
	if !h.savedCrashClone {
		return nil
	}
	// Power failed, and the clone holds the surviving files.
	if h.Session.TearsPositions {
		torn, err := tearPositions(h.CloneDir)
		if err != nil {
			return err
		}
		if torn {
			h.coveredConditions = append(h.coveredConditions, "file of positions torn")
		}
	}
	return r.dir.replaceWithClone()
}

// sampledRecords is the number of previously verified records that are read again in each check of
// the store.
const sampledRecords = 300

// check opens the store and verifies the records that the given child processes wrote, plus a
// sample of older records. If sessions is empty, it verifies every record that the store should
// hold. It adds failures to v and counts to the summary. It adds the new records to r.ledger, the
// list of records that later checks expect to find.
func (r *run) check(ctx context.Context, v *violations, round Round, sessions []*history) error {
	options, err := optionsOf(round.OptionSet, r.Seed, noLogLimit, round.CheckOverrides)
	if err != nil {
		return err
	}
	if r.Expiry {
		return r.checkExpiry(ctx, v, options, sessions)
	}
	return r.checkWithTimeout(ctx, v, options, func(c *checker) error {
		if err := c.checkLogStart(r.MaxLogBytes); err != nil {
			return err
		}
		newRecords, err := c.waitForDeliveries(ctx)
		if err != nil {
			return err
		}
		lostPerSession := compareWithPuts(v, r.ledger, newRecords, sessions)
		for i, lost := range lostPerSession {
			r.summary.addSession(sessions[i], lost)
		}
		if v.failed() {
			return nil
		}
		for _, record := range newRecords {
			if record.Kind == kindDelivered {
				r.summary.Delivered++
			}
		}
		firstToCheck := len(r.ledger.Records) // the records before this one are only sampled
		r.ledger.add(newRecords)
		if len(sessions) == 0 {
			firstToCheck = 0
		}
		c.checkReads(ctx, firstToCheck, rand.New(rand.NewPCG(r.Seed, uint64(round.Number))))
		c.checkConsumers(ctx, r.ledger.Records, sessions, len(sessions) == 0)
		return ctx.Err()
	})
}

// checkReads checks that each record in c.ledger.Records[first:] can be read by queue, by log
// offset and by key. It does the same for a random sample of the earlier records.
func (c *checker) checkReads(ctx context.Context, first int, rng *rand.Rand) {
	c.checkQueues(first, rng)
	for i := first; i < len(c.ledger.Records) && ctx.Err() == nil; i++ {
		c.recheckRecord(i)
	}
	for range min(first, sampledRecords) {
		c.recheckRecord(rng.IntN(first))
	}
}

// checkTimeout limits the time for checking a store, so that a hung store fails the test. A check
// normally takes seconds.
const checkTimeout = 10 * time.Minute

// checkWithTimeout opens the store and runs the given check with a time limit. On timeout, the
// error includes the stacks of all goroutines.
func (r *run) checkWithTimeout(
	ctx context.Context, v *violations, o engine.Options, check func(*checker) error,
) error {
	done := make(chan error, 1)
	go func() { done <- r.openAndCheck(ctx, v, o, check) }()
	select {
	case err := <-done:
		return err
	case <-time.After(checkTimeout):
		stacks := make([]byte, 64<<10)
		return fmt.Errorf("check of store %s did not finish within %v; goroutine stacks: %s",
			r.dir.storePath(), checkTimeout, stacks[:runtime.Stack(stacks, true)])
	}
}

// openAndCheck opens the store, runs the given check function, closes the store and audits its
// files. Errors from the store are recorded as test failures in v. An error is returned only if the
// check itself was impossible: ctx ended, the log size limit is too small, or the audit cannot run.
func (r *run) openAndCheck(ctx context.Context, v *violations, o engine.Options, check func(*checker) error) error {
	s, err := openStore(r.dir.storePath(), o)
	if err != nil {
		v.failf("cannot open the store: %v", err)
		return nil
	}
	err = check(&checker{violations: v, content: r.content, store: s, ledger: r.ledger, counts: &r.summary.Checks})
	err = errors.Join(err, s.Close())
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if errors.Is(err, errLogLimitTooSmall) {
		return err
	}
	if err != nil {
		v.failf("%v", err)
		return nil
	}
	return r.auditFiles(ctx, v, o)
}

// auditFiles verifies the files of the closed store, and adds each problem to v.
func (r *run) auditFiles(ctx context.Context, v *violations, o engine.Options) error {
	auditOptions := audit.Options{IndexSlots: o.IndexSlots, IndexItems: o.IndexItems}
	report, err := audit.Verify(ctx, r.dir.storePath(), auditOptions)
	if err != nil {
		return err
	}
	for _, f := range report.Faults {
		v.failf("the audit of the store's files found a problem: %v", f)
	}
	if more := report.FaultCount - len(report.Faults); more > 0 {
		v.failf("the audit of the store's files found %d more problems", more)
	}
	r.summary.Checks.Audits++
	return nil
}

// dropLastRequired deliberately loses data, to prove that the crash test detects the loss. It
// zeroes a commit log file, starting at the last message that must survive the crash.
func dropLastRequired(store string, sessions []*history, fileBytes int64) error {
	lastOffset := int64(-1)
	for _, h := range sessions {
		for _, ack := range h.acks {
			if ack.end() <= h.requiredEnd() {
				lastOffset = max(lastOffset, ack.Offset)
			}
		}
	}
	if lastOffset < 0 { // no message has to survive
		return nil
	}
	pos := lastOffset % fileBytes
	fileStart := lastOffset - pos
	zeros := make([]byte, fileBytes-pos)
	return overwrite(logFile(store, fileStart), pos, zeros)
}
