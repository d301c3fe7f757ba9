package commitlog

import (
	"errors"
	"fmt"

	"commitlab/engine/internal/putwait"
	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

// fileWithRoom returns the file in which to append a record of the given size. It rolls over to the
// next file if the current one cannot hold both the record and the end-of-file marker. Before that,
// it checks that appends are accepted, and erases what a failed append has left.
func (l *Log) fileWithRoom(size int64, d *putwait.Deadline) (*segment.File, error) {
	if rejection := l.rejectErr.Load(); rejection != nil {
		return nil, *rejection
	}
	if size > l.maxAppendBytes {
		return nil, fmt.Errorf("%w: %d bytes; the file size allows at most %d",
			ErrRecordTooLarge, size, l.maxAppendBytes)
	}
	if l.unfinishedBytes > 0 {
		if err := l.eraseUnfinished(); err != nil {
			return nil, err
		}
	}
	tail := l.files.Last()
	if tail != nil && l.appendPosition(tail)+size+message.BlankBytes <= tail.Size() {
		return tail, nil
	}
	return l.roll(tail, d)
}

// roll ends the current file with a blank record and switches to the next file. It obtains the next
// file first, so that on failure the current file is unchanged and can still take smaller records.
// tail is nil if the log has no file yet.
func (l *Log) roll(tail *segment.File, d *putwait.Deadline) (next *segment.File, err error) {
	var base int64
	if tail != nil {
		base = tail.End()
	}
	var blank []byte
	needsSeal := tail != nil && l.appendPosition(tail) < tail.Size()
	if needsSeal { // reserve now, so that nothing waits once the next file is taken
		if blank, err = l.reserve(tail, message.BlankBytes, d); err != nil {
			return nil, err
		}
	}
	next, err = l.prealloc.Take(base, d)
	if err != nil {
		return nil, fmt.Errorf("create the next commit log file: %w", err)
	}
	if needsSeal {
		if err := l.seal(tail, blank); err != nil {
			// Delete the unused file, so that the next roll can create it again.
			_, destroyErr := next.Destroy() // it has no readers
			return nil, errors.Join(err, destroyErr)
		}
	}
	l.files.Add(next)
	if tail != nil {
		l.prealloc.UnlockFullFile(tail)
	}
	l.prealloc.RequestAfter(next)
	l.counts.rolls.Add(1)
	return next, nil
}

// seal writes the blank record that marks the end of a full commit log file. It returns a memory
// fault as an error, so that the caller can still clean up.
func (l *Log) seal(tail *segment.File, blank []byte) (err error) {
	defer mmap.Recover(&err, mmap.GuardFaults())
	bytesToFileEnd := tail.Size() - l.appendPosition(tail)
	message.PutBlank(blank, int(bytesToFileEnd))
	if err := l.publish(tail, message.BlankBytes); err != nil {
		return err
	}
	l.skipRest(tail)
	return nil
}
