package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"time"

	"commitlab/bench/report"
	"commitlab/bench/study"
	"commitlab/bench/target/enginestore"
	"commitlab/bench/workload"
	"commitlab/cmd/internal/commandline"
	"commitlab/engine/audit"
)

// commandLine declares the subcommands and flags of loadgen for the kong parser.
type commandLine struct {
	commandline.Flags

	Study    studyCommand    `cmd:"" group:"Measuring:" help:"Run or resume a study that compares configurations. The default is the built-in study named quick."`
	Run      runCommand      `cmd:"" group:"Measuring:" help:"Find the highest rate of one configuration, or measure it at given rates."`
	Explain  explainCommand  `cmd:"" group:"Measuring:" help:"Name the causes of stalls: trace one run of each configuration of a study, or watch a running process. Needs root."`
	List     listCommand     `cmd:"" group:"Measuring:" help:"List the built-in studies, workloads, configurations, disks and kinds of pressure."`
	Doctor   doctorCommand   `cmd:"" group:"Measuring:" help:"Check a broker.conf for settings that RocketMQ ignores, misreads or does not start with, and exit with 1 unless all are harmless. Without a file, check this machine for conditions that distort measurements."`
	Workload workloadCommand `cmd:"" group:"Measuring:" help:"Analyze the messages in a store directory and print a workload file that describes similar traffic. The file contains no topic names, message keys or payloads."`

	Store storeCommand `cmd:"" group:"Store directories:" help:"Inspect or repair a store directory: stat, query, verify, dump, repair."`

	Serve       serveCommand       `cmd:"" hidden:"" help:"Run the store of a run. Used internally."`
	EmulateDisk emulateDiskCommand `cmd:"" hidden:"" help:"Serve the emulated disk of a run. Used internally."`
}

// console holds the standard input, output and error streams of a command.
type console struct {
	stdin          io.Reader
	stdout, stderr io.Writer
	statusEvery    time.Duration // interval of status lines if stderr is not a terminal
}

// statusEvery is the interval between status lines. It is slightly below the documented maximum of
// ten seconds.
const statusEvery = 9 * time.Second

// globalFlags lists the flags that are valid without a subcommand. Any other leading flag implies
// the study subcommand.
var globalFlags = []string{"-h", "--help", "--version"}

// run parses the command line and executes the selected subcommand. The exitCode function converts
// the returned error to a process exit code.
func run(ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer) error {
	return console{stdin, stdout, stderr, statusEvery}.run(ctx, args)
}

// run parses args and executes the subcommand, by default study. If a store command is given
// something other than a store, the result is a usage error.
func (c console) run(ctx context.Context, args []string) error {
	if omitsCommand(args) {
		args = append([]string{"study"}, args...)
	}
	parsed, err := c.program().Parse(args)
	if err != nil {
		return usageError(clarifyParseError(args, err))
	}
	if parsed == nil { // the help or the version was printed
		return nil
	}
	if err := checkSystem(runtime.GOOS); err != nil {
		return err
	}
	parsed.BindTo(ctx, (*context.Context)(nil)) // kong passes ctx to the Run methods
	err = parsed.Run(c)
	if errors.Is(err, audit.ErrNoStore) && strings.HasPrefix(parsed.Command(), "store ") {
		return usageError(err)
	}
	return err
}

// unknownWord finds the flag or the argument in kong's error.
var unknownWord = regexp.MustCompile(`(unknown flag --|unexpected argument )([\w-]+)`)

// clarifyParseError returns err, or an error that says where the unknown word in args belongs.
func clarifyParseError(args []string, err error) error {
	if _, notStudy := study.Load(args[0]); notStudy == nil {
		return fmt.Errorf("%s is a study; run it with: loadgen study %s", args[0], report.Quote(args))
	}
	match := unknownWord.FindStringSubmatch(err.Error())
	if match == nil || !slices.Contains([]string{"study", "run", "explain", match[2]}, args[0]) {
		return err // the other commands have neither a workload nor settings
	}
	word, isFlag := match[2], strings.HasSuffix(match[1], "--")
	if isFlag && workload.HasField(word) {
		return fmt.Errorf("%w; %s is a field of a workload, so write {base: quick, %[2]s: VALUE} to a file, "+
			"and give that as --workload", err, word)
	}
	if hint := enginestore.SettingHint(word, ""); hint != "" {
		return errors.New(match[0] + hint) // without kong's guess, which goes by the spelling
	}
	return err
}

// omitsCommand reports whether args has no subcommand, so that the default subcommand applies.
func omitsCommand(args []string) bool {
	if len(args) == 0 {
		return true
	}
	return strings.HasPrefix(args[0], "-") && !slices.Contains(globalFlags, args[0])
}

// checkSystem returns an error for any operating system other than Linux. The program compiles on
// macOS, but it depends on Linux for memory limits, direct I/O, fallocate and kernel statistics.
func checkSystem(goos string) error {
	if goos == "linux" {
		return nil
	}
	return codedError{exitUnavailable, fmt.Errorf("this program needs Linux, but the system is %s; "+
		"run it in a Linux virtual machine, or in a container with a volume", goos)}
}

func (c console) program() commandline.Program {
	return commandline.Program{
		Name:        "loadgen",
		Description: "Measure a message store under a controlled load and compare configurations. Without arguments, loadgen runs the built-in study named quick, which compares the latencies of three configurations in 2 to 4 minutes.",
		Commands:    &commandLine{},
		Stdout:      c.stdout,
		Stderr:      c.stderr,
	}
}

// printWrapped calls the given function and prints its output, wrapped at 80 columns.
func (c console) printWrapped(write func(io.Writer) error) error {
	var b strings.Builder
	if err := write(&b); err != nil {
		return err
	}
	_, err := io.WriteString(c.stdout, report.Wrap(b.String()))
	return err
}

// loadgenCommand returns the loadgen command line with the given arguments, for showing to the
// user.
func loadgenCommand(words ...string) []string { return append([]string{"loadgen"}, words...) }

// writeJSON writes v as indented JSON.
func writeJSON(out io.Writer, v any) error {
	e := json.NewEncoder(out)
	e.SetIndent("", "  ")
	return e.Encode(v)
}

// executablePath returns the path of this executable, for starting child processes.
func executablePath() string {
	path, err := os.Executable()
	if err != nil {
		return os.Args[0]
	}
	return path
}
