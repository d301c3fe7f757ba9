package shape

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"commitlab/engine/message"
)

// A point is the commit log offset of a record and the time at which the record was stored, in Unix
// milliseconds.
type point struct{ offset, ms int64 }

func pointOf(rec *message.Record) point { return point{rec.PhysicalOffset, rec.StoreTimestamp} }

// A timeline describes the growth of the commit log over time. The log is assumed to grow at a
// constant rate between two adjacent points.
type timeline []point

// sorted returns a copy of the timeline that is sorted by log offset and has no duplicates.
//
// It also corrects the timestamps if the broker's clock was set back, which would otherwise look
// like a peak in the write rate. Where a timestamp is earlier than the previous one, sorted assumes
// that the log grew at its mean rate between the two. It moves that timestamp and all following
// ones forward accordingly.
func (t timeline) sorted() timeline {
	byOffset := func(a, b point) int { return cmp.Compare(a.offset, b.offset) }
	t = slices.Compact(slices.SortedFunc(slices.Values(t), byOffset))
	var shift int64
	for i := 1; i < len(t); i++ {
		if before := t[i-1]; t[i].ms+shift < before.ms {
			msPerByte := float64(before.ms-t[0].ms) / float64(max(before.offset-t[0].offset, 1))
			shift = before.ms + int64(msPerByte*float64(t[i].offset-before.offset)) - t[i].ms
		}
		t[i].ms += shift
	}
	return t
}

// offsetAt returns the offset that the log had reached at the given time.
func (t timeline) offsetAt(ms int64) float64 {
	i := sort.Search(len(t), func(i int) bool { return t[i].ms >= ms })
	if i == 0 || i == len(t) {
		return float64(t[max(i-1, 0)].offset)
	}
	a, b := t[i-1], t[i]
	return float64(a.offset) + float64(b.offset-a.offset)*float64(ms-a.ms)/float64(b.ms-a.ms)
}

// A stretch is the range of the commit log between two sampled records, with its write rate.
type stretch struct {
	from, to point
	rate     float64 // bytes per second, during the second around its middle
}

// stretches splits the commit log at the sampled records in t and returns the resulting ranges,
// starting with the range that has the highest write rate. The timeline must be sorted by offset.
func (t timeline) stretches() (all []stretch) {
	firstMs, lastMs := t[0].ms, t[len(t)-1].ms
	widthMs := min(1000, lastMs-firstMs)
	if widthMs <= 0 {
		return nil
	}
	for i := 1; i < len(t); i++ {
		startMs := (t[i-1].ms + t[i].ms - widthMs) / 2
		startMs = min(max(startMs, firstMs), lastMs-widthMs)
		written := t.offsetAt(startMs+widthMs) - t.offsetAt(startMs)
		all = append(all, stretch{from: t[i-1], to: t[i], rate: written * 1000 / float64(widthMs)})
	}
	slices.SortStableFunc(all, func(a, b stretch) int { return cmp.Compare(b.rate, a.rate) })
	return all
}

// refine adds points to a timeline to measure the peak write rate more precisely, and returns the
// sorted result. In a large log the sampled points are far apart, so the average rate between two
// points can hide a short peak. refine reads additional records in the long gaps that have the
// highest write rates.
func (l *commitLog) refine(points timeline) (timeline, error) {
	const stretches, parts = 16, 16
	long := slices.DeleteFunc(points.sorted().stretches(), func(s stretch) bool {
		return s.to.ms-s.from.ms < 2000 || s.to.offset-s.from.offset < parts*windowBytes
	})
	for _, s := range long[:min(len(long), stretches)] {
		for i := int64(1); i < parts && l.within(peakDeadline); i++ {
			from := s.from.offset + (s.to.offset-s.from.offset)/parts*i
			found := false
			err := l.scan(from, from+windowBytes, func(rec *message.Record) {
				if !found {
					points = append(points, pointOf(rec))
					found = true
				}
			})
			if err != nil {
				return nil, err
			}
		}
	}
	return points.sorted(), nil
}

// rates holds the write rates of the commit log, in bytes per second.
type rates struct {
	// Half of the log was written at the typical rate or faster. Idle periods do not lower it,
	// because they add nothing to the log.
	typical, peak, mean float64
	span                time.Duration // from the first to the last record
	resolution          time.Duration // time over which the peak is averaged
}

func (t timeline) rates() (r rates) {
	all := t.stretches()
	if len(all) == 0 {
		return r
	}
	total := t[len(t)-1].offset - t[0].offset
	r.span = time.Duration(t[len(t)-1].ms-t[0].ms) * time.Millisecond
	r.peak = all[0].rate
	r.mean = float64(total) / r.span.Seconds()
	r.resolution = max(t.resolutionAt(all[0]), min(time.Second, r.span))
	var sum int64
	for _, s := range all {
		sum += s.to.offset - s.from.offset
		if 2*sum >= total {
			r.typical = s.rate
			break
		}
	}
	return r
}

// resolutionAt returns the time over which the rate of a stretch is really averaged: the rate is
// interpolated between the nearest points outside the second around its middle.
func (t timeline) resolutionAt(s stretch) time.Duration {
	middleMs := (s.from.ms + s.to.ms) / 2
	firstInside := sort.Search(len(t), func(i int) bool { return t[i].ms > middleMs-500 })
	before := max(firstInside-1, 0)
	after := sort.Search(len(t)-1, func(i int) bool { return t[i].ms >= middleMs+500 })
	return time.Duration(t[after].ms-t[before].ms) * time.Millisecond
}
