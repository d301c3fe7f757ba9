package main

import (
	"context"
	"fmt"

	"commitlab/bench/measure"
)

// getter is the measure.Instance of get. As with commitlab's engine, the caller gets hold of the
// bodies and does not read them.
type getter struct{ *target }

const getMessages = 32

// Setup fills the store and reads it once, which fills its cache.
func (g *getter) Setup(context.Context) error {
	if err := g.create(g.plan.MaxBytes); err != nil {
		return err
	}
	return g.closeIf(g.compare())
}

// Op reads neighbouring messages from a random position on.
func (g *getter) Op(w *measure.Worker) error {
	last := g.last.Load()
	from := 1 + w.Rand.Uint64N(last)
	to, got := min(from+getMessages, last+1), uint64(0)
	err := g.read(from, to, func([]byte) error {
		got++
		return nil
	})
	if err == nil && got != to-from {
		err = fmt.Errorf("get at position %d: %d messages, want %d", from, got, to-from)
	}
	return err
}

// Verify compares every message.
func (g *getter) Verify(context.Context) error { return g.compare() }
