package audit

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"

	"commitlab/engine/internal/logscan"
	"commitlab/engine/internal/queuemap"
	"commitlab/engine/message"
)

const (
	scanReadBytes   = 1 << 20
	lookupReadBytes = 4 << 10
)

// The byte range of the physical offset field within a record. See the record format in package
// message.
const (
	physicalOffsetAt  = 28
	physicalOffsetEnd = physicalOffsetAt + 8
)

// headerHasOffset reports whether b starts with a record header that has the given physical offset.
func headerHasOffset(b []byte, offset int64) bool {
	return len(b) >= physicalOffsetEnd && int64(binary.BigEndian.Uint64(b[physicalOffsetAt:])) == offset
}

// sizeAndMagicBytes is the length of the two fields with which every record starts.
const sizeAndMagicBytes = message.BlankBytes

// maxHeaderBytes is an upper bound on the number of bytes before the body of a record.
const maxHeaderBytes = 128

// A logWalk scans a commit log from its first file to its end.
type logWalk struct {
	files         chain
	scanBuffer    window
	lookupBuffer  window // for reads away from the scan position
	report        *Report
	startPosition int64 // position in the first file at which the scan begins; must start a record
	// hasExternalFiles states that RocketMQ keeps some files of the log in other directories.
	hasExternalFiles bool
	// visit is called for each record that can be decoded and has the correct offset and size. The
	// record is valid only until visit returns.
	visit func(rec *message.Record) error
	// nextQueueOffsets holds the queue offset after the latest record of each queue.
	nextQueueOffsets queuemap.Map[int64]

	// The remaining fields collect what is needed to determine where the log ends; see findEnd.
	history           logscan.History
	runsByFile        map[int64][]logscan.Run // keyed by the base offset of the file
	firstFaultOffset  int64                   // log offset; noLimit if there is none
	corruptWasDurable map[int64]bool          // log offsets of corrupt records that were durable
}

// addFault reports a commit log fault at a position in f. findEnd may raise its severity later.
func (l *logWalk) addFault(f numberedFile, at int64, format string, args ...any) {
	l.firstFaultOffset = min(l.firstFaultOffset, f.Base+at)
	fault := Fault{Part: CommitLog, File: f.name, Position: at, Severity: Recoverable, logOffset: f.Base + at}
	l.report.add(fault, format, args...)
}

// newLogWalk lists the commit log files of the store at root and prepares a scan of them. It adds
// their number, total size and first offset to the report.
func newLogWalk(r *Report, root string) (*logWalk, error) {
	files, err := listChain(r, CommitLog, root, "commitlog")
	if err != nil {
		return nil, err
	}
	l := &logWalk{
		files:             files,
		scanBuffer:        window{minReadBytes: scanReadBytes},
		lookupBuffer:      window{minReadBytes: lookupReadBytes},
		report:            r,
		history:           logscan.History{DurableOffset: noLimit}, // no record counts as torn
		runsByFile:        make(map[int64][]logscan.Run),
		firstFaultOffset:  noLimit,
		corruptWasDurable: make(map[int64]bool),
	}
	r.CommitLog.Files = len(files)
	for _, f := range files {
		r.CommitLog.Bytes += f.Size
	}
	if len(files) > 0 {
		r.CommitLog.Min, r.CommitLog.End = files[0].Base, files[0].Base
	}
	return l, nil
}

// scan reads the log and calls visit for each record. Corruption is added to the report. It returns
// an error only if a read fails, ctx is canceled, or visit fails.
// Ranges that the store skips are passed over.
func (l *logWalk) scan(ctx context.Context) error {
	fileIndex, position := 0, l.startPosition
	for fileIndex < len(l.files) {
		if err := ctx.Err(); err != nil {
			return err
		}
		f := l.files[fileIndex]
		if position >= f.Size {
			fileIndex++
			position = 0
			continue
		}
		if gap, ok := l.report.skippedRangeAt(f.Base + position); ok {
			position = min(gap.To-f.Base, f.Size)
			l.report.CommitLog.End = f.Base + position
			continue
		}
		next, fault, err := l.scanNext(f, position)
		if err != nil {
			return err
		}
		switch {
		case fault == nil:
			position = next
		case fault.Defect == message.DefectUnwritten:
			fileIndex, position, err = l.skipUnwritten(fileIndex, position)
		default:
			position, err = l.skipCorruption(f, position, next, fault)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// skipUnwritten handles zeros at a position in a file where a record was expected. If only zeros
// follow, the log ends there, and nextFile is len(l.files). Otherwise it reports a fault and
// returns the file index and the position at which the scan continues.
func (l *logWalk) skipUnwritten(fileIndex int, position int64) (nextFile int, nextPosition int64, err error) {
	nextFile, nextPosition, err = l.nextNonZero(fileIndex, position)
	if err != nil {
		return nextFile, 0, err
	}
	if nextFile == len(l.files) {
		return nextFile, 0, nil
	}
	f := l.files[fileIndex]
	l.addFault(f, position, "the log has unwritten space at offset %d, but more data follows at byte %d of %s",
		f.Base+position, nextPosition, l.files[nextFile].name)
	// nextPosition is that of the first non-zero byte. The record may start earlier, because it
	// begins with its size, whose first three bytes may be zero.
	const maxLeadingZeros = 3
	searchFrom := max(nextPosition-maxLeadingZeros, 0)
	nextPosition, err = l.resumePosition(l.files[nextFile], searchFrom)
	return nextFile, nextPosition, err
}

// skipCorruption reports a fault for the invalid record at byte position at in f. It then searches
// for the next record, starting at searchFrom, and returns the position at which the scan
// continues.
func (l *logWalk) skipCorruption(f numberedFile, at, searchFrom int64, fault *message.CheckError) (int64, error) {
	if at == 0 { // findEnd needs to know why a file does not start with a record
		l.runEndingAt(f, at).StopReason = fault
	}
	resumeAt, err := l.resumePosition(f, searchFrom)
	if err != nil {
		return 0, err
	}
	outcome := fmt.Sprintf("the scan resumes %d bytes later", resumeAt-at)
	if resumeAt == f.Size {
		outcome = "the rest of the file has no readable record"
	}
	l.addFault(f, at, "offset %d: %v; %s", f.Base+at, fault, outcome)
	return resumeAt, nil
}

// scanNext reads what is at a byte position in f: a record, or the blank record that pads the end
// of a full file. It returns the position after it. If the bytes are invalid or unwritten, it
// returns a fault, and next is the position from which to search for another record.
func (l *logWalk) scanNext(f numberedFile, at int64) (next int64, fault *message.CheckError, err error) {
	remainingBytes := f.Size - at
	head, err := l.scanBuffer.bytesAt(f, at, sizeAndMagicBytes)
	if err != nil {
		return 0, nil, err
	}
	if len(head) < sizeAndMagicBytes {
		l.report.addNote("%s has only %d bytes after its last record, too few for a blank record; RocketMQ's recovery would end the log there",
			f.name, remainingBytes)
		l.markFileFull(f, at)
		return f.Size, nil, nil
	}
	size, magic := message.PeekHeader(head)
	searchFrom := at + 1 // the size in an invalid header cannot be trusted
	switch {
	case magic == message.MagicBlank && size == remainingBytes:
		l.markFileFull(f, at)
		return f.Size, nil, nil
	case magic == message.MagicBlank:
		return searchFrom, &message.CheckError{Defect: message.DefectBlank, Got: size, Want: remainingBytes}, nil
	case size == 0 && magic == 0:
		return at, &message.CheckError{Defect: message.DefectUnwritten}, nil
	case magic != message.MagicV1 && magic != message.MagicV2:
		fault = &message.CheckError{Defect: message.DefectMagic, Got: int64(magic), Want: int64(message.MagicV1)}
		return searchFrom, fault, nil
	case size > remainingBytes:
		return searchFrom, &message.CheckError{Defect: message.DefectBounds, Got: size, Want: remainingBytes}, nil
	}
	b, err := l.scanBuffer.bytesAt(f, at, max(size, maxHeaderBytes))
	if err != nil {
		return 0, nil, err
	}
	return l.scanRecord(f, at, b)
}

// scanRecord checks the record in b, which was read from a byte position in f and has a valid magic
// number. There are three outcomes:
//
//   - The record is valid. It is counted and passed to l.visit, and next is the position after it.
//   - Only its contents are corrupt. The same happens, but fault is set.
//   - It cannot be decoded, or its offset or size is wrong. fault is set, and next is at+1, from
//     where the caller searches for another record.
func (l *logWalk) scanRecord(f numberedFile, at int64, b []byte) (next int64, fault *message.CheckError, err error) {
	logOffset := f.Base + at
	rec, decoded, fault := decodeAndCheck(b, logOffset)
	if decoded && fault == nil {
		l.addToRun(f, at, &rec)
	} else if headerHasOffset(b, logOffset) {
		// A record was written here, but is corrupt. findEnd needs to know whether it was durable.
		olderThanCheckpoint := decoded && rec.StoreTimestamp < l.history.DurableMs
		l.corruptWasDurable[logOffset] = l.history.CleanShutdown || olderThanCheckpoint
	}
	if !decoded || rec.PhysicalOffset != logOffset {
		return at + 1, fault, nil
	}
	next = at + int64(rec.Size)
	if fault != nil {
		// The size field itself may be corrupt. Trust it only if it leads to a record boundary.
		if isBoundary, err := l.isRecordBoundary(f, next); err != nil || !isBoundary {
			return at + 1, fault, err
		}
		l.report.CommitLog.Corrupt++
	}
	l.countRecord(&rec)
	return next, fault, l.visit(&rec)
}

// countRecord adds the latest record of the scan to the report's summary of the log.
func (l *logWalk) countRecord(rec *message.Record) {
	summary := &l.report.CommitLog
	if summary.Records == 0 {
		summary.FirstStoreMs = rec.StoreTimestamp
	}
	summary.Records++
	summary.LastStoreMs = max(summary.LastStoreMs, rec.StoreTimestamp)
	summary.End = rec.PhysicalOffset + int64(rec.Size)
}

// decodeAndCheck decodes the record in b, which is at the given log offset, and checks its position
// and its checksums. A record with a fault may still be decoded.
func decodeAndCheck(b []byte, offset int64) (rec message.Record, decoded bool, fault *message.CheckError) {
	rec, decodeErr := message.Decode(b)
	decoded = decodeErr == nil // if not, Check describes the defect
	options := message.CheckOptions{Checksum: message.ChecksumStrongest, Position: true, PhysicalOffset: offset}
	if _, _, err := message.Check(b, options); err != nil {
		return rec, decoded, err.(*message.CheckError)
	}
	return rec, decoded, nil
}

// checkQueueOffset checks that the queue offsets of each queue's records increase. It must be
// called in log order, because it remembers the next offset of each queue. A violation is fatal:
// even a rebuilt queue cannot hold both of the conflicting records.
func (l *logWalk) checkQueueOffset(rec *message.Record) {
	logOffset := rec.PhysicalOffset
	queued := message.TransactionOf(rec.SysFlag).Queued()
	deleted := l.report.State.DeletedTopics.Covers(rec)
	mayBePastLogEnd := logOffset > l.firstFaultOffset // recovery may truncate the log at that fault
	if !queued || deleted || mayBePastLogEnd {
		return
	}
	nextInQueue := l.nextQueueOffsets.GetOrAddBytes(rec.Topic, rec.QueueID)
	if rec.QueueOffset < *nextInQueue {
		f := l.files[l.files.indexOf(logOffset)]
		position := logOffset - f.Base
		fault := Fault{Part: CommitLog, File: f.name, Position: position, Severity: Fatal, logOffset: logOffset}
		l.report.add(fault,
			"the record at log offset %d has offset %d in queue %s/%d, but the previous record of that queue has offset %d",
			logOffset, rec.QueueOffset, rec.Topic, rec.QueueID, *nextInQueue-1)
	}
	*nextInQueue = rec.QueueOffset + 1
}

// recordAt returns the record at a log offset. The record is valid until the next call. If there is
// no record, foundInstead describes what the log holds at that offset.
func (l *logWalk) recordAt(offset int64) (rec message.Record, foundInstead string, err error) {
	return l.checkedRecordAt(offset, message.ChecksumNone)
}

// checkedRecordAt is like recordAt, but also verifies a checksum.
func (l *logWalk) checkedRecordAt(
	offset int64, checksum message.Checksum,
) (rec message.Record, foundInstead string, err error) {
	i := l.files.indexOf(offset)
	if i < 0 {
		return rec, "a range that no log file covers", nil
	}
	f := l.files[i]
	position := offset - f.Base
	if found, err := l.looksLikeRecord(f, position); err != nil || !found {
		return rec, "bytes that are not a record", err
	}
	b, err := l.lookupBuffer.bytesAt(f, position, sizeAndMagicBytes)
	if err != nil {
		return rec, "", err
	}
	size, _ := message.PeekHeader(b)
	if b, err = l.lookupBuffer.bytesAt(f, position, size); err != nil {
		return rec, "", err
	}
	rec, decodeErr := message.Decode(b)
	if decodeErr != nil {
		return rec, "a blank or corrupt record", nil
	}
	if checksum == message.ChecksumNone {
		return rec, "", nil
	}
	if _, _, err := message.Check(b, message.CheckOptions{Checksum: checksum}); err != nil {
		return rec, "a record that does not match its checksum", nil
	}
	return rec, "", nil
}

// nextNonZero searches the log for a non-zero byte, starting at the given position in file i. It
// returns the file index and position of that byte. If there is none, the index is len(l.files).
func (l *logWalk) nextNonZero(i int, at int64) (file int, position int64, err error) {
	for ; i < len(l.files); i++ {
		nonZeroAt, err := l.scanBuffer.findNonZero(l.files[i], at)
		found := nonZeroAt < l.files[i].Size
		if err != nil || found {
			return i, nonZeroAt, err
		}
		at = 0 // search the later files from their start
	}
	return i, 0, nil
}

// resumePosition returns the position in f at which the scan can continue: the given position if it
// is a record boundary, and otherwise the start of the next record, or the file size.
func (l *logWalk) resumePosition(f numberedFile, from int64) (int64, error) {
	if isBoundary, err := l.isRecordBoundary(f, from); err != nil || isBoundary {
		return from, err
	}
	return l.findRecordStart(f, from)
}

// findRecordStart searches f byte by byte, from the given position on, for the header of a record
// or blank record. It returns the header's position, or the file size if there is none.
func (l *logWalk) findRecordStart(f numberedFile, position int64) (int64, error) {
	extents, err := dataExtents(f.Path, position, f.Size)
	if err != nil || len(extents) == 0 {
		return f.Size, err
	}
	dataEnd := extents[len(extents)-1].To // the rest of the file is a hole
	for chunkPosition := position; chunkPosition < dataEnd; {
		chunk, err := l.scanBuffer.bytesAt(f, chunkPosition, scanReadBytes)
		if err != nil {
			return 0, err
		}
		for i := 0; i+sizeAndMagicBytes <= len(chunk); i++ {
			_, magic := message.PeekHeader(chunk[i:])
			if magic != message.MagicV1 && magic != message.MagicV2 && magic != message.MagicBlank {
				continue
			}
			candidate := chunkPosition + int64(i)
			if ok, err := l.looksLikeRecord(f, candidate); err != nil || ok {
				return candidate, err
			}
		}
		if chunkPosition+int64(len(chunk)) == f.Size {
			break
		}
		const overlap = sizeAndMagicBytes - 1 // a header may span two reads
		chunkPosition += int64(len(chunk)) - overlap
	}
	return f.Size, nil
}

// looksLikeRecord reports whether a record or blank record appears to start at a position in f,
// judging by its magic number, size and physical offset.
func (l *logWalk) looksLikeRecord(f numberedFile, at int64) (bool, error) {
	header, err := l.lookupBuffer.bytesAt(f, at, physicalOffsetEnd)
	if err != nil || len(header) < sizeAndMagicBytes {
		return false, err
	}
	size, magic := message.PeekHeader(header)
	switch magic {
	case message.MagicBlank:
		return size == f.Size-at, nil // a blank record fills the rest of its file
	case message.MagicV1, message.MagicV2:
		sizeFits := size > physicalOffsetEnd && size <= f.Size-at
		return sizeFits && headerHasOffset(header, f.Base+at), nil
	}
	return false, nil
}

// isRecordBoundary reports whether a record can end at a position in f. That is so at the end of
// the file, before unwritten space, and before another plausible record.
func (l *logWalk) isRecordBoundary(f numberedFile, at int64) (bool, error) {
	if at >= f.Size {
		return at == f.Size, nil
	}
	b, err := l.lookupBuffer.bytesAt(f, at, sizeAndMagicBytes)
	if err != nil {
		return false, err
	}
	if unwritten := bytes.Count(b, []byte{0}) == len(b); unwritten {
		return true, nil
	}
	return l.looksLikeRecord(f, at)
}
