package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"commitlab/bench/advise/tune"
	"commitlab/bench/load/machine/disk"
	"commitlab/bench/load/target/rocketmq"
	"commitlab/bench/load/workload"
	"commitlab/bench/report"
	"commitlab/bench/result"
	"commitlab/bench/study"
)

// tuneCommand searches for settings that raise the highest rate without rejections.
type tuneCommand struct {
	Conf          string         `arg:"" optional:"" name:"broker.conf" help:"The broker's configuration file. The file is not modified, and the paths, ports and replication that it sets are ignored."`
	Config        string         `placeholder:"NAME" help:"Tune the Go engine instead of RocketMQ. NAME is the configuration to start from; see 'loadgen list'. Do not also give a broker.conf."`
	Workload      string         `placeholder:"FILE|NAME" help:"The name of a built-in workload, or the path of a workload file. You can create such a file with 'loadgen workload'. Default: small."`
	Objective     string         `placeholder:"LIMITS" help:"The p99 latencies that a step must meet, besides having no rejection. Default: put=200ms,end-to-end=1s for a broker, and put=50ms,end-to-end=200ms for the engine."`
	Disk          string         `placeholder:"DISK" help:"Run on an emulated disk, which needs root: gp3, hdd or iops=6000,rate=250MiB/s,latency=1ms; see loadgen list. Default: real, the disk under --dir."`
	Dir           string         `placeholder:"DIR" help:"Directory for the temporary stores, on the disk to be measured but outside the broker's store. Default: inside the result directory."`
	AllowDataLoss bool           `help:"Also recommend settings that reduce durability. With such settings, a crash can lose more acknowledged messages."`
	Budget        *time.Duration `placeholder:"25m" help:"Time limit for the whole search. With --resume, the time already spent counts toward the limit. The time to download RocketMQ does not count. Default: 25m."`
	Resume        string         `placeholder:"RESULT" help:"Continue the search that is saved in this result directory."`
	Out           string         `default:"results" help:"Directory for the results. Each search creates a subdirectory named <UTC time>-tune."`
	Quiet         bool           `short:"q" help:"Do not show progress."`
}

// brokerGrace is how long the command waits after warning that a broker is running on this machine,
// so that the user can interrupt the command before the search starts.
const brokerGrace = 15 * time.Second

// Run performs the search and prints its answer. After an interrupt, it prints the results so far.
func (c *tuneCommand) Run(ctx context.Context, con console) error {
	s, err := c.session()
	if err != nil {
		return usage(err)
	}
	if err := checkDir(s.Stores); err != nil {
		return err
	}
	if err := c.prepare(ctx, con, s); err != nil {
		return err
	}
	begun := time.Now()
	if c.Resume == "" {
		if err := s.Create(); err != nil {
			return usage(fmt.Errorf("--out: %w", err))
		}
	}

	left := s.Budget - s.Spent
	p := newProgress(con.stderr, c.Quiet, int64(max(left, 1)), 0)
	p.endBy(begun.Add(left))
	p.note("searching for at most %s; writing results to %s", max(left, 0).Round(time.Second), s.Dir())
	err = s.Run(ctx, tune.Lab{
		Study: study.Run, Executable: program(), Note: p.note,
		Elapsed:  func() time.Duration { return time.Since(begun) },
		Progress: func(stage, activity string) { p.step(int64(time.Since(begun)), stage, activity) },
	})
	p.close()

	answer, answerErr := s.Answer()
	_, printErr := io.WriteString(con.stdout, answer)
	if err != nil {
		err = resumable(err, s.Dir())
	}
	return errors.Join(err, answerErr, printErr)
}

// prepare builds RocketMQ if the search needs it, and warns if a broker is running. The time spent
// in prepare does not count toward --budget.
func (c *tuneCommand) prepare(ctx context.Context, con console, s *tune.Session) error {
	if s.Conf != "" && !c.Quiet {
		fmt.Fprintln(con.stderr, "preparing RocketMQ; the first time, Maven downloads it, which takes about a minute")
	}
	if _, err := study.Program(ctx, program(), result.Config{Base: s.Base}); err != nil {
		return cmp.Or(ctx.Err(), err)
	}
	if broker := tune.RunningBroker(s.StoreDir()); broker != "" {
		fmt.Fprintf(con.stderr, "warning: %s. The search will slow that broker down and can make it reject messages. Starting in %s; press Ctrl-C to stop.\n", broker, brokerGrace)
		select {
		case <-ctx.Done():
			return errTuneInterrupted
		case <-time.After(brokerGrace):
		}
	}
	return nil
}

var errTuneInterrupted = codedError{exitInterrupted, errors.New("interrupted")}

// resumable wraps err, the error that stopped a search, and adds the command line that resumes the
// search saved in dir.
func resumable(err error, dir string) error {
	command := commandOf("tune", "--resume", dir)
	if errors.Is(err, context.Canceled) {
		err = errTuneInterrupted
	} else if short, ok := errors.AsType[tune.BudgetError](err); ok {
		err, command = usage(err), append(command, "--budget", short.Suggestion())
	}
	return fmt.Errorf("%w; continue with:\n  %s", err, report.Quote(command))
}

// session plans a new search or, with --resume, opens a saved search.
func (c *tuneCommand) session() (*tune.Session, error) {
	if c.Budget != nil && *c.Budget <= 0 {
		return nil, fmt.Errorf("--budget: got %s, want more than 0", *c.Budget)
	}
	if c.Resume != "" {
		if *c != (tuneCommand{Resume: c.Resume, Budget: c.Budget, Out: c.Out, Quiet: c.Quiet}) {
			return nil, errors.New("--resume continues a search with its original settings; only --budget can be changed")
		}
		s, err := tune.Open(c.Resume)
		if err == nil && c.Budget != nil {
			s.Budget = *c.Budget
		}
		return s, err
	}
	if (c.Conf == "") == (c.Config == "") {
		return nil, errors.New("give either a broker.conf (to tune RocketMQ) or --config NAME (to tune the Go engine), but not both")
	}
	r := tune.Request{
		Base: c.Config, Conf: c.Conf, Objective: result.DefaultObjective, Disk: c.Disk, Stores: c.Dir,
		AllowDataLoss: c.AllowDataLoss, Budget: *cmp.Or(c.Budget, new(25*time.Minute)),
	}
	if c.Conf != "" {
		r.Base, r.Objective = rocketmq.Broker, tune.BrokerObjective
	}
	var err error
	if c.Disk != "" && c.Disk != result.RealDisk {
		if _, err = disk.Parse(c.Disk); err != nil {
			return nil, fmt.Errorf("--disk: %w", err)
		}
	}
	if r.Objective, err = study.ParseObjective(c.Objective, r.Objective); err != nil {
		return nil, fmt.Errorf("--objective: %w", err)
	}
	if r.Workload, err = workload.Load(cmp.Or(c.Workload, study.DefaultWorkload)); err != nil {
		return nil, err
	}
	return tune.New(r, c.Out)
}
