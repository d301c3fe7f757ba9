package scenario

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"commitlab/bench/measure"
	"commitlab/engine/fsutil"
	"commitlab/engine/mmap"
)

// baselineDevice measures the disk's write throughput, which limits a log that outgrows the page
// cache. Each worker buffers the records of one extent and writes them with direct I/O into blocks
// that were written before. Several workers keep the device busy.
type baselineDevice struct {
	*baseline
	direct  []*os.File    // the volume's files, opened for direct I/O
	buffers []mmap.Region // one per worker; holds its current extent
}

// directBlockBytes is the alignment that direct I/O requires.
const directBlockBytes = 4096

func newBaselineDevice(spec Spec) measure.Instance {
	file := &spec.Options.CommitLogFileBytes
	extentBytes := min(*file&^(directBlockBytes-1), workerExtentBytes)
	*file -= *file % extentBytes // make the file a whole number of extents
	return &baselineDevice{baseline: newBaseline(spec, written, extentBytes, nil)}
}

// Setup prepares the files and evicts them from the page cache.
func (b *baselineDevice) Setup(ctx context.Context) error {
	if largest := int64(b.spec.Workload.Body.Max()); largest+recordRoomBytes > b.volume.extentBytes {
		return fmt.Errorf("size: the largest body has %d bytes, but baseline_device accepts at most %d", largest, b.volume.extentBytes-recordRoomBytes)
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
		buffer, err := mmap.Anonymous(b.volume.extentBytes)
		if err != nil {
			return errors.Join(err, b.Close())
		}
		_ = buffer.Advise(0, b.volume.extentBytes, mmap.HugePage) // huge pages allow larger I/O requests
		b.buffers = append(b.buffers, buffer)
	}
	return nil
}

// Op adds the worker's next record to its buffer. If the buffer is full, Op first writes it to
// disk.
func (b *baselineDevice) Op(mw *measure.Worker) error {
	w := b.writers[mw.ID]
	i := w.turn % recordsPerWorker
	record, buffer := w.records[i].bytes, b.buffers[mw.ID].Bytes()
	if e := w.extent; e.end > 0 && e.at+int64(len(record)) > e.end {
		if _, err := b.direct[e.file].WriteAt(buffer, e.end-b.volume.extentBytes); err != nil {
			return err
		}
	}
	file, at, err := b.volume.place(&w.extent, int64(len(record)))
	if err != nil {
		return err
	}
	copy(buffer[at%b.volume.extentBytes:], record)
	w.written.offer(placed{file: file, at: at, record: i})
	w.turn++
	return nil
}

// Verify reads a sample of the records back, except those that are still in a buffer.
func (b *baselineDevice) Verify(ctx context.Context) error {
	for _, w := range b.writers {
		w.written.kept = slices.DeleteFunc(w.written.kept, func(p placed) bool {
			return p.file == w.extent.file && p.at >= w.extent.end-b.volume.extentBytes
		})
	}
	return b.baseline.Verify(ctx)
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
