package consumequeue

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"sort"
	"sync"

	"commitlab/engine/internal/segment"
)

// recentEntries is the number of entries at the end of a queue that LengthAtLogEnd checks before it
// searches the whole queue. In a queue with little traffic, the answer is among them.
const recentEntries = 32

// LengthAtLogEnd returns the length that the queue had when the commit log ended at logEnd. That is
// the queue offset after the last entry whose record ends at or before logEnd, even if that entry
// has expired.
//
// The result is 0 if the queue has no such entry, or if a required file is truncated or cannot be
// opened. Retention keeps the last expired entry, so the result is exact unless logEnd has expired.
func (q *Queue) LengthAtLogEnd(logEnd int64) int64 {
	if logEnd == 0 { // as before the first sync of all queues
		return 0
	}
	files := q.files.Files()
	lastOffset, lastEntry, ok := q.lastMessageBefore(q.max.Load())
	if !ok || len(files) == 0 {
		return 0
	}
	if lastEntry.End() <= logEnd {
		return lastOffset + 1
	}
	if !q.prepareSearch(files, lastOffset) {
		return 0
	}
	firstOffset := files[0].Base() / EntryBytes
	return q.searchLength(logEnd, firstOffset, lastOffset)
}

// prepareSearch reports whether the files up to the queue offset lastOffset can be searched. They
// cannot if one is truncated or fails to open. It opens them only if the search will read their
// mappings, which is when the number of mapped queues is unlimited.
func (q *Queue) prepareSearch(files []*segment.File, lastOffset int64) bool {
	for _, f := range files {
		if f.Base() > lastOffset*EntryBytes {
			break
		}
		if f.Short() {
			// Opening would extend the truncated file. No file may change yet, because recovery
			// may still reject the store.
			return false
		}
		if q.opt.limitsMappings() {
			continue // the search will use pread
		}
		// A closed file is no obstacle, because the search treats its entries as not found.
		if err := f.EnsureOpen(); err != nil && !errors.Is(err, segment.ErrClosed) {
			return false
		}
	}
	return true
}

// searchLength returns the length that the queue had when the log ended at logEnd: the queue
// offset after the last entry whose record ends at or before logEnd. first is the queue offset at
// which the first file starts. last is the queue offset of the last message, whose record must end
// past logEnd.
func (q *Queue) searchLength(logEnd, first, last int64) int64 {
	c := q.cursor()
	defer c.close()
	// In a queue with little traffic, the answer is among the newest entries.
	oldestRecent := max(first, last-recentEntries)
	for offset := last - 1; offset >= oldestRecent; offset-- {
		e, err := c.readEntry(offset)
		if err != nil || !e.IsMessage() {
			break // the binary search handles such entries
		}
		if e.End() <= logEnd {
			return offset + 1
		}
	}
	// Find the first entry that ends past logEnd. A placeholder counts as the message before it.
	entriesBelow := sort.Search(int(last-first), func(i int) bool {
		offset := first + int64(i)
		if e, err := c.readEntry(offset); err == nil && e.IsMessage() {
			return e.End() > logEnd
		}
		_, previous, ok := q.lastMessageBefore(offset)
		return ok && previous.End() > logEnd
	})
	firstPast := first + int64(entriesBelow)
	if lastBelow, _, ok := q.lastMessageBefore(firstPast); ok { // steps back over placeholders
		return lastBelow + 1
	}
	return 0
}

// A Digest describes the length that each queue had when the commit log ended at some offset; see
// [Queue.LengthAtLogEnd]. Recovery compares its sum with the saved one to detect missing queues or
// entries. It does not cover the contents of the entries.
//
// It maps each topic to a sum of SHA-256 hashes, so that a deleted topic can be taken out. With a
// linear hash, errors in two queues could cancel out.
type Digest map[string]uint64

// Sum returns the value that the checkpoint saves.
func (d Digest) Sum() (sum uint64) {
	for _, share := range d {
		sum += share
	}
	return sum
}

// QueueDigest returns what one queue adds to a digest. An empty queue adds nothing.
func QueueDigest(topic string, id int32, length int64) uint64 {
	if length == 0 {
		return 0
	}
	hashInput := binary.BigEndian.AppendUint32([]byte(topic), uint32(id))
	hash := sha256.Sum256(binary.BigEndian.AppendUint64(hashInput, uint64(length)))
	return binary.BigEndian.Uint64(hash[:])
}

// Digest returns the digest of the queues at a log offset.
func (t *Table) Digest(logEnd int64) Digest {
	var mu sync.Mutex
	digest := make(Digest)
	eachPaced(t, t.All(), func(q *NamedQueue) error {
		if share := QueueDigest(q.Topic, q.ID, q.LengthAtLogEnd(logEnd)); share != 0 {
			mu.Lock()
			defer mu.Unlock()
			digest[q.Topic] += share
		}
		return nil
	})
	return digest
}

// Sum returns the sum of the digest of the queues at a log offset.
func (t *Table) Sum(logEnd int64) uint64 { return t.Digest(logEnd).Sum() }
