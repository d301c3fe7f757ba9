package dispatch

import (
	"math"
	"slices"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/index"
)

// keyed implements index.Options.HasKeysBetween. It looks at some thousand records at most: where so
// many have no keys, none is likely to be missing. Behind damage that no earlier Open has
// skipped there may be keys.
func MissesKeys(log *commitlog.Log, set *index.Set, indexTags bool, from, to int64, first int32) bool {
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
	r.read(b, to, log.Appended()) // before the log is settled nothing counts as committed
	defer b.view.Release()
	return len(b.jobs) > 0 && !b.jobs[0].keys.BeginsWith(first)
}
