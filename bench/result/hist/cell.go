package hist

import "math/bits"

// Every histogram covers the range from 1 ns to 100 s with three significant digits.
const (
	lowestNs          = 1
	HighestNs         = 100_000_000_000
	significantDigits = 3
)

// These constants reproduce HdrHistogram's bucket layout for this package's range and precision.
// The first 2048 buckets are 1 ns wide. After that, the width doubles every 1024 buckets.
const (
	subBucketBits = 11
	subBucketMask = 1<<subBucketBits - 1
	halfBits      = subBucketBits - 1
	bucketCount   = 27 // the smallest k with 2048<<(k-1) > HighestNs
	cellCount     = (bucketCount + 1) << halfBits
)

// cellOf returns the index of the histogram bucket that holds ns, which must not be negative.
// The values above HighestNs share its bucket.
func cellOf(ns int64) int {
	v := uint64(min(ns, HighestNs))
	shift := uint(bits.Len64(v|subBucketMask)) - subBucketBits
	return int(shift<<halfBits) + int(v>>shift)
}

// upperEnd returns the largest value that falls into the given histogram bucket.
func upperEnd(cell int) int64 {
	if cell <= subBucketMask {
		return int64(cell)
	}
	shift := uint(cell>>halfBits) - 1
	first := int64(cell) - int64(shift)<<halfBits
	return (first+1)<<shift - 1
}
