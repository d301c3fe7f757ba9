package torture

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"commitlab/engine/fsutil/dirtest"
)

// asChild is the environment variable that makes the test binary act as the child process.
const asChild = "TORTURE_TEST_CHILD"

func TestMain(m *testing.M) {
	if os.Getenv(asChild) != "" {
		if err := Child(os.Stdin, os.Stdout); err != nil {
			panic(err)
		}
		os.Exit(0)
	}
	// The tests mostly wait for timers, so several can share a CPU.
	if err := flag.Set("test.parallel", "12"); err != nil {
		panic(err)
	}
	os.Exit(m.Run())
}

// childCommand runs the test binary as the child process. It disables race reports, because a
// simulated power failure deliberately copies memory while the store is writing to it.
func childCommand(ctx context.Context) *exec.Cmd {
	cmd := exec.CommandContext(ctx, os.Args[0])
	cmd.Env = append(os.Environ(), asChild+"=1", "GORACE=report_bugs=0")
	return cmd
}

// torture calls Run and fails the test if it returns an error. Violations are left to the caller.
func torture(t *testing.T, o Options) *Summary {
	t.Helper()
	o.ChildCommand = childCommand
	if o.MaxAcks == 0 {
		o.MaxAcks = 400
	}
	r, err := Run(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// mustPass fails the test if the run found a violation.
func mustPass(t *testing.T, r *Summary) {
	t.Helper()
	if len(r.Violations) > 0 {
		t.Fatal(text(t, r))
	}
}

func text(t *testing.T, r *Summary) string {
	t.Helper()
	var b bytes.Buffer
	if err := r.Text(&b); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

// Twenty rounds cover every option set and every ending. The counters in the summary must show that
// the run really exercised the store. A round mostly waits, so four stores take five rounds each.
func TestRun_FindsNoViolationInTwentyRounds(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	const rounds, stores = 20, 4
	var summaries [stores]*Summary
	passed := t.Run("from round", func(t *testing.T) {
		for i := range summaries {
			first := 1 + i*rounds/stores
			t.Run(fmt.Sprint(first), func(t *testing.T) {
				t.Parallel()
				summaries[i] = torture(t, Options{Dir: dirtest.Scratch(t), Seed: 1, FirstRound: first, Rounds: rounds / stores})
				mustPass(t, summaries[i])
				t.Log(text(t, summaries[i]))
			})
		}
	})
	if !passed {
		return
	}
	r := summaries[0]
	for _, other := range summaries[1:] {
		addCounters(r, other)
	}
	for _, d := range endings {
		if r.Sessions[d] < rounds/len(endings) {
			t.Errorf("ending %s occurred %d times, want at least %d", d, r.Sessions[d], rounds/len(endings))
		}
	}
	for _, s := range optionSets {
		_, kept := r.Lost[s.name]
		if _, cut := r.Lost[s.name+", power failure"]; !kept && !cut {
			t.Errorf("option set %s was not used", s.name)
		}
	}
	for name, n := range map[string]int64{
		"acknowledged":   r.Acked,
		"records read":   r.Checks.Records - int64(r.Stored),
		"found by queue": r.Checks.ByQueue - int64(r.Stored),
		"queries by key": r.Checks.ByKey - int64(r.Stored),
		"found by tag":   r.Checks.ByTag,
		readBlocks:       int64(r.Disturbances[readBlocks]),
		"audits":         r.Checks.Audits - rounds,
		// Depending on machine load, the disk may have space again before any put needs it, so also
		// count a full disk during Open.
		"failed on a full disk": r.FailedPuts[endDiskFull] +
			int64(r.Disturbances["disk full while opening the store"]),
		"failed after a failed sync": r.FailedPuts[endSyncFail],
		"batches":                    int64(r.Batches),
		"huge bodies":                int64(r.Huge),
		"handled by consumers":       r.Checks.Handled,
		"results of handlers":        r.Checks.Results,
		"backups":                    r.Checks.Backups,
		"reported as corrupt":        r.Checks.Corrupt,
		"positions saved in time":    r.Checks.SavedInTime,
		"delayed":                    int64(r.Delivered),
	} {
		if n < 1 {
			t.Errorf("counter %q is too low by %d", name, 1-n)
		}
	}
	if len(r.Disturbances) < 7 {
		t.Errorf("got disturbances %v, want at least 7 kinds", r.Disturbances)
	}
	for _, s := range optionSets {
		if strings.HasPrefix(s.name, "async-") && !strings.Contains(s.name, "transient") && r.Lost[s.name] > 0 {
			t.Errorf("%s lost %d messages though the page cache survived", s.name, r.Lost[s.name])
		}
	}
}

// addCounters adds the counters of other to those of r.
func addCounters(r, other *Summary) {
	r.Acked += other.Acked
	r.Batches += other.Batches
	r.Huge += other.Huge
	r.Checks.Handled += other.Checks.Handled
	r.Checks.Results += other.Checks.Results
	r.Checks.Backups += other.Checks.Backups
	r.Checks.Corrupt += other.Checks.Corrupt
	r.Checks.SavedInTime += other.Checks.SavedInTime
	r.Stored += other.Stored
	r.Delivered += other.Delivered
	r.Checks.Records += other.Checks.Records
	r.Checks.ByQueue += other.Checks.ByQueue
	r.Checks.ByKey += other.Checks.ByKey
	r.Checks.ByTag += other.Checks.ByTag
	r.Checks.Audits += other.Checks.Audits
	addCounts(r.Sessions, other.Sessions)
	addCounts(r.FailedPuts, other.FailedPuts)
	addCounts(r.Disturbances, other.Disturbances)
	addCounts(r.Lost, other.Lost)
}

func addCounts[K comparable, N int | int64](sums, counts map[K]N) {
	for key, n := range counts {
		sums[key] += n
	}
}

// A round with an injected fault must report a violation, and the same round must pass without the
// fault.
func TestRun_DetectsInjectedFaults(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for _, c := range []struct {
		fault Fault
		// The rounds are sync-pwrite with a power failure, sync-msync-blocking with a kill, and
		// sync-msync-body-crc with a clean shutdown.
		round int
	}{{faultSkipSyncs, 1}, {faultDropMessage, 5}, {faultDropMessage, 19}} {
		t.Run(fmt.Sprintf("%s in round %d", c.fault, c.round), func(t *testing.T) {
			t.Parallel()
			dir := dirtest.Scratch(t)
			o := Options{Dir: dir, Seed: 1, FirstRound: c.round, Rounds: 3, Fault: c.fault}
			found := torture(t, o)
			if len(found.Violations) != 1 || found.Rounds != 1 || found.NextRound != c.round {
				t.Fatalf("want the run to stop with a violation in its first round, got: %s", text(t, found))
			}
			v := found.Violations[0]
			// Open may detect the loss itself: the checkpoint records how much of the log was durable,
			// and a record in the next file reveals the gap.
			text := strings.Join(v.Texts, "\n")
			const lost, detected = "is lost: acknowledged at log offset", "commit log is corrupt"
			if !strings.Contains(text, lost) && !strings.Contains(text, detected) {
				t.Errorf("got violations %q, want one with %q or %q", v.Texts, lost, detected)
			}
			if _, err := os.Stat(filepath.Join(v.Store, "commitlog")); err != nil {
				t.Errorf("the store was not kept: %v", err)
			}
			o.Fault, o.Rounds = "", 1
			mustPass(t, torture(t, o))
		})
	}
}

// With a limit on the commit log size, every destroy mode deletes the oldest files and nothing
// else.
func TestRun_RetentionDeletesOnlyOldestFiles(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for _, force := range []bool{false, true} {
		t.Run(fmt.Sprint("force=", force), func(t *testing.T) {
			t.Parallel()
			r := torture(t, Options{Dir: dirtest.Scratch(t), Seed: 3, Rounds: 9, MaxLogBytes: 3 << 20, Force: force})
			mustPass(t, r)
			if r.Deleted == 0 || r.Stored == 0 || r.LogBytes > 6<<20 {
				t.Errorf("%d records deleted and %d kept in %d bytes; want some of each, in at most 6 MiB",
					r.Deleted, r.Stored, r.LogBytes)
			}
		})
	}
}

// An existing run can resume or repeat its last round. Any other start is rejected.
func TestRun_ResumesOrRepeatsLastRound(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	dir := dirtest.Scratch(t)
	o := Options{Dir: dir, Seed: 3, Rounds: 2, MaxAcks: 20}
	mustPass(t, torture(t, o))
	second := torture(t, o)
	mustPass(t, second)
	if second.FirstRound != 3 || second.NextRound != 5 {
		t.Errorf("resumed at round %d with next round %d, want 3 and 5", second.FirstRound, second.NextRound)
	}
	o.FirstRound, o.Rounds = 4, 1
	again := torture(t, o)
	mustPass(t, again)
	if again.FirstRound != 4 || again.Stored == 0 {
		t.Errorf("repeated round %d with %d records, want round 4 with some records", again.FirstRound, again.Stored)
	}
	for name, bad := range map[string]Options{
		"round before the last": {Dir: dir, Seed: 3, FirstRound: 2, Rounds: 1},
		"future round":          {Dir: dir, Seed: 3, FirstRound: 9, Rounds: 1},
		"other seed":            {Dir: dir, Seed: 4, Rounds: 1},
		"unrelated directory":   {Dir: filepath.Join(dir, "store"), Seed: 3, Rounds: 1},
	} {
		bad.ChildCommand = childCommand
		if _, err := Run(t.Context(), bad); !errors.Is(err, ErrDirectory) {
			t.Errorf("%s: %v, want %v", name, err, ErrDirectory)
		}
	}
	o.FirstRound = 0
	if r := torture(t, o); r.FirstRound != 5 || len(r.Violations) > 0 {
		t.Errorf("the rejected runs changed the directory: %s", text(t, r))
	}
}

// A run that is interrupted during a round resumes with that round.
func TestRun_ResumesInterruptedRound(t *testing.T) {
	t.Parallel()
	dir := dirtest.Scratch(t)
	ctx, cancel := context.WithCancel(t.Context())
	o := Options{Dir: dir, Seed: 5, Rounds: 1000, MaxAcks: 50, ChildCommand: childCommand}
	o.Progress = func(done int, _ Round) {
		if done == 1 {
			time.AfterFunc(20*time.Millisecond, cancel)
		}
	}
	r, err := Run(ctx, o)
	if !errors.Is(err, context.Canceled) || r == nil {
		t.Fatalf("got summary %v and error %v, want a summary and %v", r, err, context.Canceled)
	}
	o.Progress, o.Rounds = nil, 1
	next := torture(t, o)
	mustPass(t, next)
	if next.FirstRound != r.NextRound {
		t.Errorf("resumed at round %d, want %d", next.FirstRound, r.NextRound)
	}
}

func TestRun_StartsNoRoundAfterDuration(t *testing.T) {
	t.Parallel()
	r := torture(t, Options{Dir: dirtest.Scratch(t), Seed: 5, Rounds: 1000, MaxAcks: 5, Duration: time.Millisecond})
	mustPass(t, r)
	if r.Rounds != 1 {
		t.Errorf("ran %d rounds, want only the first", r.Rounds)
	}
}

func skipIfShort(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("runs rounds of the crash test; not with -short")
	}
}

func TestRun_DetectsForcedDeletionThatNobodyAskedFor(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	r := torture(t, Options{Dir: dirtest.Scratch(t), Seed: 1, Rounds: 20, Fault: faultForceDeletion})
	if report := text(t, r); !strings.Contains(report, "unexpired messages were deleted") {
		t.Errorf("the deletion was not detected:\n%s", report)
	}
}
