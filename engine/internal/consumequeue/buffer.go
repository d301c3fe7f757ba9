package consumequeue

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"sync"

	"commitlab/engine/internal/segment"
)

// These limit the entries that buffered queues keep in memory.
const (
	// At these sizes the Flusher writes the buffer of one queue, or those of all queues.
	queueBufferBytes = pageBytes
	tableBufferBytes = 16 << 20
	// At these sizes Put writes the queue's buffer itself, because the Flusher is not keeping up.
	maxQueueBufferBytes = 16 * queueBufferBytes
	maxTableBufferBytes = 3 * tableBufferBytes
)

// A buffer holds the entries of a queue that can be read without accessing a file.
type buffer struct {
	mu sync.Mutex
	// entries are the encoded entries that follow those in the files, starting at the queue offset
	// in from. Readers keep slices of it, so its bytes are never overwritten.
	entries []byte
	from    int64
	// first and last are copies of the first entry that loading found and of the last one loaded
	// or written. They spare a read, and are ignored while their file is mapped.
	first, last message
}

// unwritten returns the entries that are not in the files yet, and the queue offset of the first.
func (b *buffer) unwritten() (from int64, entries []byte) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.from, b.entries
}

// cachedEntry returns the entry at a queue offset, if it is the cached first or last entry.
func (b *buffer) cachedEntry(offset int64) (Entry, bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, cached := range [...]message{b.first, b.last} {
		if cached.offset == offset && cached.isMessage() {
			return cached.entry, true
		}
	}
	return Entry{}, false
}

// clearCachedEntries clears the cached first and last entry. It keeps the unwritten entries.
func (b *buffer) clearCachedEntries() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.first, b.last = message{}, message{}
}

// unwrittenFrom returns the encoded entries in the write buffer from a queue offset on. It returns
// nil if the entry at that offset is not in the buffer.
//
// After nil, the caller can look for an offset below Max in the files, because an entry leaves the
// buffer only after it has been written.
func (q *Queue) unwrittenFrom(offset int64) []byte {
	if !q.buffered.Load() {
		return nil
	}
	firstBuffered, entries := q.buffer.unwritten()
	if offset < firstBuffered || offset-firstBuffered >= int64(len(entries)/EntryBytes) {
		return nil
	}
	return entries[(offset-firstBuffered)*EntryBytes:]
}

// putBuffered adds the entries from offset Max on to the buffer. If this buffer or all buffers together
// are full, it first writes this buffer to the files. The caller must hold putMu.
func (q *Queue) putBuffered(offset int64, entries []Entry) error {
	b := &q.buffer
	b.mu.Lock()
	if len(b.entries) >= maxQueueBufferBytes || q.opt.usage.bufferBytes.Load() >= maxTableBufferBytes {
		b.mu.Unlock()
		if err := q.writeBuffer(); err != nil {
			return err
		}
		b.mu.Lock()
	}
	oldLen, addedBytes := len(b.entries), len(entries)*EntryBytes
	if oldLen == 0 {
		b.from = offset
	}
	b.entries = slices.Grow(b.entries, addedBytes)[:oldLen+addedBytes]
	for i, e := range entries {
		EncodeEntry(b.entries[oldLen+i*EntryBytes:], e)
	}
	b.mu.Unlock()
	q.opt.usage.bufferBytes.Add(int64(addedBytes))
	return nil
}

// writeBuffer moves the entries in the buffer to the files of a buffered queue, without syncing
// them. After an error, the entries that were not written stay in the buffer.
//
// It does not take putMu, so Put can add entries to the buffer meanwhile.
func (q *Queue) writeBuffer() error {
	q.writeMu.Lock()
	defer q.writeMu.Unlock()
	if q.closed || !q.buffered.Load() {
		return nil
	}
	err := missingAsTruncated(q.writeBufferLocked())
	return errors.Join(err, q.unmapIfBuffered())
}

// writeBufferLocked appends the entries in the buffer to the queue's files, and removes them from
// the buffer. It first erases any stale entries that a crash has left. The caller must hold
// writeMu.
func (q *Queue) writeBufferLocked() error {
	if err := q.eraseStale(); err != nil {
		return err
	}
	offset, entries := q.buffer.unwritten()
	for len(entries) > 0 {
		f, err := q.fileForAppend(offset)
		if err != nil {
			return err
		}
		chunkBytes := min(int64(len(entries)), f.Size()-f.WritePosition())
		if err := appendUnmapped(f, entries[:chunkBytes]); err != nil {
			return fmt.Errorf("consume queue: %w", err)
		}
		offset += chunkBytes / EntryBytes
		last := message{offset: offset - 1, entry: DecodeEntry(entries[chunkBytes-EntryBytes:])}
		q.dropBuffered(chunkBytes, last)
		entries = entries[chunkBytes:]
	}
	return nil
}

// dropBuffered removes the first n bytes from the buffer, and caches lastWritten as the last entry
// in the files.
func (q *Queue) dropBuffered(n int64, lastWritten message) {
	b := &q.buffer
	b.mu.Lock()
	defer b.mu.Unlock()
	b.entries = append([]byte(nil), b.entries[n:]...) // a copy, so that the old array is freed
	b.from += n / EntryBytes
	b.last = lastWritten
	q.opt.usage.bufferBytes.Add(-n)
}

// discardBuffer forgets all entries in memory. The caller must have called lockFiles.
func (q *Queue) discardBuffer() {
	if _, entries := q.buffer.unwritten(); len(entries) > 0 {
		q.dropBuffered(int64(len(entries)), message{})
	}
	q.buffer.clearCachedEntries()
}

// missingAsTruncated wraps a "file does not exist" error in segment.ErrTruncated, so that it counts
// as corruption. It returns other errors unchanged.
//
// Full files and the files of buffered queues are not kept open, so their entries are lost if
// another process removes them.
func missingAsTruncated(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w: %w", segment.ErrTruncated, err)
	}
	return err
}

// lockFiles blocks Put and writeBuffer, so that the caller can make a change other than an append.
// It also discards the entries read ahead, which the change could make stale.
func (q *Queue) lockFiles() {
	q.putMu.Lock()
	q.writeMu.Lock()
	q.readAheadBatch = nil
}

// unlockFiles undoes lockFiles, and closes the files that a buffered queue has opened meanwhile.
func (q *Queue) unlockFiles() {
	_ = q.unmapIfBuffered() // the next sync of all queues tries again and reports a failure
	q.writeMu.Unlock()
	q.putMu.Unlock()
}

// beginRewrite prepares the queue for a change other than a Put, such as a truncation. Such a
// change works on the files, so a buffered queue first writes its buffer to them. A mapped queue
// needs no preparation. The caller must have called lockFiles.
func (q *Queue) beginRewrite() error {
	if q.closed {
		return ErrClosed
	}
	if !q.buffered.Load() {
		return nil
	}
	q.rewriteCount++ // tells a concurrent sync of the file system that it may miss a change
	// Deferred, because writing the buffer caches the last entry, which the change may make stale.
	defer q.buffer.clearCachedEntries()
	return q.writeBufferLocked()
}
