package logscan

import (
	"bytes"

	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

// PastEnd returns the runs of valid records after the log offset end, except for those of a write that
// a crash has interrupted. It also reports whether the file that holds the end has nothing to erase.
// wholeTail makes it search the whole rest of that file. It ignores read errors, which only make the
// list incomplete.
func PastEnd(files []*segment.File, end int64, wholeTail bool) (runs []Run, tailIsClean bool) {
	interrupted := false // the first run belongs to such a write
	for _, f := range files {
		if f.End() <= end || f.Missing() {
			continue
		}
		isTail := f.Base() <= end
		from := max(end-f.Base(), 0)
		dataPos, found, err := f.FindNonzero(from, isTail && wholeTail)
		if isTail && !found && err == nil {
			tailIsClean = true
		}
		if !found {
			continue
		}
		view, err := f.View(0, f.Size())
		if err != nil {
			continue
		}
		s := scanner{opt: new(Options), file: f, data: view.Bytes(), visitor: noVisitor{}}
		_ = mmap.Guard(func() error {
			const sizeBytes = 4 // a record may begin with zeros
			runs = append(runs, s.readRunsFrom(max(from, dataPos-sizeBytes))...)
			if isTail && len(runs) > 0 {
				interrupted = s.isInterruptedWrite(from, runs[0])
			}
			return nil
		})
		view.Release()
	}
	if interrupted && len(runs) == 1 {
		return nil, tailIsClean
	}
	return runs, tailIsClean
}

// readRunsFrom returns the runs of valid records from pos on. It gives up after searchPartBytes
// without one, so that a partly written last record does not make it read the rest of the file.
func (s *scanner) readRunsFrom(pos int64) (runs []Run) {
	for {
		next, found := s.findRecordInData(pos, min(pos+searchPartBytes, s.file.Size()))
		if !found {
			return runs
		}
		run := s.readValidRun(next, s.file.Size())
		if run.RecordCount > 0 {
			runs = append(runs, run)
		}
		if run.ReachesFileEnd {
			return runs
		}
		pos = run.To - s.file.Base() + 1
	}
}

// findRecordInData returns the position of the first valid record that starts in [from, limit). It reads
// only the parts that already have data, because on tmpfs, reading a hole through a mapping allocates it.
func (s *scanner) findRecordInData(from, limit int64) (pos int64, found bool) {
	extents, _ := s.file.DataExtents(from, limit)
	for _, extent := range extents {
		if pos, found, _ := s.findRecordSkippingHoles(extent.From, extent.To); found {
			return pos, true
		}
	}
	return 0, false
}

// isInterruptedWrite reports whether the invalid record at pos and the run after it are one write that
// was never completed. Such a write stores the size of its first record last; see write_path.go
// in package commitlog. A lost disk sector leaves no size either, but zeroes the rest of the sector too.
func (s *scanner) isInterruptedWrite(pos int64, run Run) bool {
	if size, _ := message.PeekHeader(s.data[pos:]); size != 0 {
		return false
	}
	isOneBatch := run.Queues.Len() == 1 && run.First.StoreMs == run.LatestMs
	sectorEnd := (pos/sectorBytes + 1) * sectorBytes
	firstRecord := s.data[pos:min(sectorEnd, run.From-s.file.Base())]
	return isOneBatch || len(bytes.TrimLeft(firstRecord, "\x00")) > 0
}
