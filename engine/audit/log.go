package audit

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/message"
)

// Read sizes in bytes for scanning the commit log and for reading single records.
const (
	logChunk   = 1 << 20
	probeChunk = 4 << 10
)

// The byte range of the physical offset field within a record. See the record format in package
// message.
const (
	physicalOffsetAt  = 28
	physicalOffsetEnd = physicalOffsetAt + 8
)

// statesOffset reports whether b starts with a record header that has the given physical offset.
func statesOffset(b []byte, offset int64) bool {
	return len(b) >= physicalOffsetEnd && int64(binary.BigEndian.Uint64(b[physicalOffsetAt:])) == offset
}

// headBytes is an upper bound on the number of bytes before the body of a record.
const headBytes = 128

// A logWalk scans a commit log from its first file to its end.
type logWalk struct {
	files  chain
	src    window
	probe  window // for reads away from the scan position
	report *Report
	start  int64 // position in the first file at which the scan begins; must start a record
	limit  int64 // log offset at which the scan stops
	// partial states that RocketMQ keeps some files of the log in other directories.
	partial bool
	// visit is called for each record that can be decoded and has the correct physical offset. The
	// record is valid only until visit returns.
	visit func(rec *message.Record) error
	// next holds the queue offset after the latest record of each queue; see checkQueueOffset.
	next commitlog.QueueMap[int64]

	// The remaining fields collect what is needed to determine where the log ends; see findEnd.
	history        commitlog.History
	runs           map[int64][]commitlog.Run // keyed by the base offset of the file
	firstFault     int64                     // log offset; noLimit if there is none
	durableCorrupt map[int64]bool            // log offsets of corrupt records that were durable
}

// fault reports a commit log fault at a position in f. findEnd may raise its severity later.
func (l *logWalk) fault(f numberedFile, at int64, format string, args ...any) {
	l.firstFault = min(l.firstFault, f.base+at)
	fault := Fault{Part: CommitLog, File: f.name, Position: at, Severity: Recoverable, offset: f.base + at}
	l.report.add(fault, format, args...)
}

func newLogWalk(r *Report, root string) (*logWalk, error) {
	files, err := listChain(r, CommitLog, root, "commitlog")
	if err != nil {
		return nil, err
	}
	l := &logWalk{
		files:          files,
		src:            window{chunk: logChunk},
		probe:          window{chunk: probeChunk},
		report:         r,
		limit:          noLimit,
		history:        commitlog.History{Durable: noLimit},
		runs:           make(map[int64][]commitlog.Run),
		firstFault:     noLimit,
		durableCorrupt: make(map[int64]bool),
	}
	r.CommitLog.Files = len(files)
	for _, f := range files {
		r.CommitLog.Bytes += f.size
	}
	if len(files) > 0 {
		r.CommitLog.Min, r.CommitLog.End = files[0].base, files[0].base
	}
	return l, nil
}

// run scans the log and calls visit for each record. Corruption is added to the report. run returns
// an error only if a read fails, ctx is canceled, or visit fails.
func (l *logWalk) run(ctx context.Context) error {
	i, at := 0, l.start // the file, and the position in it
	for i < len(l.files) {
		if err := ctx.Err(); err != nil {
			return err
		}
		f := l.files[i]
		if f.base+at >= l.limit {
			return nil
		}
		if at >= f.size {
			i++
			at = 0
			continue
		}
		if gap, ok := l.report.skipped(f.base + at); ok {
			at = min(gap.To-f.base, f.size)
			l.report.CommitLog.End = f.base + at
			continue
		}
		next, fault, err := l.advance(f, at)
		if err != nil {
			return err
		}
		switch {
		case fault == nil:
			at = next
		case fault.Defect == message.DefectUnwritten:
			i, at, err = l.passUnwritten(i, at)
		default:
			at, err = l.passCorruption(f, at, next, fault)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// passUnwritten returns the file and the position at which the scan continues after zeros in file
// i. Any data after them is a fault. If there is none, the file index is len(l.files).
func (l *logWalk) passUnwritten(i int, at int64) (file int, position int64, err error) {
	file, position, err = l.nextWritten(i, at)
	if err != nil || file == len(l.files) {
		return file, 0, err
	}
	f := l.files[i]
	l.fault(f, at, "the log has unwritten space at offset %d, but more data follows at byte %d of %s",
		f.base+at, position, l.files[file].name)
	const leadingZeros = 3 // at most, in the size field with which a record starts
	position, err = l.resume(l.files[file], max(position-leadingZeros, 0))
	return file, position, err
}

// passCorruption reports the invalid record at a position in f. It returns the position, searchFrom
// or later, at which the scan continues.
func (l *logWalk) passCorruption(f numberedFile, at, searchFrom int64, fault *message.CheckError) (int64, error) {
	if at == 0 {
		l.runAt(f, at).Reason = fault
	}
	resume, err := l.resume(f, searchFrom)
	if err != nil {
		return 0, err
	}
	outcome := fmt.Sprintf("the scan resumes %d bytes later", resume-at)
	if resume == f.size {
		outcome = "the rest of the file has no readable record"
	}
	l.fault(f, at, "offset %d: %v; %s", f.base+at, fault, outcome)
	return resume, nil
}

// advance reads the record or end-of-file padding at a position in f, and returns the position
// after it. If the record is invalid, it returns the fault and the position from which to search
// for the next record.
func (l *logWalk) advance(f numberedFile, at int64) (next int64, fault *message.CheckError, err error) {
	left := f.size - at
	head, err := l.src.view(f, at, message.BlankBytes)
	if err != nil {
		return 0, nil, err
	}
	if len(head) < message.BlankBytes {
		l.report.note("%s has only %d bytes after its last record, too few for a blank record; RocketMQ's recovery would end the log there",
			f.name, left)
		l.seal(f, at)
		return f.size, nil, nil
	}
	size, magic := message.PeekHeader(head)
	if magic == message.MagicBlank {
		if size != left {
			return at + 1, &message.CheckError{Defect: message.DefectBlank, Got: size, Want: left}, nil
		}
		l.seal(f, at)
		return f.size, nil, nil
	}
	switch {
	case size == 0 && magic == 0:
		return at, &message.CheckError{Defect: message.DefectUnwritten}, nil
	case magic != message.MagicV1 && magic != message.MagicV2:
		fault = &message.CheckError{Defect: message.DefectMagic, Got: int64(magic), Want: int64(message.MagicV1)}
		return at + 1, fault, nil
	case size > left:
		return at + 1, &message.CheckError{Defect: message.DefectBounds, Got: size, Want: left}, nil
	}
	b, err := l.src.view(f, at, max(size, headBytes))
	if err != nil {
		return 0, nil, err
	}
	return l.record(f, at, b)
}

// record validates the record in b, which was read from the given position in f and has a valid
// magic number. It passes a decodable record to l.visit. The results are the same as those of
// logWalk.advance.
func (l *logWalk) record(f numberedFile, at int64, b []byte) (next int64, fault *message.CheckError, err error) {
	offset := f.base + at
	rec, decoded, fault := decodeAndCheck(b, offset)
	if decoded && fault == nil {
		l.addToRun(f, at, &rec)
	} else if statesOffset(b, offset) {
		beforeCheckpoint := decoded && rec.StoreTimestamp < l.history.DurableMs
		l.durableCorrupt[offset] = l.history.Clean || beforeCheckpoint
	}
	if !decoded || rec.PhysicalOffset != offset {
		return at + 1, fault, nil
	}
	next = at + int64(rec.Size)
	sum := &l.report.CommitLog
	if fault != nil {
		// The size field itself may be corrupt. Trust it only if it leads to a record boundary.
		if isBoundary, err := l.boundary(f, next); err != nil || !isBoundary {
			return at + 1, fault, err
		}
		sum.Corrupt++
	}
	if sum.Records == 0 {
		sum.FirstStoreMs = rec.StoreTimestamp
	}
	sum.Records++
	sum.LastStoreMs = max(sum.LastStoreMs, rec.StoreTimestamp)
	sum.End = f.base + next
	return next, fault, l.visit(&rec)
}

// decodeAndCheck decodes the record in b, which is at the given log offset, and checks its position
// and its checksums. A record with a fault may still be decoded.
func decodeAndCheck(b []byte, offset int64) (rec message.Record, decoded bool, fault *message.CheckError) {
	rec, err := message.Decode(b)
	decoded = err == nil
	o := message.CheckOptions{Position: true, PhysicalOffset: offset}
	_, _, err = message.Check(b, o)
	if decoded && err == nil && bytes.Contains(rec.Properties, []byte(message.PropertyRecordCRC)) {
		// engine.Open finds the record CRC by its position, even if the separator before it is
		// corrupt. A CRC property that is malformed or misplaced is a fault too.
		o.Checksum = message.ChecksumStrongest
		if _, ok := rec.Properties.Get(message.PropertyRecordCRC); ok {
			o.Checksum = message.ChecksumRecord
		}
		_, _, err = message.Check(b, o)
	}
	if err != nil {
		fault = err.(*message.CheckError)
	}
	return rec, decoded, fault
}

// checkQueueOffset reports a record whose queue offset is not above that of the previous record of
// its queue. No rebuild can make both readable through the queue. Records after another fault are
// not checked, because they may lie past the end of the log.
func (l *logWalk) checkQueueOffset(rec *message.Record) {
	at := rec.PhysicalOffset
	queued := message.TransactionOf(rec.SysFlag).Queued()
	deleted := at < l.report.State.DeletedTopics[string(rec.Topic)].BeforeIn(rec.QueueID)
	if !queued || deleted || at > l.firstFault {
		return
	}
	next := l.next.OfBytes(rec.Topic, rec.QueueID)
	if rec.QueueOffset < *next {
		f := l.files[l.files.at(at)]
		l.report.add(Fault{Part: CommitLog, File: f.name, Position: at - f.base, Severity: Fatal, offset: at},
			"the record at log offset %d has offset %d in queue %s/%d, but the previous record of that queue has offset %d",
			at, rec.QueueOffset, rec.Topic, rec.QueueID, *next-1)
	}
	*next = rec.QueueOffset + 1
}

// at returns the record at a log offset. The record is valid until the next call. If there is none,
// the string result describes what was found instead.
func (l *logWalk) at(offset int64) (rec message.Record, missing string, err error) {
	i := l.files.at(offset)
	if i < 0 {
		return rec, "a range that no log file covers", nil
	}
	f := l.files[i]
	position := offset - f.base
	if found, err := l.plausible(f, position); err != nil || !found {
		return rec, "bytes that are not a record", err
	}
	b, err := l.probe.view(f, position, message.BlankBytes)
	if err != nil {
		return rec, "", err
	}
	size, _ := message.PeekHeader(b)
	if b, err = l.probe.view(f, position, size); err != nil {
		return rec, "", err
	}
	rec, bad := message.Decode(b)
	if bad != nil {
		return rec, "a blank or corrupt record", nil
	}
	return rec, "", nil
}

// nextWritten searches the log for a non-zero byte, starting at the given position in file i. It
// returns the file index and position of that byte. If there is none, the index is len(l.files).
func (l *logWalk) nextWritten(i int, at int64) (file int, position int64, err error) {
	for ; i < len(l.files); i++ {
		p, err := l.src.written(l.files[i], at)
		if err != nil || p < l.files[i].size {
			return i, p, err
		}
		at = 0
	}
	return i, 0, nil
}

// resume searches f, from the given position on, for the next place where a record or end-of-file
// padding appears to start. It returns the file size if there is none.
func (l *logWalk) resume(f numberedFile, at int64) (int64, error) {
	if isBoundary, err := l.boundary(f, at); err != nil || isBoundary {
		return at, err
	}
	return l.search(f, at)
}

// search is like resume, but does not stop if there are zeros at the given position.
func (l *logWalk) search(f numberedFile, at int64) (int64, error) {
	extents, err := dataExtents(f.path, at, f.size)
	if err != nil || len(extents) == 0 {
		return f.size, err
	}
	dataEnd := extents[len(extents)-1].To
	for from := at; from < dataEnd; {
		b, err := l.src.view(f, from, logChunk)
		if err != nil {
			return 0, err
		}
		for i := 0; i+message.BlankBytes <= len(b); i++ {
			_, magic := message.PeekHeader(b[i:])
			if magic != message.MagicV1 && magic != message.MagicV2 && magic != message.MagicBlank {
				continue
			}
			p := from + int64(i)
			if ok, err := l.plausible(f, p); err != nil || ok {
				return p, err
			}
		}
		if from+int64(len(b)) == f.size {
			break
		}
		from += int64(len(b)) - message.BlankBytes + 1 // a header may span two reads
	}
	return f.size, nil
}

// plausible reports whether a record or blank record appears to start at a position in f, judging
// by its magic number, size and physical offset.
func (l *logWalk) plausible(f numberedFile, at int64) (bool, error) {
	b, err := l.probe.view(f, at, physicalOffsetEnd)
	if err != nil || len(b) < message.BlankBytes {
		return false, err
	}
	size, magic := message.PeekHeader(b)
	switch magic {
	case message.MagicBlank:
		return size == f.size-at, nil
	case message.MagicV1, message.MagicV2:
		sizeFits := size > physicalOffsetEnd && size <= f.size-at
		return sizeFits && statesOffset(b, f.base+at), nil
	}
	return false, nil
}

// boundary reports whether a record can end at a position in f. That is so at the end of the file,
// before unwritten space, and before another plausible record.
func (l *logWalk) boundary(f numberedFile, at int64) (bool, error) {
	if at >= f.size {
		return at == f.size, nil
	}
	b, err := l.probe.view(f, at, message.BlankBytes)
	if err != nil {
		return false, err
	}
	if unwritten := bytes.Count(b, []byte{0}) == len(b); unwritten {
		return true, nil
	}
	return l.plausible(f, at)
}
