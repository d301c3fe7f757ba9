package commitlog

import (
	"fmt"
	"time"

	"commitlab/engine/internal/putwait"
	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap"
)

// This file decides how the bytes of an append reach tail, the last file of the log. An append calls
// reserve and beginEncoding, encodes its records into the reserved memory, and calls publish. It
// holds the append lock throughout. There are three paths:
//
//   - The memory is the file's mapping, whose pages the window has prepared. publish makes the
//     records readable at once.
//   - For a large append in a bulk load, the memory belongs to the bulkWriter. publish writes the
//     records to the file, and makes them readable at once.
//   - With SyncPwrite, the memory is a transient buffer. A later commit writes the records to the
//     file, and so makes them readable.

// appendPosition returns the position in f up to which records have been appended. It includes
// those that are still in transient buffers. It needs no lock.
func (l *Log) appendPosition(f *segment.File) int64 {
	if l.buffers == nil {
		return f.WritePosition()
	}
	bufferedTo := min(l.buffers.endOffset.Load(), f.End()) - f.Base()
	return max(f.WritePosition(), bufferedTo)
}

// reserve returns the memory into which to encode the next size bytes of tail. It first waits until
// those bytes have disk blocks, and until the window has stopped writing zeros.
func (l *Log) reserve(tail *segment.File, size int64, d *putwait.Deadline) ([]byte, error) {
	if suitsBulkLoad(size) {
		l.bulk.beginLarge(size)
	}
	pos := l.appendPosition(tail)
	for !tail.HasBlocksTo(pos + size) { // allocate may have just waited for an earlier allocation
		if err := l.allocate(tail, pos, pos+size, d); err != nil {
			return nil, err
		}
	}
	if l.folios != nil {
		if err := l.folios.claim(tail, pos+size, d); err != nil {
			return nil, err
		}
	}
	if l.buffers != nil {
		return l.buffers.reserve(tail, pos, size, d)
	}
	if records := l.bulk.reserve(tail.Base()+pos, size); records != nil {
		return records, nil
	}
	return tail.Unwritten()[:size:size], nil
}

// beginEncoding notes that records are about to be written to the size reserved bytes at a log offset.
func (l *Log) beginEncoding(offset, size int64, recordCount int) {
	if l.buffers == nil { // a failure can leave a part of them in the file, which the next append erases
		l.unfinishedBytes = size
	} else if recordCount > 1 { // a commit must write all of them or none
		l.buffers.batchEndOffset.Store(offset + size)
	}
}

// publish adds the size bytes that reserve has returned to the log. After an error, they are not in
// the log.
func (l *Log) publish(tail *segment.File, size int64) error {
	switch {
	case l.buffers != nil:
		l.buffers.publish(size)
		return nil
	case l.bulk.reserved():
		if err := l.bulk.write(tail); err != nil {
			return err
		}
		tail.Publish(size)
	default:
		tail.Publish(size)
		next := tail.Unwritten()
		mmap.PrefetchWrite(next[:min(size, int64(len(next)))]) // guess that the next record has the same size
	}
	l.unfinishedBytes = 0
	if suitsBulkLoad(size) {
		l.bulk.finishLarge(size)
	}
	return nil
}

// writeRecords writes records with pwrite at the write position of f, whose region is r.
//
// With allOrNone, a process that is killed during the write leaves all the records or none. They are
// first written with their first header zeroed, which marks the end of the log. A second write
// stores that header, and so adds all the records at once.
func writeRecords(f *segment.File, r mmap.Region, records []byte, allOrNone bool) error {
	if err := f.CheckLength(); err != nil { // pwrite would extend a truncated file and hide the loss
		return err
	}
	const headerBytes = 8 // a record's size and magic number
	if allOrNone {
		savedHeader := [headerBytes]byte(records)
		clear(records[:headerBytes]) // zeroed, not skipped: a failed commit may have written it
		_, err := r.WriteAt(records, f.WritePosition())
		copy(records, savedHeader[:]) // even after an error, because the next commit retries
		if err != nil {
			return err
		}
		records = records[:headerBytes] // only the header remains to be written
	}
	_, err := r.WriteAt(records, f.WritePosition()) // the error names the file and the position
	return err
}

// skipRest moves the end of the log to the end of tail. It must follow a publish in that file.
func (l *Log) skipRest(tail *segment.File) {
	if l.buffers != nil {
		l.buffers.endFile()
	} else {
		tail.Seal()
	}
}

// allocate allocates disk blocks for the bytes [pos, end) of tail.
//
// The system call runs on another goroutine, so that the wait can end at the deadline. The
// allocation then keeps running, and l.allocationDone stays set. The next call only waits for that
// old allocation. After a nil result, the caller must therefore check tail.HasBlocksTo again.
func (l *Log) allocate(tail *segment.File, pos, end int64, d *putwait.Deadline) error {
	defer d.RecordWait(putwait.DiskBlocks, time.Now())
	startedHere := l.allocationDone == nil
	if startedHere {
		done := make(chan error, 1)
		l.allocationDone = done
		go func() { done <- tail.Allocate(pos, end) }()
	}
	select {
	case err := <-l.allocationDone:
		l.allocationDone = nil
		if !startedHere {
			return nil // the error of an earlier append may be out of date, so the caller tries again
		}
		return err
	case <-d.Done():
		return d.Err(putwait.DiskBlocks)
	}
}

// explainFault adds the cause to the error of an append that failed with a memory fault.
func (l *Log) explainFault(err error) error {
	if tail := l.files.Last(); tail != nil {
		return tail.ExplainFault(err)
	}
	return err
}

// eraseUnfinished durably erases what a failed append has left after the end of the log.
// Recovery would accept the records of a batch if a later append ended where one of them begins.
// The caller holds the append lock.
func (l *Log) eraseUnfinished() error {
	tail := l.files.Last()
	if err := tail.EraseUnpublished(l.unfinishedBytes); err != nil {
		return fmt.Errorf("erase the rest of a failed append: %w", err)
	}
	// The kernel reports a lost write only once. If this sync gets that report, a concurrent flush
	// would wrongly succeed, so keep flushes out.
	l.syncMu.Lock()
	defer l.syncMu.Unlock()
	if err := tail.SyncTo(tail.WritePosition() + l.unfinishedBytes); err != nil {
		return l.handleSyncError(err)
	}
	l.unfinishedBytes = 0
	return nil
}
