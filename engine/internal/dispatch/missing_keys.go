package dispatch

import (
	"math"
	"slices"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/index"
)

// HasKeysBetween reports whether the log has keys between two adjacent index files, which means that an
// index file between them is missing. from is the log offset of the last record in the earlier
// file, to that of the first record in the later file, and first the hash of that file's first key.
//
// It examines a few thousand records at most. If that many have no keys, a file is unlikely to be
// missing. Corruption that no earlier Open has skipped is assumed to hide keys.
func HasKeysBetween(log *commitlog.Log, set *index.Set, indexTags bool, from, to int64, first int32) bool {
	r := batchReader{log: log, index: set, indexTags: indexTags, queuesFrom: math.MaxInt64}
	for at, left := max(from, log.Min()), 256; at < to && left > 0; left-- {
		b := newBatch(jobsAhead)
		r.read(b, at, to)
		found := slices.ContainsFunc(b.jobs, func(j job) bool { return j.record.PhysicalOffset != from && j.keys.HasKeys() })
		b.view.Release()
		if found || b.next == at {
			return found || b.err != nil
		}
		at = b.next
	}
	if to < log.Min() {
		return false
	}
	b := newBatch(1)
	r.read(b, to, log.Appended()) // nothing is committed until recovery has truncated the log
	defer b.view.Release()
	return len(b.jobs) > 0 && !b.jobs[0].keys.BeginsWith(first)
}
