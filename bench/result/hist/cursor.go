package hist

import "encoding/binary"

// A filledCell is a non-empty bucket and its count.
type filledCell struct {
	cell int
	n    int64
}

// A cursor iterates over the non-empty buckets of a histogram in ascending order.
type cursor struct {
	filledCell // the current cell

	// Only one of these fields is used. It holds the buckets not yet visited, either as a plain
	// array or in varint encoding.
	all    []int64
	packed []byte
}

// cursor returns an iterator that is positioned before the histogram's first bucket.
func (d *Dist) cursor() cursor { return cursor{filledCell{cell: -1}, d.cell[:d.top], d.packed} }

// next advances to the next non-empty bucket and reports whether there is one.
func (c *cursor) next() bool {
	for i, n := range c.all {
		if n > 0 {
			c.cell, c.n, c.all = c.cell+i+1, n, c.all[i+1:]
			return true
		}
	}
	if len(c.packed) == 0 {
		return false
	}
	distance, i := binary.Uvarint(c.packed)
	n, j := binary.Uvarint(c.packed[i:])
	c.cell, c.n, c.packed = c.cell+int(distance), int64(n), c.packed[i+j:]
	return true
}

// pack encodes the histogram compactly. Each non-empty bucket becomes two varints: its distance
// from the previous non-empty bucket, and its count. It allocates once.
func (d *Dist) pack() []byte {
	var scratch [2 * binary.MaxVarintLen64]byte
	size := 0
	for c, before := d.cursor(), -1; c.next(); before = c.cell {
		size += len(c.appendTo(scratch[:0], before))
	}
	packed := make([]byte, 0, size)
	for c, before := d.cursor(), -1; c.next(); before = c.cell {
		packed = c.appendTo(packed, before)
	}
	return packed
}

func (e filledCell) appendTo(packed []byte, before int) []byte {
	return binary.AppendUvarint(binary.AppendUvarint(packed, uint64(e.cell-before)), uint64(e.n))
}
