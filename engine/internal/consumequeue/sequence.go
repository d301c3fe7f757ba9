package consumequeue

import "slices"

// These limit how much a Sequence reads at once. There may be very many buffered queues, and
// recovery holds a batch for each of them at the same time.
const (
	bufferedBatchBytes = 64 * EntryBytes
	mappedBatchBytes   = 1024 * EntryBytes
)

// A Sequence reads the entries of one queue for a caller that needs them in ascending order. It
// copies a batch at a time, and maps no file. The zero value is ready to use. It must be discarded
// when the queue is changed by anything but an append.
type Sequence struct {
	from    int64  // queue offset of the first entry in the batch
	entries []byte // the batch
}

// Read returns the entry at a queue offset, even if it has expired. It returns ErrNotFound if the
// queue's files and buffer do not hold that offset.
func (s *Sequence) Read(q *Queue, offset int64) (Entry, error) {
	if offset >= s.from && offset-s.from < int64(len(s.entries)/EntryBytes) {
		return DecodeEntry(s.entries[(offset-s.from)*EntryBytes:]), nil
	}
	end := q.max.Load()
	if offset < 0 || offset >= end {
		return Entry{}, ErrNotFound
	}
	e, f, err := q.locate(offset)
	if f == nil { // the entry is in memory or does not exist
		return e, err
	}
	batchBytes := int64(mappedBatchBytes)
	if q.buffered.Load() {
		batchBytes = bufferedBatchBytes
	}
	pos := offset*EntryBytes - f.Base()
	batchBytes = max(min(batchBytes, (end-offset)*EntryBytes, f.WritePosition()-pos), EntryBytes)
	s.entries = slices.Grow(s.entries[:0], int(batchBytes))
	if err := readFile(f, s.entries[:batchBytes], pos); err != nil {
		return Entry{}, err
	}
	s.from, s.entries = offset, s.entries[:batchBytes]
	return DecodeEntry(s.entries), nil
}
