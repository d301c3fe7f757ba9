package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"time"

	"commitlab/bench/check/internal/torture"
	"commitlab/bench/report"
	"commitlab/bench/workload"
)

// tortureCommand crashes a store repeatedly and checks its data after each crash.
type tortureCommand struct {
	Dir      string        `arg:"" help:"Working directory. It must be new or empty, or hold an earlier run with the same seed, which is then resumed. The disk needs space for three times the data written."`
	Rounds   int           `default:"20" help:"Number of rounds. Each round crashes the store and checks its data."`
	Duration time.Duration `help:"Do not start a new round after this time; 0 for no limit."`
	Seed     uint64        `default:"1" help:"Seed for all random choices."`
	From     int           `help:"Number of the first round. By default, the test continues after the last round in the directory. A used directory can also repeat its last round, and a new one can start at any round."`
	Acks     int           `default:"400" help:"Maximum number of puts before each crash."`
	MaxLog   string        `xor:"mode" placeholder:"SIZE" help:"Delete the oldest commit log files whenever the log exceeds this size, such as 16MiB. It must be larger than the data written in one round. Default: delete nothing."`
	Force    bool          `help:"Meet --max-log by forced deletion on a nearly full volume, as RocketMQ does."`
	Large    bool          `xor:"mode" help:"Write up to about 100 MiB to a new store in each round, to reach what a store does only with large files and at high rates. Ignores --acks."`
	Expiry   bool          `xor:"mode" help:"Use a new store with many queues and a very short log in each round, so that records are deleted before their queue entries are synced."`
	Commands bool          `xor:"mode" help:"Kill the command 'store repair' instead of a running store. Each round uses a new store."`
	Fault    torture.Fault `hidden:"" default:"" enum:",lie,drop,force,unsaved,early,config,abandon" help:"Inject a fault that the checks must detect."`
}

// Run repeatedly crashes and checks a store, and prints the report. It returns an error if data was
// lost or corrupted.
func (c *tortureCommand) Run(ctx context.Context, env environment) error {
	if err := c.checkCounts(); err != nil {
		return err
	}
	maxLogBytes, err := c.maxLogBytes()
	if err != nil {
		return fmt.Errorf("--max-log: %w", err)
	}
	outcome, err := torture.Run(ctx, torture.Options{
		Dir:          c.Dir,
		Seed:         c.Seed,
		FirstRound:   c.From,
		Rounds:       c.Rounds,
		Duration:     c.Duration,
		MaxAcks:      c.Acks,
		MaxLogBytes:  maxLogBytes,
		Force:        c.Force,
		Large:        c.Large,
		Expiry:       c.Expiry,
		KillCommands: c.Commands,
		Fault:        c.Fault,
		ChildCommand: func(ctx context.Context) *exec.Cmd {
			return exec.CommandContext(ctx, env.executable, "torture-child")
		},
		Progress: func(done int, round torture.Round) {
			fmt.Fprintf(env.stderr, "round %d (%d of %d): %s\n", round.Number, done+1, c.Rounds, round)
		},
	})
	if outcome == nil { // the test could not start
		return err
	}
	// Even after an error, outcome describes the completed rounds.
	if err := errors.Join(err, outcome.Text(env.stdout)); err != nil {
		// If only the final check is left, it takes one more round to get there.
		left := max(c.Rounds-outcome.Rounds, 1)
		return fmt.Errorf("%w; resume with: %s", err, report.Quote(c.commandForRounds(outcome.NextRound, left)))
	}
	if len(outcome.Violations) > 0 {
		round := outcome.Violations[0].Round.Number
		return fmt.Errorf("round %d: data was lost or corrupted; to repeat the round: %s",
			round, report.Quote(c.commandForRounds(round, 1)))
	}
	return nil
}

// checkCounts validates the flags that say how much to do.
func (c *tortureCommand) checkCounts() error {
	nothingToDo := c.Rounds < 1 || c.Acks < 1
	if nothingToDo || c.From < 0 || c.Duration < 0 {
		return fmt.Errorf("--rounds %d, --from %d, --acks %d, --duration %v: want at least one round and one put, and no negative values",
			c.Rounds, c.From, c.Acks, c.Duration)
	}
	if c.From > torture.MaxRound/2 { // leave enough round numbers for any run
		return fmt.Errorf("--from: got %d, want at most %d", c.From, torture.MaxRound/2)
	}
	return nil
}

// maxLogBytes returns the value of --max-log, or 0 if it is not given.
func (c *tortureCommand) maxLogBytes() (int64, error) {
	n, err := workload.ParseBytes(cmp.Or(c.MaxLog, "0"))
	if err != nil {
		return 0, err
	}
	if c.Force && n < torture.LeastForcedLogBytes {
		return 0, fmt.Errorf("--force needs a size of at least %d bytes", torture.LeastForcedLogBytes)
	}
	if n > 0 && n < torture.LeastMaxLogBytes { // 0 means no limit
		return 0, fmt.Errorf("got %s, want at least the size of four commit log files, %d bytes",
			c.MaxLog, torture.LeastMaxLogBytes)
	}
	return n, nil
}

// commandForRounds returns a command line with which the user can resume or repeat the test,
// starting at round number from. It includes the flags of c that affect what a round does.
func (c *tortureCommand) commandForRounds(from, rounds int) []string {
	words := []string{
		"go", "run", "./bench/check", "torture", c.Dir,
		"--seed", strconv.FormatUint(c.Seed, 10), "--acks", strconv.Itoa(c.Acks),
		"--from", strconv.Itoa(from), "--rounds", strconv.Itoa(rounds),
	}
	if c.MaxLog != "" {
		words = append(words, "--max-log", c.MaxLog)
	}
	if c.Force {
		words = append(words, "--force")
	}
	if c.Large {
		words = append(words, "--large")
	}
	if c.Expiry {
		words = append(words, "--expiry")
	}
	if c.Commands {
		words = append(words, "--commands")
	}
	if c.Fault != "" {
		words = append(words, "--fault", string(c.Fault))
	}
	return words
}

// tortureChildCommand is the hidden command for the child process that the torture command crashes.
type tortureChildCommand struct{}

// Run operates a store as instructed on standard input, until the process is crashed.
func (tortureChildCommand) Run() error { return torture.Child(os.Stdin, os.Stdout) }
