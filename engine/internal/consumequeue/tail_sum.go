package consumequeue

import "hash/maphash"

// After a crash, loading reads every entry that may not be durable, and adds up their hashes. Recovery
// adds up the hashes of the entries that the log calls for. If the sums are equal, those entries are
// correct, and need not be read again. The sums are never saved.

var entrySeed = maphash.MakeSeed()

// EntryHash returns what the entry e at a queue offset adds to [Table.LoadedTailSum].
func (q *Queue) EntryHash(offset int64, e Entry) uint64 {
	type placedEntry struct { // without padding, which is faster to hash
		queue  *Queue
		fields [4]int64
	}
	return maphash.Comparable(entrySeed, placedEntry{q, [4]int64{offset, e.PhysicalOffset, int64(e.Size), e.TagsCode}})
}

// LoadedTailSum returns the sum of the hashes of the entries that LoadTable has found for the records
// from Options.DurableLogEnd on.
func (t *Table) LoadedTailSum() uint64 { return t.opt.usage.loadedTailSum.Load() }
