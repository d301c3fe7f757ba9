package main

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"commitlab/bench/commandline"
	"commitlab/bench/peer"
	"commitlab/bench/report"
	"commitlab/bench/scenario"
	"commitlab/bench/study"
)

// commandLine is what kong parses.
type commandLine struct {
	commandline.Flags

	Study        studyCommand        `cmd:"" help:"Compare configurations: run a study, or go on with one. Without arguments: quick."`
	Run          runCommand          `cmd:"" help:"Measure one scenario under one configuration."`
	Capacity     capacityCommand     `cmd:"" help:"Find the highest rate at which each configuration keeps a latency below a bound."`
	List         listCommand         `cmd:"" help:"List scenarios, configurations, options and built-in studies."`
	Doctor       doctorCommand       `cmd:"" help:"Report what on this machine spoils results, and how to mend it."`
	Store        storeCommand        `cmd:"" help:"For the operator of a store directory: stat, query, verify, dump, delete-expired, delete-topic, repair."`
	Torture      tortureCommand      `cmd:"" help:"Kill a store again and again, by signal, power cut, full disk and failed sync, and check every acknowledged message. Exit code 1: something was lost or wrong."`
	Peer         peerCommand         `cmd:"" help:"For the author of a program that measures another store."`
	Cell         cellCommand         `cmd:"" hidden:"" help:"Run one slot of a study; used by study."`
	TortureChild tortureChildCommand `cmd:"" hidden:"" help:"Live one life of a store; used by torture."`
}

// console is what a command talks to.
type console struct {
	stdin          io.Reader
	stdout, stderr io.Writer
	statusEvery    time.Duration // between status lines where there is no bar
}

// statusEvery keeps the promise of a line every ten seconds with a margin. Only tests change it.
var statusEvery = 9 * time.Second

// ofNoCommand are flags that stand without a command; all others are then those of study.
var ofNoCommand = []string{"-h", "--help", "--version", "--man"}

// run is the whole program. It returns what went wrong; exitCode makes a number
// of it.
func run(ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer) error {
	return console{stdin, stdout, stderr, statusEvery}.run(ctx, args)
}

func (c console) run(ctx context.Context, args []string) error {
	if len(args) == 0 || strings.HasPrefix(args[0], "-") && !slices.Contains(ofNoCommand, args[0]) {
		args = append([]string{"study"}, args...)
	}
	parsed, err := c.program().Parse(args)
	if err != nil {
		return usage(fmt.Errorf("%w; see loadgen --help", err))
	}
	if parsed == nil {
		return nil
	}
	parsed.BindTo(ctx, (*context.Context)(nil))
	return parsed.Run(c)
}

func (c console) program() commandline.Program {
	p := commandline.Program{
		Name:        "loadgen",
		Description: "Measure a message store under a known load and compare configurations. Without arguments: the study quick, about 60 s. --listen 127.0.0.1:6060 shows runs at that address while they are on.",
		Commands:    &commandLine{},
		Words:       map[string][]string{"file": study.BuiltinNames()},
		Stdout:      c.stdout, Stderr: c.stderr,
	}
	for _, s := range scenario.All {
		p.Words["scenario"] = append(p.Words["scenario"], s.Name)
	}
	for _, named := range scenario.Configs {
		p.Words["config"] = append(p.Words["config"], named.Name)
	}
	for _, named := range peer.Configs {
		p.Words["config"] = append(p.Words["config"], named.Name)
	}
	return p
}

// text prints what write writes, in lines of at most 80 columns.
func (c console) text(write func(io.Writer) error) error {
	var b strings.Builder
	if err := write(&b); err != nil {
		return err
	}
	_, err := io.WriteString(c.stdout, report.Wrap(b.String()))
	return err
}

// commandOf is the command that repeats a call.
func commandOf(words ...string) []string { return append([]string{"loadgen"}, words...) }
