package consumequeue

// dropBytes is the size of the ranges in which old entries leave the page cache. A queue keeps at
// least that much, so small queues are never affected.
const dropBytes = 128 << 10

// CacheBytes returns the least page cache with which the buffered queues are used without reading
// the disk. Each needs the page that its next entries go to, and one of its directory.
func (t *Table) CacheBytes() int64 { return t.opt.usage.buffered.Load() * 2 * pageBytes }

// dropOld removes old entries of a mapped queue from the page cache, so that the queues cannot fill
// memory; see Options.CachedLogBytes. The argument is the number of bytes that Sync has just made
// durable. Entries from before the first call are left to the kernel. The caller must hold syncMu.
func (q *Queue) dropOld(synced int64) {
	if q.opt.CachedLogBytes == 0 || synced == 0 || q.buffered.Load() {
		return
	}
	if q.dropped == 0 { // the first call
		q.dropped = max(q.Max()*EntryBytes-synced, 1)
	}
	for {
		q.dropped = max(q.dropped, q.files.MinOffset())
		f := q.files.Find(q.dropped)
		if f == nil {
			return
		}
		from := (q.dropped - f.Base()) / dropBytes * dropBytes
		to := min(from+dropBytes, f.Size())
		// The range is dropped only if the dropBytes after it are old too.
		later, ok := q.Read(max((f.Base()+to+dropBytes)/EntryBytes, q.Min()))
		old := ok && q.MaxPhysical()-later.PhysicalOffset > q.opt.CachedLogBytes
		if !old || f.Flushed() < to {
			return
		}
		if f.Opened() {
			_ = f.Drop(from, to-from) // a failure only costs memory
		}
		q.dropped = f.Base() + to
	}
}
