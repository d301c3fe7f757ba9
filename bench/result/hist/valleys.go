package hist

import (
	"math"
	"slices"
)

// A Density is the smoothed shape of a distribution on a logarithmic axis. Element i is about the number
// of values that lie near [PointNs](i), within a factor of two in all.
type Density []float64

const (
	pointsPerDecade = 10
	pointCount      = 14*pointsPerDecade + 4 // up to HighestNs, and past the smoothing
)

// PointNs returns the round latency that stands for a point of a [Density].
func PointNs(point int) int64 {
	tenths := [pointsPerDecade]int64{10, 12, 15, 20, 25, 30, 40, 50, 60, 80}
	return tenths[point%pointsPerDecade] * int64(math.Pow10(point/pointsPerDecade)) / 10
}

// Density returns the shape of d. The value 0 counts as zeroNs. The smoothing closes the gap between
// 1 and 2, so values that were rounded to whole units do not look like humps.
func (d *Dist) Density(zeroNs float64) Density {
	density := make(Density, pointCount)
	for _, b := range d.Bins(pointsPerDecade) {
		if b.Index == ZeroBin {
			b.Index = int(math.Round(pointsPerDecade * math.Log10(max(zeroNs, 1))))
		}
		for i, weight := range []float64{0.5, 1, 1, 0.5} { // a bin lies between its point and the next
			if point := b.Index - 1 + i; point >= 0 && point < pointCount {
				density[point] += weight * float64(b.Count)
			}
		}
	}
	return density
}

// A Valley separates two humps. It spans the points From to To of a [Density].
type Valley struct{ From, To int }

// Contains reports whether a point lies in v.
func (v Valley) Contains(point int) bool { return v.From <= point && point <= v.To }

const (
	valleyDepth  = 0.4 // the highest density in a valley, as a share of the lower peak
	valleySigmas = 4   // how far that peak must rise above the valley, in standard deviations of the counts
)

// Humps returns the peak of each hump, and the valleys between them, in ascending order.
func (d Density) Humps() (peaks []int, valleys []Valley) {
	standsOut := func(peak, floor float64) bool {
		return floor <= valleyDepth*peak && peak-floor > valleySigmas*math.Sqrt(peak+floor)
	}
	peak, floor := 0, 0 // the highest point of the current hump, and the lowest one after that
	for i, count := range d {
		switch {
		case standsOut(min(d[peak], count), d[floor]):
			peaks = append(peaks, peak)
			peak, floor = i, i
		case count > d[peak]:
			peak, floor = i, i
		case count < d[floor]:
			floor = i
		}
	}
	peaks = append(peaks, peak)
	for i, upper := range peaks[1:] {
		lower := peaks[i]
		limit := valleyDepth * min(d[lower], d[upper])
		from := lower + slices.Index(d[lower:upper], slices.Min(d[lower:upper]))
		to := from
		for d[from-1] <= limit {
			from--
		}
		for d[to+1] <= limit {
			to++
		}
		valleys = append(valleys, Valley{from, to})
	}
	return peaks, valleys
}

// Lowest returns the point of v at which d is lowest. Of several, it returns the middle of the longest row.
func (d Density) Lowest(v Valley) (point int) {
	lowest := slices.Min(d[v.From : v.To+1])
	length, longest := 0, 0
	for i := v.From; i <= v.To; i++ {
		if length++; d[i] > lowest {
			length = 0
		}
		if length > longest {
			point, longest = i-length/2, length
		}
	}
	return point
}

// Between returns the number of values above fromNs and up to toNs, and their median. Values in the same
// bucket as a limit count as equal to it. A negative fromNs includes the value 0.
func (d *Dist) Between(fromNs, toNs int64) (count, medianNs int64) {
	if d.Count() == 0 {
		return 0, 0
	}
	var below int64
	for c := d.cursor(); c.next() && c.cell <= cellOf(toNs); {
		if fromNs >= 0 && c.cell <= cellOf(fromNs) {
			below += c.count
		} else {
			count += c.count
		}
	}
	if count > 0 {
		medianNs, _ = d.Percentile(100 * float64(below+Rank(50, count)) / float64(d.count))
	}
	return count, medianNs
}
