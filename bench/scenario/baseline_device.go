package scenario

import (
	"context"
	"errors"
	"fmt"
	"os"

	"commitlab/bench/measure"
	"commitlab/engine/fsutil"
	"commitlab/engine/mmap"
)

// baselineDevice measures the disk's write throughput, which limits a log that outgrows the page
// cache. Each worker collects records in a buffer and writes it with direct I/O into blocks that
// were written before. Several workers keep the device busy. They take turns in the volume and
// start again at its beginning, so a run can last longer than the disk has space for.
type baselineDevice struct {
	*baseline
	extentBytes int64      // size of one write
	direct      []*os.File // the volume's files, opened for direct I/O
	buffers     []*deviceBuffer
}

// A deviceBuffer holds the records that one worker will write next.
type deviceBuffer struct {
	mmap.Region
	used   int
	writes int64
}

const (
	directBlockBytes = 4096 // the alignment that direct I/O requires
	maxExtentBytes   = 4 << 20
)

func newBaselineDevice(spec Spec) measure.Instance {
	file := &spec.Options.CommitLogFileBytes
	extentBytes := min(*file&^(directBlockBytes-1), maxExtentBytes)
	*file -= *file % extentBytes // make the file a whole number of extents
	spec.MaxBytes = max(spec.MaxBytes, int64(spec.Writers)*extentBytes)
	return &baselineDevice{baseline: newBaseline(spec), extentBytes: extentBytes}
}

// Setup prepares the files and evicts them from the page cache.
func (b *baselineDevice) Setup(ctx context.Context) error {
	if largest := int64(b.spec.Workload.Body.Max()); largest+recordRoomBytes > b.extentBytes {
		return fmt.Errorf("size: the largest body has %d bytes, but baseline_device accepts at most %d", largest, b.extentBytes-recordRoomBytes)
	}
	if err := b.baseline.Setup(ctx); err != nil {
		return err
	}
	for _, f := range b.volume.handles {
		direct, err := fsutil.OpenDirect(f.Name())
		if err == nil {
			b.direct = append(b.direct, direct)
			err = fsutil.Evict(f, 0, b.volume.fileBytes)
		}
		if err != nil {
			return errors.Join(fmt.Errorf("prepare direct writes: %w", err), b.Close())
		}
	}
	for range b.writers {
		buffer, err := mmap.Anonymous(b.extentBytes)
		if err != nil {
			return errors.Join(err, b.Close())
		}
		_ = buffer.Advise(0, b.extentBytes, mmap.HugePage) // huge pages allow larger I/O requests
		b.buffers = append(b.buffers, &deviceBuffer{Region: buffer})
	}
	return nil
}

// Op adds the worker's next record to its buffer. If the buffer is full, Op first writes it to
// disk.
func (b *baselineDevice) Op(mw *measure.Worker) error {
	w, buffer := b.writers[mw.ID], b.buffers[mw.ID]
	record := w.records[w.turn%recordsPerWorker].bytes
	if int64(buffer.used+len(record)) > b.extentBytes {
		clear(buffer.Bytes()[buffer.used:])
		file, at := b.place(mw.ID, buffer.writes)
		if _, err := b.direct[file].WriteAt(buffer.Bytes(), at); err != nil {
			return err
		}
		buffer.used, buffer.writes = 0, buffer.writes+1
	}
	buffer.used += copy(buffer.Bytes()[buffer.used:], record)
	w.turn++
	return nil
}

// place returns the position of a worker's write with the given number. No two workers share one.
func (b *baselineDevice) place(worker int, write int64) (file int, at int64) {
	workers := int64(len(b.writers))
	each := int64(b.volume.files) * b.volume.fileBytes / b.extentBytes / workers
	offset := (write%each*workers + int64(worker)) * b.extentBytes
	return int(offset / b.volume.fileBytes), offset % b.volume.fileBytes
}

// Verify checks that each worker's last write has filled its extent with valid records.
func (b *baselineDevice) Verify(context.Context) error {
	for id, buffer := range b.buffers {
		if buffer.writes == 0 {
			continue
		}
		file, at := b.place(id, buffer.writes-1)
		least := int(b.extentBytes) / (b.spec.Workload.Body.Max() + recordRoomBytes)
		if n := countRecords(b.volume.regions[file].Bytes()[at:][:b.extentBytes]); n < least {
			return fmt.Errorf("verify worker %d, file %d, offset %d: found %d valid records, want at least %d", id, file, at, n, least)
		}
	}
	return nil
}

// Close closes the files and unmaps the buffers.
func (b *baselineDevice) Close() error {
	errs := []error{b.baseline.Close()}
	for _, f := range b.direct {
		errs = append(errs, f.Close())
	}
	for _, buffer := range b.buffers {
		errs = append(errs, buffer.Unmap())
	}
	b.direct, b.buffers = nil, nil
	return errors.Join(errs...)
}
