package consumequeue

// dropBytes is the size of the ranges in which old entries leave the page cache. A queue keeps at
// least that much, so small queues are never affected.
const dropBytes = 128 << 10

// CacheBytes returns how much page cache the buffered queues need to avoid disk reads. Each queue
// needs two pages: one for its next entries, and one for its directory.
func (t *Table) CacheBytes() int64 { return t.opt.usage.buffered.Load() * 2 * pageBytes }

// dropOld removes old entries of a mapped queue from the page cache, so that the queues cannot fill
// memory. An entry is old if its record is more than Options.CachedLogBytes before the end of the
// queue's last record.
//
// syncedBytes is how much Sync has just made durable. The caller must hold syncMu.
func (q *Queue) dropOld(syncedBytes int64) {
	leftToKernel := q.opt.CachedLogBytes == 0
	if leftToKernel || syncedBytes == 0 || q.buffered.Load() {
		return
	}
	if q.droppedTo == 0 { // the first call starts at the entries just synced
		q.droppedTo = max(q.Max()*EntryBytes-syncedBytes, 1) // 0 is reserved for "not started"
	}
	for {
		q.droppedTo = max(q.droppedTo, q.files.MinOffset()) // skip deleted files
		f := q.files.Find(q.droppedTo)
		if f == nil {
			return
		}
		posInFile := q.droppedTo - f.Base()
		fromPos := posInFile - posInFile%dropBytes
		toPos := min(fromPos+dropBytes, f.Size())
		// To keep a margin in the cache, test the age of an entry one chunk past the range.
		isOld := q.isOldEntry((f.Base() + toPos + dropBytes) / EntryBytes)
		if !isOld || f.Flushed() < toPos { // unsynced pages cannot be dropped
			return
		}
		if f.Opened() {
			_ = f.Drop(fromPos, toPos-fromPos) // a failure only costs memory
		}
		q.droppedTo = f.Base() + toPos
	}
}

// isOldEntry reports whether the first unexpired entry from a queue offset on may leave the page
// cache. An entry that cannot be read gives false.
func (q *Queue) isOldEntry(offset int64) bool {
	e, ok := q.Read(max(offset, q.Min()))
	return ok && q.MaxPhysical()-e.PhysicalOffset > q.opt.CachedLogBytes
}
