package logscan

import (
	"sync"

	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap"
)

// A recovery usually scans only one or two files, so each file is divided into parts that are read
// at the same time. The reader of a later part has to search for its first record, and may be misled
// by a message body that looks like one. Its result therefore counts only if the records before it
// lead to that position. The outcome is always that of a single reader.

// minPartBytes is the size of the smallest part that is worth a goroutine.
const minPartBytes = 1 << 20

// A part is a range of a file, and the result of reading the records that start in it.
type part struct {
	from, to int64 // positions in the file
	scanner  *scanner
	run      Run
	found    bool // the range has a valid record, at which run starts
}

// readRunInParts is like readValidRun up to the end of the file, but uses up to maxParts goroutines.
func (s *scanner) readRunInParts(pos int64, maxParts int) Run {
	parts := s.divide(pos, maxParts)
	var readers sync.WaitGroup
	defer readers.Wait() // even after a fault, because they use the caller's view of the file
	for _, p := range parts[1:] {
		readAhead := s.readAhead
		readers.Go(func() { p.read(s, readAhead) })
	}
	run := s.readValidRun(pos, parts[0].to)
	readers.Wait()
	for _, p := range parts[1:] {
		if run.ReachesFileEnd || run.StopReason != nil {
			break
		}
		pos = run.To - s.file.Base()
		if !p.found || p.run.From != run.To {
			run.extend(s.readValidRun(pos, p.to))
			continue
		}
		run.extend(p.run)
		p.scanner.visitor.Keep()
		s.reportProgress(pos)
		s.reportedPos = p.scanner.reportedPos
	}
	return run
}

// divide returns parts of equal size for the records that the file is expected to have from pos on.
// There is at least one, and the last extends to the end of the file.
func (s *scanner) divide(pos int64, maxParts int) []*part {
	expectedBytes := min(s.opt.ExpectedEnd-s.file.Base(), s.file.Size()) - pos
	count := max(min(int64(maxParts), expectedBytes/minPartBytes), 1)
	parts := make([]*part, count)
	for i := range parts {
		parts[i] = &part{from: pos, to: pos + expectedBytes/count}
		pos = parts[i].to
	}
	parts[count-1].to = s.file.Size()
	return parts
}

// read reads the consecutive valid records from the first one in the part on. It ignores errors,
// because the file's own scanner then reads the part again and reports them.
func (p *part) read(s *scanner, readAhead segment.ReadAhead) {
	p.scanner = &scanner{opt: s.opt, file: s.file, data: s.data, readAhead: readAhead, visitor: s.opt.newVisitor()}
	_ = mmap.Guard(func() error {
		pos, found, err := p.scanner.findRecordSkippingHoles(p.from, min(p.to, p.from+searchPartBytes))
		if found {
			p.scanner.reportedPos = pos
			p.run = p.scanner.readValidRun(pos, p.to)
			p.found = true
		}
		return err
	})
}

// searchPartBytes limits the search for the first record of a part. It is twice the default limit
// for the size of a message.
const searchPartBytes = 8 << 20

// extend appends to r the run that follows it directly.
func (r *Run) extend(next Run) {
	if r.RecordCount == 0 {
		*r = next
		return
	}
	r.To, r.ReachesFileEnd, r.StopReason = next.To, next.ReachesFileEnd, next.StopReason
	if next.RecordCount == 0 {
		return
	}
	r.RecordCount += next.RecordCount
	r.LatestMs = max(r.LatestMs, next.LatestMs)
	for key, later := range next.Queues.All() {
		span := r.Queues.GetOrAdd(key.Topic, key.ID)
		*span = span.MergeLater(later)
	}
}
