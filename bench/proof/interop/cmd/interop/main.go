// Interop is this store's side of the proof against RocketMQ; scripts/interop.sh runs
// it, package bench/proof/interop describes its files.
//
//	interop generate                          prints a script
//	interop steps STEP…                       prints a script that fills and deletes topics
//	interop apply SCRIPT DIR                  puts a script into a store, prints the results
//	interop answers SCRIPT DIR                opens a store and prints all its answers
//	interop acknowledged SCRIPT RESULTS ANSWERS   checks answers against acknowledged puts
//	interop compare A B                       compares two files of answers
//	interop bytes DIR DIR                     compares two stores of one script byte by byte
//
// Exit codes: 0 done; 1 a difference was found, or something failed; 2 the command line is
// wrong.
package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"syscall"

	"github.com/alecthomas/kong"

	"commitlab/bench/proof/interop"
	"commitlab/engine"
)

type commandLine struct {
	Generate     generate     `cmd:"" help:"Print a script: messages of every kind."`
	Steps        steps        `cmd:"" help:"Print a script that fills and deletes topics."`
	Apply        apply        `cmd:"" help:"Put a script into a store, new or old, and print the results."`
	Answers      answers      `cmd:"" help:"Open a store and print all its answers. Opening recovers, so the directory changes."`
	Acknowledged acknowledged `cmd:"" help:"Check answers against a script and the results of its puts."`
	Compare      compare      `cmd:"" help:"Compare two files of answers."`
	Bytes        storeBytes   `cmd:"" help:"Compare the records and units of two stores of the same script."`
}

func main() {
	parsed, err := kong.Must(&commandLine{}, kong.Name("interop")).Parse(os.Args[1:])
	code := 2
	if err == nil {
		code, err = 1, parsed.Run()
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "interop:", err)
		os.Exit(code)
	}
}

type generate struct {
	Seed        uint64 `default:"1"`
	Operations  int    `default:"400" help:"Puts and batches."`
	Extension   bool   `help:"Queues have extensions: RocketMQ's enableConsumeQueueExt."`
	DelayLevels string `help:"Table of delays, RocketMQ's messageDelayLevel; the usual one if not given."`
	NoRewritten bool   `help:"Leave delayed messages, and those for light queues, out: each store writes their properties in its own way."`
}

// Run prints the script.
func (c *generate) Run() error {
	return interop.Generate(interop.Spec{Seed: c.Seed, Operations: c.Operations, NoRewritten: c.NoRewritten, Extension: c.Extension, DelayLevels: c.DelayLevels}).Write(os.Stdout)
}

type steps struct {
	Steps []string `arg:"" help:"TOPIC/QUEUES/COUNT puts messages to the queues in turn; delete/TOPIC deletes a topic."`
}

// Run prints the script.
func (c *steps) Run() error {
	script, err := interop.Steps(c.Steps...)
	if err != nil {
		return err
	}
	return script.Write(os.Stdout)
}

// A scriptFile is a script, whose head has the file sizes of the store.
type scriptFile struct {
	Script *os.File `arg:""`
}

func (f scriptFile) read() (*interop.Script, error) {
	s, err := interop.Read(bufio.NewReader(f.Script))
	if err != nil {
		return nil, fmt.Errorf("read script %s: %w", f.Script.Name(), err)
	}
	return s, nil
}

// A storeDir is a store and the release of RocketMQ that shares it.
type storeDir struct {
	scriptFile `embed:""`
	Dir        string          `arg:"" help:"Directory of the store."`
	Release    interop.Release `default:"v5" enum:"v4,v5" help:"Generation of RocketMQ that must be able to read it."`
	Recycle    bool            `help:"Open the store with destroy=recycle."`
}

// open runs use on the store and closes it.
func (d storeDir) open(use func(*interop.Script, *engine.Store) error) error {
	script, err := d.read()
	if err != nil {
		return err
	}
	var o engine.Options
	if d.Recycle {
		o.Destroy = "recycle"
	}
	s, err := engine.Open(d.Dir, script.Head.Options(o))
	if err != nil {
		return err
	}
	return errors.Join(use(script, s), s.Close())
}

type apply struct {
	storeDir `embed:""`
	End      string `default:"close" enum:"close,kill" help:"close the store, or kill this process right after the last put."`
}

// Run prints the result of each operation.
func (c *apply) Run() error {
	return c.open(func(script *interop.Script, s *engine.Store) error {
		out := bufio.NewWriter(os.Stdout)
		e := json.NewEncoder(out)
		err := script.Apply(s, c.Release, func(r interop.Result) error { return e.Encode(r) })
		if err = errors.Join(err, out.Flush()); err != nil || c.End == "close" {
			return err
		}
		if err := syscall.Kill(os.Getpid(), syscall.SIGKILL); err != nil {
			return err
		}
		select {} // until the signal arrives
	})
}

type answers struct {
	storeDir `embed:""`
}

// Run prints the answers.
func (c *answers) Run() error {
	return c.open(func(_ *interop.Script, s *engine.Store) error { return interop.WriteAnswers(s, c.Release, os.Stdout) })
}

type acknowledged struct {
	scriptFile `embed:""`
	Results    *os.File `arg:"" help:"What apply, or RocketMQ's side, printed for the script."`
	Answers    *os.File `arg:"" help:"What answers, or RocketMQ's side, printed afterwards."`
}

// Run prints the number of messages that are there as they were put.
func (c *acknowledged) Run() error {
	script, err := c.read()
	if err != nil {
		return err
	}
	n, err := interop.CheckAcknowledged(script, bufio.NewReader(c.Results), c.Answers)
	if err != nil {
		return err
	}
	fmt.Printf("%d messages are there as they were put\n", n)
	return nil
}

type compare struct {
	A, B    *os.File        `arg:"" help:"What answers, or RocketMQ's side, printed."`
	Release interop.Release `default:"v5" enum:"v4,v5" help:"For v4, units of delayed messages without a delivery time are accepted: 4.9 writes them when it recovers."`
}

// Run prints how many lines are the same.
func (c *compare) Run() error {
	result, err := interop.CompareAnswers(c.A, c.B, c.Release)
	switch {
	case err != nil:
		return err
	case result.First != nil:
		return errors.New(result.First.String(c.A.Name(), c.B.Name()))
	case result.Lines == 0:
		return fmt.Errorf("compare %s and %s: both are empty", c.A.Name(), c.B.Name())
	}
	fmt.Printf("%d lines are the same\n", result.Lines)
	if result.Untimed > 0 {
		fmt.Printf("%d units of delayed messages have no delivery time on one side\n", result.Untimed)
	}
	return nil
}

type storeBytes struct {
	A, B string `arg:"" help:"Directory of a store."`
}

// Run prints the differences that a script cannot prevent; any other one is an error.
func (c *storeBytes) Run() error {
	result, err := interop.CompareBytes(c.A, c.B)
	if err != nil {
		return err
	}
	if result.Records == 0 {
		return fmt.Errorf("compare %s and %s: no records", c.A, c.B)
	}
	fmt.Print(result)
	return nil
}
