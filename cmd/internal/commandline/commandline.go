// Package commandline provides the help text and the version of the loadgen and report commands.
// The help text is generated from the struct that the kong library uses to parse the command line.
package commandline

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/alecthomas/kong"

	"commitlab/bench/host"
	"commitlab/bench/report"
)

// Flags holds the flags that every command accepts.
type Flags struct {
	Version version `help:"Print the version and the commit."`
}

// Program describes a command-line program: its name, its subcommands and its output streams.
type Program struct {
	Name, Description string
	Commands          any // pointer to the struct that kong fills in
	Stdout, Stderr    io.Writer
}

// errHelpPrinted is the panic value that stops parsing after help or similar text has been printed.
var errHelpPrinted = errors.New("help or version text was printed, so there is no command to run")

// Parse parses the command-line arguments. It returns nil, nil if it has printed the help text or
// the version, in which case there is no command to run.
func (p Program) Parse(args []string) (parsed *kong.Context, err error) {
	// After printing help, kong calls its Exit function, which panics with errHelpPrinted.
	defer func() {
		if r := recover(); r == errHelpPrinted {
			parsed, err = nil, nil
		} else if r != nil {
			panic(r)
		}
	}()
	parser, err := p.Parser()
	if err != nil {
		return nil, err
	}
	if len(args) > 0 && args[0] == "help" {
		args = append(slices.Clone(args[1:]), "--help")
	}
	parsed, err = parser.Parse(args)
	if wrong, ok := errors.AsType[*kong.ParseError](err); ok {
		command := p.Name
		if wrong.Context != nil && wrong.Context.Selected() != nil {
			command = wrong.Context.Selected().FullPath()
		}
		return nil, fmt.Errorf("%w; see %s --help", err, command)
	}
	return parsed, err
}

// Parser returns the kong parser for the program's subcommands and flags.
func (p Program) Parser() (*kong.Kong, error) {
	return kong.New(p.Commands,
		kong.Name(p.Name),
		kong.Description(p.Description),
		kong.Writers(p.Stdout, p.Stderr),
		kong.Exit(func(int) { panic(errHelpPrinted) }), // Parse recovers, so the process does not exit
	)
}

// Release is the latest version in CHANGELOG.md. It is a constant
// because a build from a source archive or an untagged clone has no module version.
const Release = "0.9.0"

type version bool

// BeforeApply prints the release, the commit and the Go version of the program.
func (version) BeforeApply(app *kong.Kong) error {
	facts := host.Collect(".")
	commit := "unknown"
	if facts.Revision != "" {
		commit = facts.Revision
	}
	if facts.Modified {
		commit += ", with uncommitted changes"
	}
	_, err := fmt.Fprintf(app.Stdout, "%s %s\ncommit %s\n%s %s/%s\n",
		app.Model.Name, Release, commit, facts.GoVersion, facts.OS, facts.Arch)
	app.Exit(0) // stops the parsing, so that no command runs; see Program.Parse
	return err
}

// AnswerFlags holds the flags of the commands that print a short answer.
type AnswerFlags struct {
	Intervals bool `help:"Show the 95 % confidence interval of each comparison."`
}

// Terminal returns the layout of an answer that is written to w.
func (f AnswerFlags) Terminal(w io.Writer) report.Terminal {
	out := report.TerminalOf(w)
	out.ShowIntervals = f.Intervals
	return out
}
