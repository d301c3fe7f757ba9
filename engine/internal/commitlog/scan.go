package commitlog

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

// A History is what the store directory knows about how the log was left.
type History struct {
	// Dir is the directory of the log.
	Dir string
	// Clean: the log was closed in order, so everything in it is durable.
	Clean bool
	// Durable is the durable offset: the log offset below which the log is known to be
	// synced; -1 if it is unknown.
	Durable int64
	// DurableMs: records stored before this time were durable, epoch ms. Used only
	// if Durable is unknown.
	DurableMs int64
	// Reused: files of the log may hold older bytes of a recycled file where nothing was
	// written over them. All records written since have a checksum over the whole record.
	Reused bool
	// Skipped are damaged ranges that an earlier Open has skipped: reading goes on
	// behind them.
	Skipped Ranges
}

// Covers reports whether a record that ends at an offset and was stored at a
// time is known to have been durable.
func (h History) Covers(end, storeMs int64) bool {
	if h.Durable >= 0 {
		return end <= h.Durable
	}
	return h.Clean || storeMs < h.DurableMs
}

// A FileScan is the content of one file of the log.
type FileScan struct {
	Path      string
	Base, End int64 // the file's place in the log
	// Runs are the rows of valid records in it, ascending. The first begins at
	// Base and is empty if there is no record.
	Runs []Run
}

// A Run is a row of valid records with nothing between them.
type Run struct {
	From, To int64 // log offsets
	Records  int64
	First    Place // of the first record
	LatestMs int64 // store time: the latest of its records
	// Sealed: at To a blank record fills the rest of the file, or the file ends.
	Sealed bool
	// Reason is why the bytes at To are no record, nil if Sealed.
	Reason error
	// Queues has the records of each queue in the run; nil if there are no records.
	Queues *QueueMap[Span]
}

// A Place is the queue, queue offset and store time in a record.
type Place struct {
	Queue       QueueKey
	QueueOffset int64
	Queued      bool // not a part of a transaction that no queue has
	StoreMs     int64
}

// ScanOptions describe one scan.
type ScanOptions struct {
	From    int // index of the first file
	Workers int // files read at a time
	History History
	// Light: Run.Queues has light queues as well, whose offsets stand in the properties.
	Light bool
	// Unchecked: no checksum is verified, unless files were Reused.
	Unchecked bool
	// Visit, if not nil, is called with every valid record, from several goroutines and
	// in no order. The record must not be kept.
	Visit func(rec *message.Record)
	// Read, if not nil, is called with the number of bytes read since the last call, and
	// with file true when a file is done, from several goroutines.
	Read func(bytes int64, file bool)
}

// Scan verifies all records of the files from number From on: lengths, checksum
// and the physical offset that each states. It changes nothing. Where bytes are no
// record it searches for the next one in the same file, as far as the log may be durable
// there.
func (l *Log) Scan(o ScanOptions) ([]FileScan, error) {
	files := l.queue.Files()[o.From:]
	scans, errs := make([]FileScan, len(files)), make([]error, len(files))
	var next atomic.Int64
	var group sync.WaitGroup
	for range min(max(o.Workers, 1), len(files)) {
		group.Go(func() {
			for i := int(next.Add(1)) - 1; i < len(files); i = int(next.Add(1)) - 1 {
				s := scanner{log: l, opt: &o, file: files[i]}
				if scans[i], errs[i] = s.run(); errs[i] != nil {
					errs[i] = fmt.Errorf("recover %s: %w", files[i].Path(), errs[i])
					next.Store(int64(len(files))) // no use to read on
				}
			}
		})
	}
	group.Wait()
	return scans, errors.Join(errs...)
}

// errMissing is the reason why there are no records in a file that is missing.
var errMissing = errors.New("the file is missing")

// A scanner reads one file.
type scanner struct {
	log  *Log
	opt  *ScanOptions
	file *segment.File
	data []byte

	read  int64          // position up to which Read was called
	asked int64          // position up to which pages were prefetched
	rec   message.Record // the one at hand
}

func (s *scanner) run() (scan FileScan, err error) {
	scan = FileScan{Path: s.file.Path(), Base: s.file.Base(), End: s.file.End()}
	if s.file.Missing() {
		scan.Runs = []Run{{From: scan.Base, To: scan.Base, Reason: errMissing}}
		return scan, nil
	}
	view, err := s.file.View(0, s.file.Size())
	if err != nil {
		return FileScan{}, err
	}
	defer view.Release()
	defer mmap.Recover(&err, mmap.GuardFaults())
	s.data = view.Bytes()
	for pos := int64(0); ; {
		run, err := s.walk(pos)
		if err != nil {
			return FileScan{}, err
		}
		scan.Runs = append(scan.Runs, run)
		if run.Sealed {
			break
		}
		var found bool
		if pos, found, err = s.resume(run.To - s.file.Base()); err != nil {
			return FileScan{}, err
		}
		if !found {
			break
		}
	}
	s.progress(s.file.Size())
	if s.opt.Read != nil {
		s.opt.Read(0, true)
	}
	return scan, nil
}

// progressBytes is how often a scan reports how far it is, and how much of a file it
// prefetches at a time.
const progressBytes = 8 << 20

func (s *scanner) progress(pos int64) {
	if s.opt.Read != nil {
		s.opt.Read(pos-s.read, false)
	}
	s.read = pos
}

// walk reads records from a position on, to the first bytes that are no record.
func (s *scanner) walk(pos int64) (run Run, err error) {
	base := s.file.Base()
	run = Run{From: base + pos}
	for {
		if pos >= s.read+progressBytes {
			s.progress(pos)
		}
		if pos >= s.asked {
			s.asked = min(pos+progressBytes, int64(len(s.data)))
			_ = s.file.Prefetch(pos, s.asked-pos) // else they are faulted in
		}
		rec := &s.rec
		kind, reason := message.CheckRecord(rec, s.data[pos:], s.checks(pos))
		run.To = base + pos
		if kind != message.KindRecord {
			run.Sealed, run.Reason = kind == message.KindBlank, reason
			break
		}
		next := pos + int64(rec.Size)
		if run.Reason = s.opt.History.Torn(rec, s.data[pos:next], next); run.Reason != nil {
			break
		}
		run.Add(rec, s.opt.Light)
		if s.opt.Visit != nil {
			s.opt.Visit(rec)
		}
		pos = next
		if pos == int64(len(s.data)) {
			run.To, run.Sealed = base+pos, true
			break
		}
	}
	return run, nil
}

// resume returns the position of the next valid record behind the damage at position bad.
func (s *scanner) resume(bad int64) (pos int64, found bool, err error) {
	base, h := s.file.Base(), &s.opt.History
	if gap, ok := h.Skipped.At(base + bad); ok && gap.Contains(base+bad) {
		if gap.To >= s.file.End() {
			return 0, false, nil
		}
		if sound, err := s.sound(gap.To - base); sound || err != nil {
			return gap.To - base, sound, err
		}
		bad = gap.To - base
	}
	limit := int64(len(s.data))
	if h.Durable >= 0 {
		limit = min(limit, h.Durable-base)
	}
	for from := bad + 1; from < limit; {
		if from, err = s.file.NextData(from); err != nil || from >= limit {
			return 0, false, err
		}
		to := min(from+searchBytes, limit)
		if pos, found, err = s.search(from, to); found || err != nil {
			return pos, found, err
		}
		from = to
	}
	return 0, false, nil
}

// searchBytes is how much is searched before the next look, by the file system, for
// data of a sparse file.
const searchBytes = 1 << 20

// magicPrefix is the common begin of the magics of all records.
var magicPrefix = binary.BigEndian.AppendUint32(nil, message.MagicV1)[:3]

// search tries every place in [from, to) where the magic of a record would stand
// as it should.
func (s *scanner) search(from, to int64) (pos int64, found bool, err error) {
	const magicAt = 4
	end := min(to+magicAt+int64(len(magicPrefix))-1, int64(len(s.data)))
	for pos = from; pos+magicAt < end; pos++ {
		i := bytes.Index(s.data[pos+magicAt:end], magicPrefix)
		if i < 0 {
			break
		}
		pos += int64(i)
		if found, err = s.sound(pos); found || err != nil {
			return pos, found, err
		}
	}
	return 0, false, nil
}

// sound reports whether there is a valid record at a position.
func (s *scanner) sound(pos int64) (bool, error) {
	_, kind, err := message.Check(s.data[pos:], s.checks(pos))
	var bad *message.CheckError
	if kind == message.KindInvalid && !errors.As(err, &bad) {
		return false, err
	}
	return kind == message.KindRecord, nil
}

// checks returns what is verified of a record at a position.
func (s *scanner) checks(pos int64) message.CheckOptions {
	o := message.CheckOptions{Checksum: s.log.opt.checksum(), Position: true, PhysicalOffset: s.file.Base() + pos, BlankSize: int64(len(s.data)) - pos}
	if s.opt.Unchecked && !s.opt.History.Reused {
		o.Checksum = message.ChecksumNone
	}
	return o
}
