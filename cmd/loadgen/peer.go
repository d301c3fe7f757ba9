package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"commitlab/bench/host"
	"commitlab/bench/peer"
)

// peerCommand is for the author of a peer.
type peerCommand struct {
	Check peerCheckCommand `cmd:"" help:"Find out whether a program speaks the protocol of the package comment of bench/peer. Exit code 1: it does not; 5: it cannot run here."`
}

// peerCheckCommand runs a program as a peer is run.
type peerCheckCommand struct {
	Window  time.Duration `default:"2s" help:"How long it is measured, twice. Longer ones judge a busy machine better."`
	Command []string      `arg:"" passthrough:"" help:"The program and its first arguments, such as bench/peer/rocketmq/run.sh v4."`
}

// Run prints a line for each demand of the protocol.
func (c *peerCheckCommand) Run(ctx context.Context, con console) error {
	if c.Window < 100*time.Millisecond {
		return usage(fmt.Errorf("--window %v: want 100ms or more", c.Window))
	}
	dir, err := os.MkdirTemp("", "commitlab-peer-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	failed := 0
	for demand, err := range (peer.Conformance{Command: c.Command, Dir: dir, Window: c.Window}).Checks(ctx) {
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case errors.Is(err, peer.ErrUnavailable):
			return codedError{exitUnavailable, err}
		case err != nil:
			failed++
			fmt.Fprintf(con.stdout, "FAILED  %s: %v\n", demand, err)
		default:
			fmt.Fprintf(con.stdout, "ok      %s\n", demand)
		}
	}
	if failed > 0 {
		return fmt.Errorf("%s is no peer: checks failed: %d", strings.Join(c.Command, " "), failed)
	}
	return nil
}

// askPeer makes a peer ready before anything is measured: building it takes a
// minute, once. That it cannot run is reported here, and again by each of its runs.
func askPeer(ctx context.Context, p *progress, o peer.Options) {
	p.at(0, "peer %s is made ready", o.Label())
	if state, err := o.Check(ctx); err == nil && state != "built" {
		p.note("peer %s: %s", o.Label(), state)
	}
	facts, err := o.Ask(ctx)
	if err != nil {
		p.note("warning: %v", err)
		return
	}
	var words []string
	for _, name := range slices.Sorted(maps.Keys(facts)) {
		words = append(words, name+" "+facts[name])
	}
	p.note("peer %s", strings.Join(words, ", "))
}

// peerFinding reports whether the configurations of the real RocketMQ can run.
func peerFinding(ctx context.Context) host.Finding {
	o := peer.Configs[0].Options
	f := host.Finding{
		Severity: host.Note,
		Why:      fmt.Sprintf("the configurations %s… are the real store in a process of its own", peer.Configs[0].Name),
	}
	state, err := o.Check(ctx)
	if err != nil {
		f.What = fmt.Sprintf("peer %s cannot run: %v", o.Peer, err)
		f.Advice = "install a JDK from 17 on and Maven, and run inside the repository; this engine's configurations need neither"
		return f
	}
	f.What = fmt.Sprintf("peer %s can run: %s", o.Peer, state)
	return f
}
