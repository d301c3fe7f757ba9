package commitlog

import (
	"fmt"

	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

// A CorruptionError reports that a file of the store does not hold the data that was written to it.
type CorruptionError struct {
	File     string // path of the corrupt file
	Offset   int64  // log offset at which the corruption starts, or -1 if File is not a log file
	Position int64  // byte position of the corruption within File
	// Only recovery determines the next two fields. They are -1 in the error of a read.
	NextValid int64 // log offset of the next valid record, or -1 if there is none
	Durable   int64 // log offset up to which the log was durable, or -1 if unknown
	Reason    error // what is wrong with the bytes
}

// Corruption returns the error of a read that found corrupt bytes in a queue or index file.
func Corruption(file string, position int64, reason error) *CorruptionError {
	const none = -1 // the log offsets do not apply to such a file
	return &CorruptionError{
		File:      file,
		Offset:    none,
		Position:  position,
		NextValid: none,
		Durable:   none,
		Reason:    reason,
	}
}

// Corruption returns the error of a read that found corrupt bytes at a log offset. If their file
// has been deleted meanwhile, which can make it read as zeros, the error is ErrNotFound instead.
func (l *Log) Corruption(offset int64, reason error) error {
	f := l.files.Find(offset)
	if f == nil || f.Destroying() {
		return l.outOfRangeError(offset)
	}
	err := Corruption(f.Path(), offset-f.Base(), reason)
	err.Offset = offset
	return err
}

func (e *CorruptionError) Error() string {
	if e.Offset < 0 { // not a log file
		return fmt.Sprintf("%s is corrupt at byte %d: %v", e.File, e.Position, e.Reason)
	}
	return fmt.Sprintf("commit log is corrupt in %s at byte %d (log offset %d): %v",
		e.File, e.Position, e.Offset, e.Reason)
}

func (e *CorruptionError) Unwrap() error { return e.Reason }

// IsInterior reports whether a log offset lies in the middle of a record or in the padding of a
// file. When ReadRecord fails at such an offset, the offset is wrong and the log is not corrupt.
// IsInterior searches backward for the nearest record, and returns false if the search fails.
func (l *Log) IsInterior(offset int64) (interior bool) {
	f := l.files.Find(offset)
	if f == nil {
		return false
	}
	view, err := f.View(0, f.WritePosition())
	if err != nil {
		return false
	}
	defer view.Release()
	var ignoredFault error // after a memory fault, the result is false
	defer mmap.Recover(&ignoredFault, mmap.GuardFaults())
	data := view.Bytes()
	targetPos := offset - f.Base()
	var rec message.Record
	for startPos := min(targetPos, int64(len(data))); startPos >= 0; startPos-- {
		if isPadding(data[startPos:], f.Size()-startPos) {
			return true
		}
		recordStarts := message.PeekSize(data[startPos:]) > 0 &&
			message.DecodeInto(&rec, data[startPos:]) == nil && rec.PhysicalOffset == f.Base()+startPos
		if recordStarts {
			endPos := startPos + int64(rec.Size)
			if f.Size()-endPos < message.BlankBytes { // the rest is padding without a blank record
				endPos = f.Size()
			}
			return startPos < targetPos && targetPos < endPos
		}
	}
	return false
}

// isPadding reports whether b starts with a blank record that extends to the end of its file.
func isPadding(b []byte, bytesToFileEnd int64) bool {
	size, magic := message.PeekHeader(b)
	return magic == message.MagicBlank && size == bytesToFileEnd
}
