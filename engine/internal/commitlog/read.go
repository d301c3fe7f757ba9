package commitlog

import (
	"cmp"
	"errors"
	"fmt"

	"commitlab/engine/internal/coldread"
	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

// ReadRecord copies the record at a log offset to a buffer, and returns the copy. It verifies the copy
// and decodes it into rec. sizeHint is the expected record size in bytes, or 0 if unknown.
//
// After an error, the contents of rec are undefined. The errors are:
//
//   - ErrNotFound: the offset is outside the log, in a skipped range or at the padding of a file.
//   - segment.ErrClosed: the file is being deleted or closed.
//   - ErrUnreadable: an I/O error occurred.
//   - *CorruptionError: the bytes are not a record.
//
// Options.ManagePageCache says how to read a record that is not in the page cache.
func (l *Log) ReadRecord(rec *message.Record, to *Buffer, offset, sizeHint int64) ([]byte, error) {
	f, view, err := l.viewFrom(offset, sizeHint)
	if err != nil {
		return nil, err
	}
	defer view.Release()
	pos := offset - f.Base()
	l.loader.LoadRecord(f, pos, sizeHint, view.Bytes())
	record, err := copyAndDecode(rec, to, view.Bytes(), offset, f.Size()-pos)
	if err != nil {
		rec.Topic, rec.Body, rec.Properties = nil, nil, nil // they may point into the mapping
		return nil, l.decodeFailure(offset, f, err)
	}
	return record, nil
}

// Loader returns what brings the log's records into memory.
func (l *Log) Loader() *coldread.Loader { return l.loader }

// ViewFrom returns a view of the log from an offset on, which the caller must release. The view ends with
// the file, or before a range that recovery has skipped. The errors are those of ReadRecord.
func (l *Log) ViewFrom(offset int64) (segment.View, error) {
	_, view, err := l.viewFrom(offset, 0)
	if skipped, ok := l.skippedRanges.AtOrAfter(offset); ok && err == nil {
		view.Clip(int(min(skipped.From-offset, int64(len(view.Bytes())))))
	}
	return view, err
}

// viewFrom returns the file that holds a log offset, and a view of all its data from there on. The caller
// is about to read sizeHint bytes.
func (l *Log) viewFrom(offset, sizeHint int64) (*segment.File, segment.View, error) {
	if len(l.skippedRanges) > 0 {
		if skipped, ok := l.skippedRanges.AtOrAfter(offset); ok && skipped.Contains(offset) {
			return nil, segment.View{}, fmt.Errorf("%w: offset %d is in the corrupt range [%d, %d), which recovery skipped",
				ErrNotFound, offset, skipped.From, skipped.To)
		}
	}
	f := l.files.Find(offset)
	if f == nil {
		return nil, segment.View{}, l.outOfRangeError(offset)
	}
	if f.Destroying() { // no longer part of the log, even if it could still be read
		return nil, segment.View{}, fmt.Errorf("read offset %d: %w", offset, segment.ErrClosed)
	}
	pos := offset - f.Base()
	prefetchRecord(f, pos, sizeHint)
	readableBytes := f.WritePosition() - pos
	if readableBytes <= 0 {
		return nil, segment.View{}, l.outOfRangeError(offset)
	}

	view, err := f.View(pos, readableBytes)
	if errors.Is(err, segment.ErrClosed) {
		return nil, segment.View{}, fmt.Errorf("read offset %d: %w", offset, err)
	}
	if err != nil {
		return nil, segment.View{}, l.countFailedRead(offset, f, err)
	}
	return f, view, nil
}

// decodeFailure converts an error of copyAndDecode to the error that ReadRecord returns.
func (l *Log) decodeFailure(offset int64, f *segment.File, err error) error {
	var fault *mmap.FaultError
	if errors.As(err, &fault) {
		return l.countFailedRead(offset, f, err)
	}
	if err == errPadding {
		return fmt.Errorf("%w: offset %d is %w", ErrNotFound, offset, err)
	}
	return l.Corruption(offset, err)
}

var errPadding = errors.New("the padding at the end of a file")

// outOfRangeError returns the error for an offset that is not in the log.
func (l *Log) outOfRangeError(offset int64) error {
	return fmt.Errorf("%w: offset %d is outside the log's range [%d, %d)",
		ErrNotFound, offset, l.MinOffset(), l.Committed())
}

// Prefetch starts loading the record at the given log offset into the CPU cache, so that the caller
// can do other work before reading it. sizeHint is the expected record size in bytes. Prefetch
// never blocks.
func (l *Log) Prefetch(offset, sizeHint int64) {
	if f := l.files.Find(offset); f != nil {
		prefetchRecord(f, offset-f.Base(), sizeHint)
	}
}

// prefetchBytes limits how much of a record is prefetched. The CPU's hardware prefetcher loads the
// rest of a longer record as it is read sequentially.
const prefetchBytes = 2 << 10

// prefetchRecord prefetches the record at byte pos of f into the CPU cache. sizeHint is the
// expected record size in bytes; a wrong value is harmless. Without prefetching, a reader has two
// cache misses in a row: one for the header, and one for the topic and properties at the end.
//
// Prefetching only the start and end of the record made lookups 20 % slower, because callers
// usually read the body too.
func prefetchRecord(f *segment.File, pos, sizeHint int64) {
	if sizeHint > 0 {
		f.PrefetchLines(pos, min(sizeHint, prefetchBytes))
	}
}

// countFailedRead is like Unreadable, and adds the place to the error.
func (l *Log) countFailedRead(offset int64, f *segment.File, err error) error {
	return l.Unreadable(fmt.Errorf("log offset %d (file %s, byte %d): %w", offset, f.Path(), offset-f.Base(), err))
}

// Unreadable counts a read that has failed with err, and wraps err in ErrUnreadable.
func (l *Log) Unreadable(err error) error {
	l.failedReads.Add(1)
	return fmt.Errorf("%w: %w", ErrUnreadable, err)
}

// checksAt returns what every read verifies of the record at a log offset, apart from its size, magic number
// and field lengths.
func checksAt(offset int64) message.CheckOptions {
	return message.CheckOptions{Checksum: message.ChecksumStrongest, Position: true, PhysicalOffset: offset}
}

// Decode decodes and verifies the record at the start of b, which is that at a log offset. If b is mapped,
// the caller must guard against memory faults.
func Decode(rec *message.Record, b []byte, offset int64) error {
	kind, err := message.CheckRecord(rec, b, checksAt(offset))
	if kind == message.KindBlank {
		return errBlank
	}
	return err
}

// Copy copies src to dst, and decodes the copy. It reports whether that is exactly one record, which Decode
// accepts. If src is mapped, the caller must guard against memory faults. See message.CopyRecord for upcoming.
func Copy(rec *message.Record, dst, src, upcoming []byte, offset int64) bool {
	kind, _ := message.CopyRecord(rec, dst, src, upcoming, checksAt(offset))
	return kind == message.KindRecord && rec.Size == len(dst)
}

var errBlank = &message.CheckError{Defect: message.DefectMagic, Got: int64(message.MagicBlank), Want: int64(message.MagicV1)}

// copyAndDecode copies the record at the start of mapped to a buffer, and decodes the copy. It
// returns a memory fault as an error, and errPadding for a blank record that extends to the end of the file.
func copyAndDecode(rec *message.Record, to *Buffer, mapped []byte, offset, bytesToFileEnd int64) (_ []byte, err error) {
	defer mmap.Recover(&err, mmap.GuardFaults())
	if size := message.PeekSize(mapped); 0 < size && size <= int64(len(mapped)) {
		if record := to.Next(int(size)); Copy(rec, record, mapped[:size], nil, offset) {
			return record, nil
		}
	}
	if isPadding(mapped, bytesToFileEnd) {
		return nil, errPadding
	}
	// The reason is more exact with the following bytes, because the size itself may be wrong.
	return nil, cmp.Or(Decode(rec, mapped, offset), errChanged)
}

var errChanged = errors.New("the record has changed while it was read")

// ReadAhead reads ahead for a reader that scans the log from offset up to limit. It returns the log
// offset at which the reader should call ReadAhead again. The reader must hold a view that
// ViewRange returned for offset.
func (l *Log) ReadAhead(ahead *segment.ReadAhead, offset, limit int64) (loadedTo int64) {
	f := l.files.Find(offset)
	if f == nil {
		return limit // nothing to load, so the reader need not call again
	}
	return f.Base() + ahead.Load(f, offset-f.Base(), 1, limit-f.Base()) // Load chooses how much more to load
}

// ViewRange returns a view of the committed log data in the range [offset, limit), cut off at the
// end of the file that contains offset. It also returns the log offset at which the next file
// starts. The caller must release the view, which may be empty.
func (l *Log) ViewRange(offset, limit int64) (view segment.View, fileEnd int64, err error) {
	f := l.files.Find(offset)
	if f == nil {
		return segment.View{}, 0, l.outOfRangeError(offset)
	}
	pos := offset - f.Base()
	endPos := min(f.WritePosition(), limit-f.Base())
	view, err = f.View(pos, max(endPos-pos, 0))
	if err != nil {
		return segment.View{}, 0, fmt.Errorf("read from offset %d: %w", offset, err)
	}
	return view, f.End(), nil
}
