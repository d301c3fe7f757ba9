package main

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"time"

	"commitlab/bench/explain/profile"
	"commitlab/bench/study"
	"commitlab/bench/workload"
	"commitlab/cmd/internal/commandline"
)

// planFlags override what a study measures. The commands study, run and explain share them.
type planFlags struct {
	Workload  string             `placeholder:"FILE|NAME" help:"A workload file, an OpenMessaging Benchmark file, or a built-in workload; see loadgen list. Default: the study's, or small."`
	Config    []string           `placeholder:"NAME|FILE" help:"The configurations, baseline first: names from loadgen list or the study file, the path of a build of loadgen or of a store's program, or that of a broker.conf, with which a whole RocketMQ 5.5.1 broker is started."`
	Target    string             `placeholder:"HOST:PORT" help:"Load a RocketMQ broker that is already running, in place of --config. Describes the load and asks for confirmation first."`
	Set       []string           `sep:"none" placeholder:"KEY=VALUE" help:"Change a setting of the last configuration. May be repeated. In a study, KEY=a,b,c compares those values."`
	Vary      []string           `sep:"none" placeholder:"FIELD=A,B,C" help:"Measure at each value of one number or size of the workload, such as size=100B,1KiB,16KiB, memory, producers, queues or lookups, and draw the curves."`
	Disk      []string           `sep:"none" placeholder:"DISK" help:"Run on a new file system, which needs root: real,fs=ext4 on your disk, or an emulated disk such as gp3, hdd or iops=6000,rate=250MiB/s,latency=1ms. Each accepts readahead=4MiB; see loadgen list. May be repeated, to compare disks. Default: the study's, or real, the disk under --dir."`
	Rate      string             `placeholder:"RATES" help:"The append rates of the steps, such as 5k, 5k,10k,20k or 50MB/s. One rate compares latencies. Only max searches for the highest rate. Default: the workload's, or the study's."`
	Duration  *workload.Duration `placeholder:"TIME" help:"The duration of each step, except the holds of a search. Default: the workload's, or 1.5s."`
	Objective string             `placeholder:"LIMITS" help:"The p99 latencies that a step must meet. Default: the study's, or append=50ms,end-to-end=200ms."`
	Pressure  []string           `sep:"none" placeholder:"KINDS" help:"Interference during the runs, such as held-readers=8,page-writer=200MB/s, or none; see loadgen list. May be repeated: each gets a table, or with one configuration a column."`
	Name      string             `placeholder:"NAME" help:"The name of the result, which report compare shows. Default: the study's."`
	Seed      *uint64            `placeholder:"N" help:"Seed for the messages and the order of the runs."`

	Memory      *workload.Bytes     `placeholder:"SIZE" help:"Limit the store's memory and page cache, such as 4GiB; 0 for no limit. Default: the workload's."`
	LogSize     *workload.Bytes     `placeholder:"SIZE" help:"The size of the commit log, at least two files. Default: the workload's."`
	FileSize    *workload.Bytes     `placeholder:"SIZE" help:"The size of a commit log file. Default: the workload's."`
	MessageSize *oneSize            `placeholder:"SIZE" help:"The size of a message body, such as 4KiB. Default: the workload's."`
	Lookups     *workload.Frequency `placeholder:"RATE" help:"Lookups per second, such as 0 or 2k. Default: the workload's."`
}

// oneSize is the value of --message-size. A list after other flags compares its values, so a mix of
// sizes must show its weights.
type oneSize workload.Sizes

// UnmarshalText parses what a workload's field size accepts, except for a list without weights.
func (s *oneSize) UnmarshalText(text []byte) error {
	sizes, weights := bytes.Count(text, []byte(","))+1, bytes.Count(text, []byte("x"))
	if sizes > 1 && weights < sizes {
		return fmt.Errorf("got the list %s; to mix sizes, give all their weights, as in 128x9,8KiBx1; "+
			"to compare them, use --vary size=%[1]s", text)
	}
	return (*workload.Sizes)(s).UnmarshalText(text)
}

// overrideSpec changes the fields of s for which a flag is given. The error names every invalid
// flag.
func (f *planFlags) overrideSpec(s *study.Spec) error {
	var errs []error
	check := func(flag string, err error) {
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", flag, err))
		}
	}
	if len(f.Disk) > 0 {
		// SetDisks may lower the load to suit the disks. It comes first, so that other flags win.
		s.SetDisks(f.Disk)
	}
	if f.Seed != nil {
		s.Seed = *f.Seed
	}
	if f.Workload != "" {
		check("--workload", f.applyWorkload(s))
	}
	check("--log-size", checkNotZero(f.LogSize))
	check("--file-size", checkNotZero(f.FileSize))
	f.overrideWorkload(&s.Workload)
	if len(f.Config) > 0 {
		s.SelectConfigs(f.Config)
	}
	if f.Target != "" && len(f.Config) > 0 {
		check("--target", errors.New("cannot be combined with --config"))
	} else if f.Target != "" {
		s.SelectTarget(f.Target)
	}
	check("--set", s.Vary(f.Set))
	if f.Rate != "" {
		check("--rate", f.applyRate(s))
	}
	duration, err := f.duration()
	check("--duration", err)
	if duration > 0 { // 0 if the flag is absent or invalid
		s.SetDuration(workload.Duration(duration))
	}
	s.Objective, err = study.ParseObjective(f.Objective, s.Objective)
	check("--objective", err)
	if len(f.Pressure) > 0 {
		check("--pressure", s.SetPressure(f.Pressure))
	}
	check("--vary", f.applySweep(s))
	s.Name = cmp.Or(f.Name, s.Name)
	return errors.Join(errs...)
}

// applySweep replaces the sweep of s with that of --vary. A flag that gives the field of a study
// file's sweep a single value ends that sweep.
func (f *planFlags) applySweep(s *study.Spec) error {
	if len(f.Vary) > 1 {
		return errors.New("one field varies in a study; run another study for the second")
	}
	if len(f.Vary) == 1 {
		if err := s.SetSweep(f.Vary[0]); err != nil {
			return err
		}
	}
	hasFlag := map[string]bool{
		"memory": f.Memory != nil, "log": f.LogSize != nil, "file": f.FileSize != nil, "size": f.MessageSize != nil,
		"lookups": f.Lookups != nil, "rate": f.Rate != "", "duration": f.Duration != nil,
	}
	switch {
	case !hasFlag[s.Sweep.Field]:
	case len(f.Vary) == 1:
		return fmt.Errorf("another flag also sets %s; omit that flag", s.Sweep.Field)
	default:
		s.Sweep = workload.Sweep{}
	}
	return nil
}

// overrideWorkload changes the fields of w for which a flag is given, without validating the result.
func (f *planFlags) overrideWorkload(w *workload.Spec) {
	if f.Memory != nil {
		w.Memory = *f.Memory
	}
	if f.LogSize != nil {
		w.LogSize = *f.LogSize
	}
	if f.FileSize != nil {
		w.FileSize = *f.FileSize
		// Spec.Summary omits the file size, so report this change in a note.
		w.Notes = append(slices.Clone(w.Notes), fmt.Sprintf("the log files have %v each", w.FileSize))
	}
	if f.MessageSize != nil {
		w.BodySizes = workload.Sizes(*f.MessageSize)
	}
	if f.Lookups != nil {
		w.LookupRate = float64(*f.Lookups)
	}
}

// applyWorkload replaces the workload of s with that of --workload.
func (f *planFlags) applyWorkload(s *study.Spec) error {
	w, err := workload.Load(f.Workload)
	if err != nil {
		return err
	}
	s.SetWorkload(w)
	return nil
}

// applyRate replaces the rates of s with those of --rate.
func (f *planFlags) applyRate(s *study.Spec) error {
	rates, err := workload.ParseRates(f.Rate)
	if err != nil {
		return err
	}
	s.SetRates(rates)
	return nil
}

// duration returns the value of --duration, or 0 if it is not given.
func (f *planFlags) duration() (time.Duration, error) {
	if f.Duration == nil {
		return 0, nil
	}
	if *f.Duration <= 0 {
		return 0, fmt.Errorf("got %v, want a positive time such as 5s", *f.Duration)
	}
	return time.Duration(*f.Duration), nil
}

// checkNotZero rejects a size flag that is set to 0, because a workload would silently replace 0
// with its default. size is nil if the flag is not given.
func checkNotZero(size *workload.Bytes) error {
	if size != nil && *size == 0 {
		return errors.New("got 0, want a size such as 1GiB")
	}
	return nil
}

// profileFlag is the flag --profile of the commands study and run.
type profileFlag struct {
	Profile string `placeholder:"KINDS" help:"After the timed runs, profile the Go store in further runs, and name the functions that differ: cpu, wall or cpu,wall."`
}

func (f profileFlag) profiling(plan planFlags) (study.Profiling, error) {
	kinds, err := profile.ParseKinds(f.Profile)
	if err != nil {
		err = fmt.Errorf("--profile: %w", err)
	}
	return study.Profiling{Kinds: kinds, KeepDuration: plan.Duration != nil}, err
}

// jobFlags add the jobs at full speed to a study of several builds.
type jobFlags struct {
	Benchmarks []string          `placeholder:"FILE" help:"Also compare the jobs at full speed. Give a build of the Go benchmarks (go test -c ./bench) for each configuration."`
	Jobs       string            `placeholder:"REGEXP" help:"With --benchmarks, run only the jobs whose names match, such as Replay or 'Write.*batches'. The study itself has the name load."`
	JobTime    workload.Duration `default:"50s" placeholder:"TIME" help:"Repeat the jobs for at least this long. Default: 50s."`
}

func (f jobFlags) jobs() (study.Jobs, error) {
	jobs := study.Jobs{Programs: f.Benchmarks, MinTime: time.Duration(f.JobTime)}
	if f.Jobs == "" {
		return jobs, nil
	}
	if _, err := regexp.Compile(f.Jobs); err != nil {
		return jobs, fmt.Errorf("--jobs: %w", err)
	}
	jobs.Select = regexp.MustCompile("(?i)" + f.Jobs)
	return jobs, nil
}

// outputFlags say where the commands study, run and explain write, and what they print.
type outputFlags struct {
	commandline.AnswerFlags
	Dir    string `placeholder:"DIR" help:"Directory for the temporary stores, on the disk to be measured. Default: --out."`
	Out    string `default:"results" placeholder:"DIR" help:"Parent of the result directory, which is named <utc>-<name>. Default: results."`
	Format string `default:"text" enum:"text,markdown,json" help:"Output format: text, markdown or json."`
	Quiet  bool   `short:"q" help:"Show neither progress nor notes on standard error."`
	Yes    bool   `help:"Load a running broker without asking for confirmation."`
}
