package scenario

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"

	"commitlab/bench/measure"
	"commitlab/bench/workload"
	"commitlab/engine/message"
)

// A baseline writes encoded records without the engine. It measures the lowest cost that any store
// using the same write method could reach on this machine.
//
// Each worker has its own writer. Workers synchronize only when they claim a new extent.
type baseline struct {
	spec    Spec
	how     preparation
	volume  *volume
	store   storeFunc
	writers []*writer
}

// A storeFunc writes a record at an offset in one of the volume's files.
type storeFunc func(v *volume, file int, at int64, r *record) error

// A writer holds the state of one worker in a baseline scenario.
type writer struct {
	generator *workload.Generator
	records   []record
	turn      int // records written so far
	extent    extent
	written   sample[placed]
}

func newBaseline(spec Spec, how preparation, extentBytes int64, store storeFunc) *baseline {
	return &baseline{
		spec: spec, how: how, store: store,
		volume: newVolume(spec.Dir, spec.Options.CommitLogFileBytes, spec.MaxBytes, extentBytes),
	}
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
		b.writers = append(b.writers, &writer{generator: data.Generator(id), records: records, written: newSample[placed]()})
	}
	return b.volume.open(ctx, b.how)
}

// Prepare generates a message and discards it. Scenarios that use the engine generate a message
// before each put, so doing the same here keeps throughput and CPU time comparable.
func (b *baseline) Prepare(mw *measure.Worker) { b.writers[mw.ID].generator.Next() }

// Op writes the worker's next record.
func (b *baseline) Op(mw *measure.Worker) error {
	w := b.writers[mw.ID]
	i := w.turn % recordsPerWorker
	r := &w.records[i]
	file, at, err := b.volume.place(&w.extent, int64(len(r.bytes)))
	if err != nil {
		return err
	}
	if err := b.store(b.volume, file, at, r); err != nil {
		return err
	}
	w.written.offer(placed{file: file, at: at, record: i})
	w.turn++
	return nil
}

// Verify reads back a sample of the records with pread, bypassing the memory mapping.
func (b *baseline) Verify(ctx context.Context) error {
	var errs []error
	for id, w := range b.writers {
		if err := ctx.Err(); err != nil {
			return err
		}
		for _, p := range w.written.kept {
			want := w.records[p.record].bytes
			got := make([]byte, len(want))
			_, err := b.volume.handles[p.file].ReadAt(got, p.at)
			if err == nil && !bytes.Equal(got, want) {
				err = fmt.Errorf("the %d bytes read back differ from the record that was written", len(got))
			}
			if err != nil {
				errs = append(errs, fmt.Errorf("verify worker %d, file %d, offset %d: %w", id, p.file, p.at, err))
				break // one per worker is enough
			}
		}
	}
	return errors.Join(errs...)
}

// Close closes the files.
func (b *baseline) Close() error { return b.volume.close() }

// storeMapped computes the CRC of the record's body, as an append does, and copies the record into
// the memory mapping.
func storeMapped(v *volume, file int, at int64, r *record) error {
	crc := message.Checksum32(r.body)
	dst := v.regions[file].Bytes()[at : at+int64(len(r.bytes))]
	copy(dst, r.bytes)
	binary.BigEndian.PutUint32(dst[crcOffset:], crc)
	return nil
}

// storePwrite computes the body's CRC and writes the record with one pwrite.
func storePwrite(v *volume, file int, at int64, r *record) error {
	binary.BigEndian.PutUint32(r.bytes[crcOffset:], message.Checksum32(r.body))
	_, err := v.handles[file].WriteAt(r.bytes, at)
	return err
}
