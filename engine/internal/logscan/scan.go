// Package logscan finds the valid records in the files of a commit log, for recovery. It modifies
// nothing and decides nothing. [Scan] describes each file as runs of valid records, from which package
// recovery determines the end of the log. [PastEnd] then reports what lies beyond that end.
package logscan

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"sync"
	"sync/atomic"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/queuemap"
	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

// A History describes the state in which the previous process left the commit log, according to the
// other files in the store directory.
type History struct {
	// Dir is the directory of the log.
	Dir string
	// CleanShutdown is true after a clean shutdown, in which case the whole log is durable.
	CleanShutdown bool
	// DurableOffset is the offset up to which the log is known to be synced, or -1 if that is
	// unknown.
	DurableOffset int64
	// DurableMs is a Unix time in milliseconds before which all stored records are durable. It is
	// used only if DurableOffset is unknown.
	DurableMs int64
	// Skipped lists the corrupt ranges that an earlier recovery skipped. A scan resumes after each
	// of them.
	Skipped commitlog.Ranges
}

// knowsDurableOffset reports whether the DurableOffset field holds an offset.
func (h History) knowsDurableOffset() bool { return h.DurableOffset >= 0 }

// isDurable reports whether a record with the given end offset and store time is known to be
// durable.
func (h History) isDurable(end, storeMs int64) bool {
	if h.knowsDurableOffset() {
		return end <= h.DurableOffset
	}
	return h.CleanShutdown || storeMs < h.DurableMs
}

// A FileScan is the result of scanning one commit log file.
type FileScan struct {
	Path      string
	Base, End int64 // range of log offsets that the file covers
	// OmittedBytes is the number of bytes at the beginning of the file that were not scanned; see
	// Options.VerifyFrom.
	OmittedBytes int64
	// ValidRuns lists the sequences of consecutive valid records in the file, in ascending order.
	// The first sequence always starts where the scan did, and is empty if no valid record is
	// there.
	ValidRuns []Run
}

// A Run is a contiguous sequence of valid records in a commit log file.
type Run struct {
	From, To    int64 // log offsets
	RecordCount int64
	First       RecordInfo
	LatestMs    int64 // highest store time in the run
	// ReachesFileEnd is true if this sequence of valid records reaches the end of the file, or the
	// blank record that marks the file as full.
	ReachesFileEnd bool
	// StopReason explains why the bytes after this sequence of valid records are not a valid
	// record. It is nil if the sequence reaches the end of a full file.
	StopReason error
	// Queues summarizes these records by consume queue. It is nil if there are no records.
	Queues *queuemap.Map[Span]
}

// A RecordInfo holds the queue, queue offset and store time of a record.
type RecordInfo struct {
	Queue       queuemap.Key
	QueueOffset int64
	Queued      bool // false for transaction records that are not dispatched to a queue
	StoreMs     int64
}

// Options configure a call to Scan.
type Options struct {
	Workers int // number of CPUs to use
	// ExpectedEnd is a guess at the end of the log. It affects only the speed.
	ExpectedEnd int64
	// VerifyFrom is a log offset before which nothing needs to be verified. The scan starts at a
	// record near it if that saves much work, and otherwise at the beginning of the file. After a
	// crash, VerifyFrom should be the start or end of a record.
	VerifyFrom int64
	// DropFrom, if positive, is the log offset from which durable data leaves the page cache once
	// it is verified. Drop does that, and is called concurrently.
	DropFrom int64
	Drop     func(from, to int64)
	History  History
	// NewVisitor, if not nil, returns the Visitor for one part of the log. It is called concurrently.
	NewVisitor func() Visitor
	// OnProgress, if not nil, is called with the number of bytes read since its previous call,
	// possibly concurrently.
	OnProgress func(bytes int64)
}

// A Visitor examines the records in one part of the log. Different Visitors run concurrently.
type Visitor interface {
	// Visit is called for each valid record, in log order. It must not retain the record.
	Visit(rec *message.Record)
	// Keep is called after the last record. Without that call, the Visitor's findings do not count,
	// because its records were not reached from the start of the scan.
	Keep()
}

type noVisitor struct{}

func (noVisitor) Visit(*message.Record) {}
func (noVisitor) Keep()                 {}

func (o *Options) newVisitor() Visitor {
	if o.NewVisitor == nil {
		return noVisitor{}
	}
	return o.NewVisitor()
}

// Scan validates the lengths, checksum and physical offset of every record in the files. After invalid
// data, it searches for the next valid record in the same file, up to the durable offset if that is known.
func Scan(files []*segment.File, o Options) ([]FileScan, error) {
	scans := make([]FileScan, len(files))
	errs := make([]error, len(files))
	workerCount := max(o.Workers, 1)
	var startedFiles atomic.Int64
	scanFiles := func() {
		for {
			i := int(startedFiles.Add(1)) - 1 // claim the next file
			if i >= len(files) {
				return
			}
			s := scanner{opt: &o, file: files[i], visitor: o.newVisitor()}
			// Aim at two readers for each CPU, because some wait for the disk or have little to read.
			scans[i], errs[i] = s.scanFile((2*workerCount + len(files) - 1) / len(files))
			if errs[i] != nil {
				errs[i] = fmt.Errorf("recover %s: %w", files[i].Path(), errs[i])
				startedFiles.Store(int64(len(files))) // stop all workers
			}
		}
	}
	var workers sync.WaitGroup
	for range min(workerCount, len(files)) {
		workers.Go(scanFiles)
	}
	workers.Wait()
	return scans, errors.Join(errs...)
}

// errMissing is the reason that a scan gives for finding no records in a commit log file that does
// not exist.
var errMissing = errors.New("the file is missing")

// A scanner validates the records of one commit log file.
type scanner struct {
	opt  *Options
	file *segment.File
	data []byte

	visitor     Visitor
	readAhead   segment.ReadAhead
	reportedPos int64          // position up to which progress has been reported
	rec         message.Record // the current record
}

// scanFile scans the file. After invalid data, it continues at the next valid record.
// maxParts is as in readRunInParts.
func (s *scanner) scanFile(maxParts int) (scan FileScan, err error) {
	scan = FileScan{Path: s.file.Path(), Base: s.file.Base(), End: s.file.End()}
	if s.file.Missing() {
		scan.ValidRuns = []Run{{From: scan.Base, To: scan.Base, StopReason: errMissing}}
		return scan, nil
	}
	view, err := s.file.View(0, s.file.Size())
	if err != nil {
		return FileScan{}, err
	}
	defer view.Release()
	defer mmap.Recover(&err, mmap.GuardFaults()) // an unreadable page becomes an error
	s.data = view.Bytes()
	s.readAhead.PreferKernel(s.file, s.opt.ExpectedEnd-scan.Base)
	scan.OmittedBytes = s.firstToVerify(s.opt.VerifyFrom - scan.Base)
	run := s.readRunInParts(scan.OmittedBytes, maxParts)
	for {
		scan.ValidRuns = append(scan.ValidRuns, run)
		if run.ReachesFileEnd {
			break
		}
		next, found, err := s.nextValidRecord(run.To - s.file.Base())
		if err != nil {
			return FileScan{}, err
		}
		if !found {
			break
		}
		run = s.readValidRun(next, s.file.Size())
	}
	s.visitor.Keep()
	s.reportProgress(s.file.Size())
	return scan, nil
}

// firstToVerify returns the file position at which the scan starts. The data before pos needs no
// verification, but a scan must start at a record. The result is therefore the position of a valid
// record at or shortly before pos.
//
// The result is 0, which scans the whole file, if pos is near the start, outside the file, in a
// range that an earlier recovery skipped, or just after invalid data.
func (s *scanner) firstToVerify(pos int64) int64 {
	history := &s.opt.History
	// The skipped ranges hold log offsets, and s.opt.VerifyFrom is the log offset of pos.
	inSkippedRange := history.Skipped.Overlaps(s.opt.VerifyFrom, s.opt.VerifyFrom+1)
	if pos < minOmittedBytes || pos > s.file.Size() || inSkippedRange {
		return 0
	}
	if !history.CleanShutdown && s.isValidRecord(pos) { // after a crash, pos is a record boundary
		return pos
	}
	// Search backward in chunks for a record. A message body may look like a record, so a match
	// may be false. lastRecordBefore returns 0 unless consecutive records lead from it to pos.
	const chunkBytes = minOmittedBytes
	for to := pos; to > 0; to -= chunkBytes {
		from := max(to-chunkBytes, 0)
		s.readAhead.Load(s.file, from, to-from, to)
		recordPos, found := s.findRecord(from, to)
		if found {
			return s.lastRecordBefore(recordPos, pos)
		}
	}
	return 0
}

// lastRecordBefore follows consecutive records from start, and returns the position of the last one
// that begins before limit. It returns 0 if it meets invalid data.
func (s *scanner) lastRecordBefore(start, limit int64) (lastPos int64) {
	for pos := start; pos < limit; pos += int64(s.rec.Size) {
		s.loadRecord(pos)
		// CheckRecord fills s.rec, whose size advances the loop. kind is enough to detect an error.
		kind, _ := message.CheckRecord(&s.rec, s.data[pos:], s.checkOptions(pos))
		if kind == message.KindBlank { // the end of the file's records
			break
		}
		if kind != message.KindRecord {
			return 0
		}
		lastPos = pos
	}
	return lastPos
}

// minOmittedBytes is the shortest beginning of a file that a scan omits. Verifying less takes
// about a millisecond and may still find corruption.
const minOmittedBytes = 8 << 20

// progressBytes is the number of bytes between progress reports during a scan.
const progressBytes = 8 << 20

// reportProgress reports that the scan has reached pos, and drops verified data from the page
// cache.
func (s *scanner) reportProgress(pos int64) {
	if s.opt.OnProgress != nil {
		s.opt.OnProgress(pos - s.reportedPos)
	}
	if s.opt.DropFrom > 0 { // otherwise dropping is off
		from := max(s.file.Base()+s.reportedPos, s.opt.DropFrom)
		to := min(s.file.Base()+pos, s.opt.History.DurableOffset) // dirty pages cannot be dropped
		s.opt.Drop(from, to)
	}
	s.reportedPos = pos
}

// readValidRun reads consecutive valid records, starting at byte pos of the file, and returns a
// summary of them. It stops at a blank record, invalid data, a torn record, the end of the file, or
// a record that starts at or after byte limit. It also reports progress, and visits each record.
func (s *scanner) readValidRun(pos, limit int64) Run {
	base := s.file.Base()
	run := Run{From: base + pos, To: base + pos}
	for pos < limit {
		if pos >= s.reportedPos+progressBytes {
			s.reportProgress(pos)
		}
		s.loadRecord(pos)
		rec := &s.rec
		kind, reason := message.CheckRecord(rec, s.data[pos:], s.checkOptions(pos))
		if kind != message.KindRecord {
			run.ReachesFileEnd = kind == message.KindBlank
			run.StopReason = reason
			break
		}
		recordEnd := pos + int64(rec.Size)
		run.StopReason = s.opt.History.CheckTorn(rec, recordEnd)
		if run.StopReason != nil {
			break
		}
		run.Add(rec)
		s.visitor.Visit(rec)
		pos = recordEnd
	}
	if pos == int64(len(s.data)) {
		run.ReachesFileEnd = true
	}
	return run
}

// loadRecord brings the record at pos into memory: first the header, which gives the size, and then
// the whole record. It also reads ahead.
func (s *scanner) loadRecord(pos int64) {
	const (
		headerBytes = message.BlankBytes
		noScanEnd   = math.MaxInt64 // read ahead as far as the end of the file
	)
	s.readAhead.Load(s.file, pos, headerBytes, noScanEnd)
	s.readAhead.Load(s.file, pos, message.PeekSize(s.data[pos:]), noScanEnd)
}

// nextValidRecord returns the file position of the first valid record after the invalid data at
// invalidPos. If an earlier recovery skipped that data, the search starts after the skipped range.
// It ends at the durable offset, if that is known.
func (s *scanner) nextValidRecord(invalidPos int64) (pos int64, found bool, err error) {
	base := s.file.Base()
	history := &s.opt.History
	invalidOffset := base + invalidPos
	if skippedRange, ok := history.Skipped.AtOrAfter(invalidOffset); ok && skippedRange.Contains(invalidOffset) {
		if skippedRange.To >= s.file.End() {
			return 0, false, nil
		}
		resumePos := skippedRange.To - base
		if s.isValidRecord(resumePos) {
			return resumePos, true, nil
		}
		invalidPos = resumePos
	}
	limit := int64(len(s.data))
	if history.knowsDurableOffset() {
		limit = min(limit, history.DurableOffset-base)
	}
	return s.findRecordSkippingHoles(invalidPos+1, limit)
}

// findRecordSkippingHoles returns the file position of the first valid record that starts in [from,
// limit). It loads and searches the range in chunks, and skips the holes of a sparse file.
func (s *scanner) findRecordSkippingHoles(from, limit int64) (pos int64, found bool, err error) {
	for from < limit {
		from, err = s.file.NextData(from)
		if err != nil {
			return 0, false, err
		}
		if from >= limit { // the rest is a hole
			break
		}
		to := min(from+searchBytes, limit)
		s.readAhead.Load(s.file, from, to-from, limit)
		if pos, found := s.findRecord(from, to); found {
			return pos, true, nil
		}
		from = to
	}
	return 0, false, nil
}

// searchBytes is the size of the chunks in which the scanner searches for a valid record after
// invalid data. Between chunks it skips any hole in the file.
const searchBytes = 1 << 20

// magicPrefix holds the first three bytes of a record's magic number, which all record versions
// share.
var magicPrefix = binary.BigEndian.AppendUint32(nil, message.MagicV1)[:3]

// findRecord returns the position of the first valid record that starts in [from, to). It finds
// candidates by their magic number.
func (s *scanner) findRecord(from, to int64) (pos int64, found bool) {
	const bytesBeforeMagic = 4 // the record's size field
	// A record may start just before to, so its magic number may lie past to.
	lastStart := to - 1
	lastMagicEnd := lastStart + bytesBeforeMagic + int64(len(magicPrefix))
	searchEndPos := min(lastMagicEnd, int64(len(s.data)))
	for pos = from; pos+bytesBeforeMagic < searchEndPos; pos++ {
		bytesToCandidate := bytes.Index(s.data[pos+bytesBeforeMagic:searchEndPos], magicPrefix)
		if bytesToCandidate < 0 {
			break
		}
		pos += int64(bytesToCandidate)
		if s.isValidRecord(pos) {
			return pos, true
		}
	}
	return 0, false
}

// isValidRecord reports whether a valid record starts at pos.
func (s *scanner) isValidRecord(pos int64) bool {
	_, kind, _ := message.Check(s.data[pos:], s.checkOptions(pos))
	return kind == message.KindRecord
}

// checkOptions returns the options for validating the record at pos.
func (s *scanner) checkOptions(pos int64) message.CheckOptions {
	return message.CheckOptions{
		Checksum:       message.ChecksumStrongest,
		Position:       true,
		PhysicalOffset: s.file.Base() + pos,
		BlankSize:      int64(len(s.data)) - pos,
	}
}
