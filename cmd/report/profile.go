package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"strings"
	"time"

	"commitlab/bench/report"

	"github.com/google/pprof/driver"
	"github.com/google/pprof/profile"
)

// profileCommand passes what follows to showProfiles.
type profileCommand struct {
	Args []string `arg:"" optional:"" passthrough:"" help:"[--kind cpu|wall|heap|mutex|block] A [B] [pprof flags]"`
}

// Run shows one profile, or the difference of two, with pprof's own driver, which
// writes to the standard output of the process, or to the file of its flag output.
func (c *profileCommand) Run(stdout io.Writer) error {
	f := &profileFlags{FlagSet: flag.NewFlagSet("report profile", flag.ContinueOnError), args: c.Args}
	f.SetOutput(stdout)
	err := driver.PProf(&driver.Options{Flagset: f, Fetch: f})
	switch {
	case errors.Is(f.err, flag.ErrHelp):
		return nil
	case f.err != nil:
		return f.err
	}
	return err
}

const profileUsage = `Usage: report profile [--kind cpu|wall|heap|mutex|block] A [B] [pprof flags]

A and B are directories of runs made with loadgen run --profile. With B, what B
costs more than A is shown (-diff_base). All values are the cost of 1,000,000
operations. Without pprof flags: -top. With -http :0, a page with flame graphs.

`

// profileFlags parses the command line for pprof and gives it the profiles. pprof
// defines its flags, calls Parse once, and then fetches each source that Parse
// returned, and each of the flag diff_base.
type profileFlags struct {
	*flag.FlagSet
	args     []string
	diffBase []*string
	profiles map[string]*profile.Profile // by the names that pprof knows: A, B
	err      error                       // of Parse, which cannot return one
}

// StringList defines a flag that holds one value.
func (f *profileFlags) StringList(name, value, usage string) *[]*string {
	if name == "diff_base" {
		f.diffBase = []*string{new(string)}
		return &f.diffBase
	}
	return &[]*string{f.String(name, value, usage)}
}

// ExtraUsage returns nothing: what there is to add is in profileUsage.
func (f *profileFlags) ExtraUsage() string { return "" }

// AddExtraUsage does nothing: no plugin has usage of its own.
func (f *profileFlags) AddExtraUsage(string) {}

// Parse reads the flags, which may stand before, between and behind the runs, and
// loads the profiles.
func (f *profileFlags) Parse(func()) []string {
	kind := f.String("kind", "cpu", "Kind of profile: cpu, wall, heap, mutex or block")
	f.Usage = func() {
		fmt.Fprint(f.Output(), profileUsage)
		f.VisitAll(func(g *flag.Flag) {
			line := fmt.Sprintf("  -%-22s  %s\n", g.Name, strings.Join(strings.Fields(g.Usage), " "))
			fmt.Fprint(f.Output(), report.Wrap(line))
		})
	}
	quiet := f.Output()
	f.SetOutput(io.Discard) // an error of the command line is returned and not printed here
	var runs []string
	for rest := f.args; len(rest) > 0; {
		if err := f.FlagSet.Parse(rest); err != nil {
			if errors.Is(err, flag.ErrHelp) {
				f.SetOutput(quiet)
				f.Usage()
				f.err = err
				return nil
			}
			f.err = usageError{fmt.Errorf("report profile: %w", err)}
			return nil
		}
		if rest = f.Args(); len(rest) > 0 {
			runs, rest = append(runs, rest[0]), rest[1:]
		}
	}
	f.err = f.load(*kind, runs)
	if f.err != nil {
		return nil
	}
	return f.sources()
}

// load reads the profiles of one run or two.
func (f *profileFlags) load(kind string, runs []string) error {
	if len(runs) != 1 && len(runs) != 2 {
		return usageError{fmt.Errorf("report profile: got %d runs, want one, or two to compare", len(runs))}
	}
	switch kind {
	case "cpu", "wall", "heap", "mutex", "block":
	default:
		return usageError{fmt.Errorf("report profile: --kind %q: want cpu, wall, heap, mutex or block", kind)}
	}
	f.profiles = map[string]*profile.Profile{}
	for i, run := range runs {
		name := string(rune('A' + i))
		p, err := report.Profile(name, run, kind)
		if err != nil {
			return err
		}
		f.profiles[name] = p
	}
	return nil
}

// sources sets the defaults and returns what pprof is to fetch beside diff_base.
func (f *profileFlags) sources() []string {
	asked := false
	f.Visit(func(g *flag.Flag) { asked = asked || g.Name != "kind" })
	defaults := map[string]string{"symbolize": "none"} // the lab's profiles have their symbols
	if !asked {
		defaults["top"] = "true"
	}
	for name, value := range defaults {
		if f.err = f.Set(name, value); f.err != nil {
			return nil
		}
	}
	if len(f.profiles) == 1 {
		return []string{"A"}
	}
	*f.diffBase[0] = "A"
	return []string{"B"}
}

// Fetch gives pprof a profile by its name; an empty address marks it as local.
func (f *profileFlags) Fetch(name string, _, _ time.Duration) (*profile.Profile, string, error) {
	p, ok := f.profiles[name]
	if !ok {
		return nil, "", fmt.Errorf("profile %q: want A or B", name)
	}
	return p, "", nil
}
