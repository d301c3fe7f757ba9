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
type point struct{ offset, timeMs int64 }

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
	var shiftMs int64 // the correction so far; the points before i already include it
	for i := 1; i < len(t); i++ {
		previous := t[i-1]
		clockWasSetBack := t[i].timeMs+shiftMs < previous.timeMs
		if clockWasSetBack {
			meanMsPerByte := float64(previous.timeMs-t[0].timeMs) / float64(max(previous.offset-t[0].offset, 1))
			expectedMs := previous.timeMs + int64(meanMsPerByte*float64(t[i].offset-previous.offset))
			shiftMs = expectedMs - t[i].timeMs
		}
		t[i].timeMs += shiftMs
	}
	return t
}

// offsetAt returns the offset that the log had reached at the given time, by linear interpolation
// between the two nearest points. Outside the timeline, it returns the first or last offset.
func (t timeline) offsetAt(ms int64) float64 {
	i := sort.Search(len(t), func(i int) bool { return t[i].timeMs >= ms })
	if i == 0 {
		return float64(t[0].offset)
	}
	if i == len(t) {
		return float64(t[i-1].offset)
	}
	a, b := t[i-1], t[i]
	bytesSinceA := float64(b.offset-a.offset) * float64(ms-a.timeMs) / float64(b.timeMs-a.timeMs)
	return float64(a.offset) + bytesSinceA
}

// rateIntervalMs is the time over which a write rate is averaged.
const rateIntervalMs = 1000

// A stretch is the range of the commit log between two sampled records, with its write rate.
type stretch struct {
	from, to point
	rate     float64 // bytes per second, during the second around its middle
}

// stretchesFastestFirst splits the commit log at the points of t, which must be sorted by offset.
func (t timeline) stretchesFastestFirst() (all []stretch) {
	firstMs, lastMs := t[0].timeMs, t[len(t)-1].timeMs
	widthMs := min(rateIntervalMs, lastMs-firstMs)
	if widthMs <= 0 { // no time has passed, so there is no rate
		return nil
	}
	for i := 1; i < len(t); i++ {
		// Average over widthMs around the middle of the stretch, but stay inside the timeline.
		startMs := (t[i-1].timeMs + t[i].timeMs - widthMs) / 2
		startMs = min(max(startMs, firstMs), lastMs-widthMs)
		writtenBytes := t.offsetAt(startMs+widthMs) - t.offsetAt(startMs)
		bytesPerSec := writtenBytes * 1000 / float64(widthMs)
		all = append(all, stretch{from: t[i-1], to: t[i], rate: bytesPerSec})
	}
	slices.SortStableFunc(all, func(a, b stretch) int { return cmp.Compare(b.rate, a.rate) })
	return all
}

// refinePeaks adds points to a timeline to measure the peak write rate more precisely, and returns
// the sorted result. In a large log the sampled points are far apart, so the average rate between
// two points can hide a short peak. refinePeaks reads additional records in the long gaps that have
// the highest write rates.
func (l *commitLog) refinePeaks(points timeline) (timeline, error) {
	const maxGaps, partsPerGap = 16, 16
	var longGaps []stretch
	for _, gap := range points.sorted().stretchesFastestFirst() {
		canHidePeak := gap.to.timeMs-gap.from.timeMs >= 2*rateIntervalMs
		hasRoomForWindows := gap.to.offset-gap.from.offset >= partsPerGap*windowBytes
		if canHidePeak && hasRoomForWindows {
			longGaps = append(longGaps, gap)
		}
	}
	// Divide each gap into equal parts, and add a point at each boundary between two parts.
	for _, gap := range longGaps[:min(len(longGaps), maxGaps)] {
		partBytes := (gap.to.offset - gap.from.offset) / partsPerGap
		for i := int64(1); i < partsPerGap && l.beforeDeadline(peakDeadline); i++ {
			from := gap.from.offset + i*partBytes
			first, found, err := l.firstPointInWindow(from)
			if err != nil {
				return nil, err
			}
			if found {
				points = append(points, first)
			}
		}
	}
	return points.sorted(), nil
}

// firstPointInWindow returns the log offset and the time of the first record that starts within
// windowBytes after the log offset from.
func (l *commitLog) firstPointInWindow(from int64) (first point, found bool, err error) {
	err = l.scan(from, from+windowBytes, func(rec *message.Record) {
		if !found {
			first, found = pointOf(rec), true
		}
	})
	return first, found, err
}

// rates holds the write rates of the commit log, in bytes per second.
type rates struct {
	// Half of the log was written at the typical rate or faster. Idle periods do not lower it,
	// because they add nothing to the log.
	typical, peak, mean float64
	span                time.Duration // from the first to the last record
	peakResolution      time.Duration // time over which the peak is averaged
}

// rates computes the peak, mean and typical write rate of a sorted timeline. Half of the log was
// written at the typical rate or faster.
func (t timeline) rates() (r rates) {
	fastestFirst := t.stretchesFastestFirst()
	if len(fastestFirst) == 0 { // the timeline spans no time
		return rates{}
	}
	totalBytes := t[len(t)-1].offset - t[0].offset
	r.span = time.Duration(t[len(t)-1].timeMs-t[0].timeMs) * time.Millisecond
	r.peak = fastestFirst[0].rate
	r.mean = float64(totalBytes) / r.span.Seconds()
	finestResolution := min(time.Second, r.span)
	r.peakResolution = max(t.resolutionAt(fastestFirst[0]), finestResolution)
	var bytesSoFar int64
	for _, s := range fastestFirst {
		bytesSoFar += s.to.offset - s.from.offset
		if 2*bytesSoFar >= totalBytes {
			r.typical = s.rate
			break
		}
	}
	return r
}

// resolutionAt returns the time over which the write rate of s is really averaged. Nominally that
// is the second around the middle of s. But the log's size is known only at the points of t, so the
// result is the time between the two points that enclose that second. For example, points that are
// a minute apart give a resolution of one minute.
func (t timeline) resolutionAt(s stretch) time.Duration {
	middleMs := (s.from.timeMs + s.to.timeMs) / 2
	startMs, endMs := middleMs-rateIntervalMs/2, middleMs+rateIntervalMs/2
	firstAfterStart := sort.Search(len(t), func(i int) bool { return t[i].timeMs > startMs })
	before := max(firstAfterStart-1, 0)
	last := len(t) - 1 // the result of the search if no earlier point matches
	after := sort.Search(last, func(i int) bool { return t[i].timeMs >= endMs })
	return time.Duration(t[after].timeMs-t[before].timeMs) * time.Millisecond
}
