package dispatch

import (
	"slices"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/index"
	"commitlab/engine/internal/segment"
)

// These limit how much of the log HasKeysBetween reads.
const (
	keySearchBytes   = 16 << 20
	keySearchBatches = 256
)

// HasKeysBetween detects a missing index file. It reports whether the commit log has keys that fall
// between two neighboring index files and are in neither. The earlier file ends with the record at
// the log offset "from". The later file starts with the key firstHash of the record at "to".
//
// It examines at most a few thousand records, within keySearchBytes. If none of them has a key, a
// file is unlikely to be missing. If one of them cannot be read, it is assumed to have keys.
func HasKeysBetween(log *commitlog.Log, set *index.Set, indexTags bool, from, to int64, firstHash int32) bool {
	reader := batchReader{log: log, index: set, indexTags: indexTags, queuedBelow: skipQueues}
	reader.readAhead = new(segment.ReadAhead)
	// The record at "from" does not count, because it is the last one in the earlier file.
	hasUnindexedKeys := func(j job) bool { return j.record.PhysicalOffset != from && j.keys.HasKeys() }
	at := max(from, log.MinOffset())
	end := min(to, at+keySearchBytes)
	for n := 0; n < keySearchBatches && at < end; n++ {
		b := newBatch(prefetchGroupSize)
		reader.read(b, at, to)
		found := slices.ContainsFunc(b.jobs, hasUnindexedKeys)
		b.view.Release()
		if found {
			return true
		}
		if b.readNothing() {
			return b.err != nil // unreadable data is assumed to hold keys
		}
		at = b.next
	}
	if to < log.MinOffset() { // the later file's first record has expired
		return false
	}
	// The keys of one record can span files. If the later file does not start with the first key
	// of the record at "to", the preceding keys were in a missing file.
	b := newBatch(1)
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
