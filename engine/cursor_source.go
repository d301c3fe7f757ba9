package engine

import (
	"commitlab/engine/internal/blockcache"
	"commitlab/engine/internal/coldread"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/segment"
)

// A recordSource supplies the bytes of a batch's records, as far as they are in memory. It must be released.
type recordSource struct {
	log *commitlog.Log
	// copies are the remaining records of those that the block cache has supplied. A record whose Bytes
	// is nil must be read from the log.
	copies []blockcache.Item
	cold   *coldBatch // owns the copies; nil if the kernel was not asked
	// cachedBefore is the log offset before which the records are taken to be in the page cache.
	cachedBefore int64
	// assumedCached means that the kernel was not asked about that. guess then counts the pages.
	assumedCached bool
	guess         coldread.Guess
	// loaded is the number of records that were read from the disk for this batch, or 0 if it needed
	// none. used is the number of calls of next.
	loaded, used int
	takesFaults  bool // see ColdFault

	view     segment.View // the part of a log file in which the last record lay
	viewFrom int64        // its log offset
}

// maxTrustedRecordBytes is the size of the largest record that is taken from the mapping like the others. A
// larger one is a batch by itself, so one more question about it costs little.
const maxTrustedRecordBytes = 256 << 10

// next returns the unverified bytes of the record of entry e, or nil if they are not at hand. Calls must be
// in queue order. The caller must guard against memory faults.
func (s *recordSource) next(e consumequeue.Entry) []byte {
	offset, size := e.PhysicalOffset, int(e.Size)
	s.used++
	if len(s.copies) > 0 && s.copies[0].Offset == offset {
		record := s.copies[0].Bytes
		s.copies = s.copies[1:]
		return record
	}
	s.guess.Add(offset, int64(size))
	if offset >= s.cachedBefore && !s.takesFaults || size > maxTrustedRecordBytes {
		return nil
	}
	b := s.mappedFrom(offset)
	if len(b) < size {
		s.moveTo(offset)
		if b = s.view.Bytes(); len(b) < size {
			return nil
		}
	}
	return b[:size]
}

// moveTo takes a view of the log from an offset on. If that fails, the reader's own attempt finds the error.
func (s *recordSource) moveTo(offset int64) {
	s.view.Release()
	s.view, _ = s.log.ViewFrom(offset)
	s.viewFrom = offset
}

// mappedFrom returns the bytes of the view from a log offset on, or nil if the offset is outside it.
func (s *recordSource) mappedFrom(offset int64) []byte {
	b := s.view.Bytes()
	if position := uint64(offset - s.viewFrom); position < uint64(len(b)) {
		return b[position:]
	}
	return nil
}

// hasCopy reports whether the block cache has supplied the next record.
func (s *recordSource) hasCopy() bool { return len(s.copies) > 0 && s.copies[0].Bytes != nil }

// exhausted reports whether all records that came from the disk have been used. The batch then ends,
// even if its filter has rejected them, because each further one would need a request of its own.
func (s *recordSource) exhausted() bool { return s.loaded > 0 && s.used == s.loaded }

func (s *recordSource) release() {
	s.view.Release()
	if s.cold != nil {
		s.cold.release()
	}
}
