package commitlog

import (
	"cmp"
	"slices"
	"sort"
)

// A Range is the half-open range [From, To) of commit log offsets.
type Range struct {
	From int64 `json:"from"`
	To   int64 `json:"to"`
}

// Contains reports whether an offset lies in the range.
func (r Range) Contains(offset int64) bool { return offset >= r.From && offset < r.To }

// Ranges is a sorted list of disjoint commit log ranges. It records the corrupt parts of the log
// that recovery has skipped.
type Ranges []Range

// AtOrAfter returns the first range that contains offset or starts after it.
func (rs Ranges) AtOrAfter(offset int64) (Range, bool) {
	i := sort.Search(len(rs), func(i int) bool { return rs[i].To > offset })
	if i == len(rs) {
		return Range{}, false
	}
	return rs[i], true
}

// Overlaps reports whether any range has an offset in [from, to).
func (rs Ranges) Overlaps(from, to int64) bool {
	r, ok := rs.AtOrAfter(from)
	return ok && r.From < to
}

// Add returns a copy of rs that includes r, with overlapping and adjacent ranges merged.
func (rs Ranges) Add(r Range) Ranges {
	sorted := append(slices.Clone(rs), r)
	slices.SortFunc(sorted, func(a, b Range) int { return cmp.Compare(a.From, b.From) })
	merged := sorted[:1]
	for _, next := range sorted[1:] {
		if last := &merged[len(merged)-1]; next.From <= last.To {
			last.To = max(last.To, next.To)
			continue
		}
		merged = append(merged, next)
	}
	return merged
}

// Within returns the parts of the ranges that lie in [first, end).
func (rs Ranges) Within(first, end int64) Ranges {
	var kept Ranges
	for _, r := range rs {
		r.From = max(r.From, first)
		r.To = min(r.To, end)
		if r.From < r.To {
			kept = append(kept, r)
		}
	}
	return kept
}
