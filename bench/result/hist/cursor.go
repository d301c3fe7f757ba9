package hist

import "encoding/binary"

// A filledCell is a non-empty bucket and its count.
type filledCell struct {
	cell  int
	count int64
}

// A cursor iterates over the non-empty buckets of a histogram in ascending order.
type cursor struct {
	filledCell // the current cell

	// Only one of these fields is used. It holds the buckets not yet visited, either as a plain
	// array or in varint encoding.
	unpacked []int64
	packed   []byte
}

// cursor returns an iterator that is positioned before the histogram's first bucket.
func (d *Dist) cursor() cursor {
	return cursor{filledCell: filledCell{cell: beforeFirst}, unpacked: d.cellCounts[:d.usedCellsEnd], packed: d.packed}
}

// beforeFirst is the position from which the distance to the first non-empty bucket counts.
const beforeFirst = -1

// next advances to the next non-empty bucket and reports whether there is one.
func (c *cursor) next() bool {
	// A writable histogram has a plain array, in which empty buckets must be skipped.
	for i, n := range c.unpacked {
		if n > 0 {
			c.cell += i + 1
			c.count = n
			c.unpacked = c.unpacked[i+1:]
			return true
		}
	}
	// A compact histogram has two varints for each non-empty bucket.
	if len(c.packed) == 0 {
		return false
	}
	distance, distanceBytes := binary.Uvarint(c.packed)
	count, countBytes := binary.Uvarint(c.packed[distanceBytes:])
	c.cell += int(distance)
	c.count = int64(count)
	c.packed = c.packed[distanceBytes+countBytes:]
	return true
}

// pack encodes the histogram compactly. Each non-empty bucket becomes two varints: its distance
// from the previous non-empty bucket, and its count. A first pass only computes the size, so that
// the result is allocated once.
func (d *Dist) pack() []byte {
	var scratch [2 * binary.MaxVarintLen64]byte
	size := 0
	previousCell := beforeFirst
	for c := d.cursor(); c.next(); {
		size += len(c.appendPacked(scratch[:0], previousCell))
		previousCell = c.cell
	}
	packed := make([]byte, 0, size)
	previousCell = beforeFirst
	for c := d.cursor(); c.next(); {
		packed = c.appendPacked(packed, previousCell)
		previousCell = c.cell
	}
	return packed
}

// appendPacked appends the packed form of f, given the index of the previous non-empty bucket.
func (f filledCell) appendPacked(packed []byte, previous int) []byte {
	packed = binary.AppendUvarint(packed, uint64(f.cell-previous))
	return binary.AppendUvarint(packed, uint64(f.count))
}
