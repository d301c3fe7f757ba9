// Golang is the peer (see package commitlab/bench/peer) that benchmarks other logs written in Go.
// It generates load and measures latency with package measure, exactly as for commitlab's engine.
// It is a separate module so that the main module does not depend on these libraries.
//
//	peer STORE check|info|bench DIR|dump DIR   runs a command of the peer protocol
//	peer STORE crash DIR                       fills the store of DIR/plan.json and kills itself
//
//	measure.Run ──► scenario ──► sequencer ──► store ──► library
//	     └──► results ──► DIR
//
// bench/peer/README.md explains how each library is configured.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"

	"commitlab/bench/measure"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "peer:", err)
		os.Exit(1)
	}
}

var errUsage = errors.New("usage: peer STORE check|info|bench DIR|dump DIR")

func run(args []string) error {
	if len(args) < 2 {
		return errUsage
	}
	name, command := args[0], args[1]
	library, ok := libraries[name]
	if !ok {
		return fmt.Errorf("unknown store %q: want one of %v", name, slices.Sorted(maps.Keys(libraries)))
	}
	switch command {
	case "check":
		_, err := fmt.Println("built")
		return err
	case "info":
		return json.NewEncoder(os.Stdout).Encode(library.facts())
	}
	do := map[string]func(*plan) error{"bench": bench, "dump": dump, "crash": crash}[command]
	if do == nil || len(args) != 3 {
		return errUsage
	}
	p, err := readPlan(name, args[2])
	if err != nil {
		return err
	}
	return do(p)
}

// bench runs the plan until it completes or standard input is closed.
func bench(p *plan) error {
	t := &target{plan: p}
	instance, err := t.scenario()
	if err != nil {
		return err
	}
	load, err := p.load()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		defer cancel()
		_, _ = io.Copy(io.Discard, os.Stdin) // an error also ends the input
	}()
	r := &results{plan: p}
	outcome, _ := measure.Run(ctx, instance, load, r) // the outcome includes the error
	return r.write(outcome, t.last.Load())
}

// dump prints the message bodies of a store that an append run left in the plan's directory.
func dump(p *plan) error {
	s, err := p.open()
	if err != nil {
		return err
	}
	out := bufio.NewWriter(os.Stdout)
	err = s.read(1, endOfLog, func(body []byte) error {
		_, err := out.Write(body)
		return err
	})
	return errors.Join(err, out.Flush(), s.Close())
}
