package scenario

import (
	"context"

	"commitlab/bench/measure"
	"commitlab/bench/workload"
)

// A baseline writes encoded records without the engine. It measures the lowest cost that any store
// using the same write method could reach on this machine.
type baseline struct {
	spec    Spec
	volume  *volume
	writers []*writer
}

// A writer holds the state of one worker in a baseline scenario.
type writer struct {
	generator *workload.Generator
	records   []record
	turn      int // records written so far
}

func newBaseline(spec Spec) *baseline {
	return &baseline{spec: spec, volume: newVolume(spec.Dir, spec.Options.CommitLogFileBytes, spec.MaxBytes)}
}

// Setup encodes the records and prepares the files.
func (b *baseline) Setup(ctx context.Context) error {
	data, err := workload.New(b.spec.Workload)
	if err != nil {
		return err
	}
	for id := range b.spec.Writers {
		records, err := encodeRecords(data, id)
		if err != nil {
			return err
		}
		b.writers = append(b.writers, &writer{generator: data.Generator(id), records: records})
	}
	return b.volume.open(ctx)
}

// Prepare generates a message and discards it. Scenarios that use the engine generate a message
// before each put, so doing the same here keeps throughput and CPU time comparable.
func (b *baseline) Prepare(mw *measure.Worker) { b.writers[mw.ID].generator.Next() }

// Close closes the files.
func (b *baseline) Close() error { return b.volume.close() }
