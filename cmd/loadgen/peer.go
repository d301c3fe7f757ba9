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

// peerCommand groups the tools for developers of peers, the programs that benchmark other stores.
type peerCommand struct {
	Check peerCheckCommand `cmd:"" help:"Check that a program implements the peer protocol documented in bench/peer. Exits with 1 if it does not, and with 5 if it cannot run on this machine."`
}

// peerCheckCommand tests a program against the peer protocol.
type peerCheckCommand struct {
	Window  time.Duration `default:"2s" help:"Measurement window of each of the two test runs. A longer window is more reliable on a busy machine."`
	Command []string      `arg:"" passthrough:"" help:"The program to check and its leading arguments, such as bench/peer/rocketmq/run.sh v4."`
}

// Run prints one result line for each requirement of the peer protocol.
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
		return fmt.Errorf("%s does not implement the peer protocol: %d checks failed", strings.Join(c.Command, " "), failed)
	}
	return nil
}

// preparePeer builds the benchmark program of an external store and checks that it can run. This
// happens before the measurements, because the first build takes about a minute. A failure causes
// only a warning here, and each affected run reports it again.
func preparePeer(ctx context.Context, p *progress, o peer.Options) {
	p.at(0, "preparing peer %s", o.Label())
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

// peerFinding reports whether the configurations that use the Java RocketMQ store can run on this
// machine.
func peerFinding(ctx context.Context) host.Finding {
	o := peer.Configs[0].Options
	f := host.Finding{
		Severity: host.Note,
		Why:      fmt.Sprintf("the %s… configurations run RocketMQ's own store in a separate process", peer.Configs[0].Name),
	}
	state, err := o.Check(ctx)
	if err != nil {
		f.What = fmt.Sprintf("peer %s cannot run: %v", o.Peer, err)
		f.Advice = "install JDK 17 or later and Maven, and run loadgen inside the repository; the other configurations of the Go engine do not need them"
		return f
	}
	f.What = fmt.Sprintf("peer %s can run: %s", o.Peer, state)
	return f
}
