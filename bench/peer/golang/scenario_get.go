package main

import (
	"context"
	"fmt"

	"commitlab/bench/measure"
)

// getter implements the scenario get. As with commitlab's engine, an operation copies each body.
type getter struct {
	*target
	bodies [][]byte // one per worker
}

const getMessages = 32

// Setup fills the store and reads it once to warm its cache.
func (g *getter) Setup(context.Context) error {
	if err := g.create(g.plan.MaxBytes); err != nil {
		return err
	}
	g.bodies = make([][]byte, g.plan.Workers)
	return g.closeIf(g.compare())
}

// Op reads consecutive messages, starting at a random position.
func (g *getter) Op(w *measure.Worker) error {
	last := g.last.Load()
	from := 1 + w.Rand.Uint64N(last)
	to, got := min(from+getMessages, last+1), uint64(0)
	err := g.read(from, to, func(body []byte) error {
		g.bodies[w.ID] = append(g.bodies[w.ID][:0], body...)
		got++
		return nil
	})
	if err == nil && got != to-from {
		err = fmt.Errorf("get at position %d: got %d messages, want %d", from, got, to-from)
	}
	return err
}

// Verify compares every stored message with the workload.
func (g *getter) Verify(context.Context) error { return g.compare() }
