package dispatch

import (
	"slices"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/index"
	"commitlab/engine/internal/segment"
)

// HasKeysBetween detects a missing index file. It reports whether the commit log has keys that fall
// between two neighboring index files and are in neither. The earlier file ends with the record at
// the log offset "from". The later file starts with the key firstHash of the record at "to".
//
// It reads the log from the record at searchFrom, or at "from" if that is later, until it finds a
// key. A record that cannot be read is assumed to have keys.
func HasKeysBetween(log *commitlog.Log, set *index.Set, indexTags bool, searchFrom, from, to int64, firstHash int32) bool {
	reader := batchReader{log: log, index: set, indexTags: indexTags, queuedBelow: skipQueues}
	reader.readAhead = new(segment.ReadAhead)
	// The record at "from" does not count, because it is the last one in the earlier file.
	hasUnindexedKeys := func(j job) bool { return j.record.PhysicalOffset != from && j.keys.HasKeys() }
	b := newBatch(prefetchGroupSize)
	for at := max(searchFrom, from, log.MinOffset()); at < to; at = b.next {
		reader.read(b, at, to)
		found := slices.ContainsFunc(b.jobs, hasUnindexedKeys)
		b.view.Release()
		if found {
			return true
		}
		if b.readNothing() {
			return b.err != nil // unreadable data is assumed to hold keys
		}
	}
	if to < log.MinOffset() { // the later file's first record has expired
		return false
	}
	// The keys of one record can span files. If the later file does not start with the first key
	// of the record at "to", the preceding keys were in a missing file.
	b = newBatch(1)
	reader.readAhead = nil             // not needed for a single record
	reader.read(b, to, log.Appended()) // nothing is committed until recovery has truncated the log
	defer b.view.Release()
	return len(b.jobs) > 0 && !b.jobs[0].keys.BeginsWith(firstHash)
}

// KeepsAllKeys reports whether the last indexed record, at the log offset lastIndexed, will have
// all of its keys in the index after recovery. A crash may have left only some of them. An expired
// or skipped record needs no keys, so the result is true. For any other unreadable record, it is
// false.
func KeepsAllKeys(log *commitlog.Log, set *index.Set, indexTags bool, lastIndexed int64) bool {
	if lastIndexed < log.MinOffset() || log.SkippedRanges().Overlaps(lastIndexed, lastIndexed+1) {
		return true // expired, or skipped as corrupt
	}
	reader := batchReader{log: log, index: set, indexTags: indexTags, queuedBelow: skipQueues}
	b := newBatch(1)
	reader.read(b, lastIndexed, log.Appended()) // nothing is committed yet at this stage of recovery
	defer b.view.Release()
	return len(b.jobs) > 0 && set.KeepsAllKeys(&b.jobs[0].keys)
}
