package hist

import "math/bits"

// Every histogram covers the range from 1 ns to over a day with three significant digits. It has
// memory for the cells above usualHighestNs only if it needs them.
const (
	lowestNs          = 1
	usualHighestNs    = 100_000_000_000
	HighestNs         = 1000 * usualHighestNs
	significantDigits = 3
)

// These constants reproduce HdrHistogram's bucket layout for this package's range and precision.
// The first 2048 buckets are 1 ns wide. After that, the width doubles every 1024 buckets.
//
// In this package, "bucket" and "cell" both mean one counter. HdrHistogram calls it a sub-bucket.
const (
	subBucketBits        = 11
	subBucketMask        = 1<<subBucketBits - 1
	cellsPerDoublingLog2 = subBucketBits - 1
	widthCount           = 27 // the smallest k with 2048<<(k-1) > usualHighestNs
	usualCellCount       = (widthCount + 1) << cellsPerDoublingLog2
)

// Rounding is the largest relative error of a value in a [Dist], about 0.1 %.
const Rounding = 1.0 / (1 << cellsPerDoublingLog2)

// cellOf returns the index of the histogram bucket that holds ns, which must not be negative. All
// values above HighestNs fall into the bucket of HighestNs. The buckets widen as the values grow:
//
//	ns         width  index
//	0-2047     1      ns
//	2048-4095  2      1024 + ns/2
//	4096-8191  4      2048 + ns/4
func cellOf(ns int64) int {
	value := uint64(min(ns, HighestNs))
	// The mask gives every value below 2048 a widthLog2 of 0.
	widthLog2 := uint(bits.Len64(value|subBucketMask)) - subBucketBits
	widthsFromZero := int(value >> widthLog2)
	indexOffset := int(widthLog2 << cellsPerDoublingLog2) // 1024 for each doubling of the width
	return indexOffset + widthsFromZero
}

// cellMaxNs returns the largest value that falls into the given histogram bucket. It inverts
// cellOf:
//
//	cell       width  first value of the bucket
//	0-2047     1      cell
//	2048-3071  2      (cell-1024) * 2
//	3072-4095  4      (cell-2048) * 4
func cellMaxNs(cell int) int64 {
	if cell <= subBucketMask { // these buckets are 1 ns wide
		return int64(cell)
	}
	widthLog2 := uint(cell>>cellsPerDoublingLog2) - 1       // cell/1024 - 1
	indexOffset := int64(widthLog2) << cellsPerDoublingLog2 // 1024 for each doubling of the width
	widthsFromZero := int64(cell) - indexOffset
	nextBucketStart := (widthsFromZero + 1) << widthLog2
	return nextBucketStart - 1
}
