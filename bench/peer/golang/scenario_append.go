package main

import (
	"context"

	"commitlab/bench/measure"
)

// appender implements the scenarios append and append_sync.
type appender struct {
	*target
	sequencer *sequencer
	next      [][]byte // each worker's next body; nil until Prepare
}

// Setup puts one message, so that the first file exists.
func (a *appender) Setup(context.Context) error {
	a.sequencer, a.next = newSequencer(a.plan.Workers, a.commit), make([][]byte, a.plan.Workers)
	return a.create(1)
}

// Prepare generates the next message outside of the measured time.
func (a *appender) Prepare(w *measure.Worker) {
	if a.next[w.ID] == nil {
		a.next[w.ID] = a.generators[w.ID].Next().Body
	}
}

// Op puts the message that Prepare generated.
func (a *appender) Op(w *measure.Worker) error {
	if a.stored.Load() >= a.plan.MaxBytes {
		return measure.ErrEnd
	}
	body := a.next[w.ID]
	a.next[w.ID] = nil
	return a.sequencer.put(body)
}

// Verify compares every stored message with the workload.
func (a *appender) Verify(context.Context) error {
	if err := a.flush(); err != nil {
		return err
	}
	return a.compare()
}
