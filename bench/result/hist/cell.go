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
//
// In this package, "bucket" and "cell" both mean one counter. These constants use HdrHistogram's
// terms instead: a sub-bucket is one counter, and bucketCount is the number of different widths.
const (
	subBucketBits = 11
	subBucketMask = 1<<subBucketBits - 1
	halfBits      = subBucketBits - 1
	bucketCount   = 27 // the smallest k with 2048<<(k-1) > HighestNs
	cellCount     = (bucketCount + 1) << halfBits
)

// cellOf returns the index of the histogram bucket that holds ns, which must not be negative. All
// values above HighestNs fall into the bucket of HighestNs.
func cellOf(ns int64) int {
	value := uint64(min(ns, HighestNs))
	// The mask gives every value below 2048 a widthLog2 of 0.
	widthLog2 := uint(bits.Len64(value|subBucketMask)) - subBucketBits
	widthsFromZero := int(value >> widthLog2)
	// Each doubling of the width adds 1<<halfBits buckets.
	return int(widthLog2<<halfBits) + widthsFromZero
}

// upperEnd returns the largest value that falls into the given histogram bucket.
func upperEnd(cell int) int64 {
	if cell <= subBucketMask { // these buckets are 1 ns wide
		return int64(cell)
	}
	// This inverts cellOf. The 1 is subtracted because the width 1 ns has two groups of 1024.
	widthLog2 := uint(cell>>halfBits) - 1
	widthsFromZero := int64(cell) - int64(widthLog2)<<halfBits
	nextBucketStart := (widthsFromZero + 1) << widthLog2
	return nextBucketStart - 1
}
