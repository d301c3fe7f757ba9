package hist

import "math/bits"

// Range and resolution of every histogram of the lab: 1 ns to 100 s with three
// significant digits.
const (
	lowestNs          = 1
	HighestNs         = 100_000_000_000
	significantDigits = 3
)

// The cell layout of hdrhistogram.New(LowestNs, HighestNs, SignificantDigits), as
// the library derives it: 2048 cells of width 1, then blocks of 1024 cells whose
// width doubles from block to block.
const (
	subBucketBits = 11
	subBucketMask = 1<<subBucketBits - 1
	halfBits      = subBucketBits - 1
	bucketCount   = 27 // the smallest k with 2048<<(k-1) > HighestNs
	cellCount     = (bucketCount + 1) << halfBits
)

// Counts is the recording side of a distribution: an array of cells and nothing
// else. It costs a quarter of hdrhistogram's RecordValue (2.5 against 9 ns), merges
// without iterators, and keeps what the library drops: values above the range are
// counted, and the maximum is exact. A test compares it with the library cell by
// cell.
//
// It has one writer and no synchronisation of its own. A cell holds less than 2^32
// values: it must be taken (Dist.Take) before.
type Counts struct {
	cell [cellCount]uint32
	max  int64
	over int64 // recorded above HighestNs
	// excessNs is by how much those exceed it in all.
	excessNs int64
}

// NewCounts allocates Counts and writes to all of its pages, so that the first
// values do not fault them in on the operation path.
func NewCounts() *Counts {
	c := new(Counts)
	for i := 0; i < len(c.cell); i += 512 {
		c.cell[i] = 1
	}
	*c = Counts{}
	return c
}

// cellOf is the index of the cell that holds v, 0 <= v <= HighestNs.
func cellOf(v uint64) int {
	shift := uint(bits.Len64(v|subBucketMask)) - subBucketBits
	return int(shift<<halfBits) + int(v>>shift)
}

// upperEnd is the largest value of a cell: the inverse of cellOf.
func upperEnd(cell int) int64 {
	if cell <= subBucketMask {
		return int64(cell)
	}
	shift := uint(cell>>halfBits) - 1
	first := int64(cell) - int64(shift)<<halfBits
	return (first+1)<<shift - 1
}

// Record counts one value. Negative values, which a monotonic clock cannot give,
// count as zero.
func (c *Counts) Record(ns int64) {
	ns = max(ns, 0)
	c.max = max(c.max, ns)
	if ns > HighestNs {
		c.over++
		c.excessNs += ns - HighestNs
		ns = HighestNs
	}
	c.cell[cellOf(uint64(ns))]++
}
