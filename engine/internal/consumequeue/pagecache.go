package consumequeue

// evictChunkBytes is the size of the ranges in which old entries leave the page cache. A queue
// keeps at least that much, so small queues are never affected.
const evictChunkBytes = 128 << 10

// CacheBytes returns how much page cache the buffered queues need to avoid disk reads. Each queue
// needs two pages: one for its next entries, and one for its directory.
func (t *Table) CacheBytes() int64 { return t.opt.usage.buffered.Load() * 2 * pageBytes }

// evictOldEntries removes old entries of a mapped queue from the page cache, so that the queues
// cannot fill memory. An entry is old if its record is more than Options.CachedLogBytes before the
// end of the queue's last record.
//
// syncedBytes is how much Sync has just made durable. The caller must hold syncMu.
func (q *Queue) evictOldEntries(syncedBytes int64) {
	leftToKernel := q.opt.CachedLogBytes == 0
	if leftToKernel || syncedBytes == 0 || q.buffered.Load() {
		return
	}
	if q.evictedToByte == 0 { // the first call starts at the entries just synced
		q.evictedToByte = max(q.Max()*EntryBytes-syncedBytes, 1) // 0 is reserved for "not started"
	}
	for {
		q.evictedToByte = max(q.evictedToByte, q.files.MinOffset()) // skip deleted files
		f := q.files.Find(q.evictedToByte)
		if f == nil {
			return
		}
		posInFile := q.evictedToByte - f.Base()
		fromPos := posInFile - posInFile%evictChunkBytes
		toPos := min(fromPos+evictChunkBytes, f.Size())
		// To keep a margin in the cache, test the age of an entry one chunk past the range.
		isOld := q.isOldEntry((f.Base() + toPos + evictChunkBytes) / EntryBytes)
		if !isOld || f.FlushedPosition() < toPos { // unsynced pages cannot be dropped
			return
		}
		if f.Opened() {
			_ = f.DropPages(fromPos, toPos-fromPos) // a failure only costs memory
		}
		q.evictedToByte = f.Base() + toPos
	}
}

// isOldEntry reports whether the first unexpired entry from a queue offset on may leave the page
// cache. An entry that cannot be read gives false.
func (q *Queue) isOldEntry(offset int64) bool {
	e, ok := q.Read(max(offset, q.Min()))
	return ok && q.MaxPhysical()-e.PhysicalOffset > q.opt.CachedLogBytes
}
