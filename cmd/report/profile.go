package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/google/pprof/driver"
	pprof "github.com/google/pprof/profile"

	"commitlab/bench/explain/profile"
	"commitlab/bench/report"
)

// profileCommand passes all its arguments to the pprof driver.
type profileCommand struct {
	Args []string `arg:"" optional:"" passthrough:"" help:"A pprof file or the directory of a profiled or explained run, or two of them to compare. You can add --kind cpu, --kind wall or any pprof flag."`
}

// Run shows one profile, or the difference of two, using pprof. The output goes to standard output,
// or to the file given by pprof's -output flag.
func (c *profileCommand) Run(stdout io.Writer) error {
	f := &profileFlags{FlagSet: flag.NewFlagSet("report profile", flag.ContinueOnError), args: c.Args}
	f.SetOutput(stdout)
	err := driver.PProf(&driver.Options{Flagset: f, Fetch: f})
	// pprof calls f.Parse, which cannot return an error and leaves it in f.parseErr. That error
	// comes first, because it is the cause of pprof's.
	switch {
	case errors.Is(f.parseErr, flag.ErrHelp):
		return nil
	case f.parseErr != nil:
		return f.parseErr
	}
	return err
}

const profileUsage = `Usage: report profile [--kind cpu|wall] A [B] [pprof flags]

A and B can be:
  - any pprof file;
  - a directory of loadgen explain, whose configurations are added up;
  - a result of loadgen run --profile, or a directory below its profiles/.
    Only these use --kind, and are scaled to 1,000,000 messages.

If B is given, the output is B minus A. Without pprof flags, the view is -top;
use -http :0 for flame graphs.

`

// profileFlags supplies pprof with its command-line flags and its profiles. pprof first defines its
// flags and calls Parse. It then calls Fetch for each profile to display or subtract.
type profileFlags struct {
	*flag.FlagSet
	args     []string
	diffBase []*string
	profiles map[string]*pprof.Profile // keyed by source name, "A" or "B"
	parseErr error                     // set by Parse, which cannot return an error
}

// StringList is called by pprof to define a flag that takes a list of strings. Here, each list
// holds exactly one value.
func (f *profileFlags) StringList(name, value, usage string) *[]*string {
	if name == "diff_base" {
		// This flag selects the profile to subtract. Hide it from the user, and keep its value in
		// f.diffBase, so that f.selectView can set it if two profiles are given.
		f.diffBase = []*string{new(string)}
		return &f.diffBase
	}
	return &[]*string{f.String(name, value, usage)}
}

// ExtraUsage returns "", because profileUsage already holds the additional help.
func (f *profileFlags) ExtraUsage() string { return "" }

// AddExtraUsage does nothing, because no pprof plugin adds help text.
func (f *profileFlags) AddExtraUsage(string) {}

// Parse parses the flags, which may appear before, between or after the run directories, and loads
// the profiles. It returns the name of the profile to display. pprof's interface has no error
// result, so after a failure or a request for help, Parse sets f.parseErr and returns nil.
func (f *profileFlags) Parse(func()) []string {
	kind := f.String("kind", "cpu", "Kind of profile: cpu or wall")
	runs, err := f.parseArgs()
	switch {
	case errors.Is(err, flag.ErrHelp):
		f.printUsage()
		f.parseErr = err
	case err != nil:
		f.parseErr = usageError{fmt.Errorf("report profile: %w", err)}
	default:
		f.parseErr = f.load(*kind, runs)
	}
	if f.parseErr != nil {
		return nil
	}
	return f.selectView()
}

// parseArgs sets the flags, and returns the other arguments. It prints nothing.
func (f *profileFlags) parseArgs() (runs []string, err error) {
	out := f.Output()
	f.SetOutput(io.Discard)
	defer f.SetOutput(out)

	rest := f.args
	for {
		if err := f.FlagSet.Parse(rest); err != nil {
			return nil, err
		}
		if f.NArg() == 0 {
			return runs, nil
		}
		// Package flag stops at the first argument that is not a flag. Take it, and continue.
		runs = append(runs, f.Arg(0))
		rest = f.Args()[1:]
	}
}

func (f *profileFlags) printUsage() {
	fmt.Fprint(f.Output(), profileUsage)
	f.VisitAll(func(option *flag.Flag) {
		line := fmt.Sprintf("  -%-22s  %s\n", option.Name, strings.Join(strings.Fields(option.Usage), " "))
		fmt.Fprint(f.Output(), report.Wrap(line))
	})
}

// load reads the profiles at one or two paths into f.profiles, under the names A and B. A profile
// from loadgen run --profile is scaled to a fixed number of messages, and others are not. load
// refuses to compare a scaled profile with an unscaled one.
func (f *profileFlags) load(kind string, runs []string) error {
	if len(runs) != 1 && len(runs) != 2 {
		return usageError{fmt.Errorf("report profile: got %d runs; specify one run, or two to compare", len(runs))}
	}
	if k := profile.Kind(kind); k != profile.CPU && k != profile.Wall {
		return usageError{fmt.Errorf("report profile: unknown --kind %q; use cpu or wall", kind)}
	}
	f.profiles = map[string]*pprof.Profile{}
	var scaled []bool
	for i, run := range runs {
		name := []string{"A", "B"}[i]
		p, isScaled, err := report.Profile(name, run, profile.Kind(kind))
		if err != nil {
			return err
		}
		f.profiles[name] = p
		scaled = append(scaled, isScaled)
	}
	if len(runs) == 2 && scaled[0] != scaled[1] {
		return usageError{errors.New("report profile: a profiled run is scaled per message, " +
			"so it can be compared only with another; give two runs or two files")}
	}
	return nil
}

// selectView tells pprof what to show. It sets the flags for the view, and returns the name of a
// loaded profile as a list of one. With one profile, that is "A". With two, it is "B", from which
// pprof subtracts A. After a failure, it sets f.parseErr and returns nil.
func (f *profileFlags) selectView() []string {
	defaults := map[string]string{
		"symbolize": "none", // loadgen's profiles already contain symbols
		"top":       "true",
	}
	f.Visit(func(given *flag.Flag) {
		delete(defaults, given.Name)
		if given.Name != "kind" { // with any flag of pprof, the user also chooses the view
			delete(defaults, "top")
		}
	})
	for name, value := range defaults {
		f.parseErr = f.Set(name, value)
		if f.parseErr != nil {
			return nil
		}
	}
	if len(f.profiles) == 1 {
		return []string{"A"}
	}
	*f.diffBase[0] = "A" // as if the user had given -diff_base A
	return []string{"B"}
}

// Fetch returns the profile with the given name. The empty source URL tells pprof that the profile
// is local.
func (f *profileFlags) Fetch(name string, _, _ time.Duration) (*pprof.Profile, string, error) {
	p, ok := f.profiles[name]
	if !ok {
		return nil, "", fmt.Errorf("unknown profile %q; expected A or B", name)
	}
	return p, "", nil
}
