package hist

import "encoding/binary"

// MarshalBinary encodes the distribution, typically in a few hundred bytes. The format is only for
// passing a distribution between processes of the same build.
func (d *Dist) MarshalBinary() ([]byte, error) {
	b := binary.AppendVarint(nil, d.Extremes.MaxNs)
	b = binary.AppendVarint(b, d.Extremes.OverRange)
	b = binary.AppendVarint(b, d.Extremes.ExcessNs)
	for c := d.cursor(); c.next(); {
		b = binary.AppendVarint(binary.AppendVarint(b, int64(c.cell)), c.n)
	}
	return b, nil
}

// UnmarshalBinary decodes a distribution that was encoded by MarshalBinary.
func (d *Dist) UnmarshalBinary(b []byte) error {
	var numbers []int64
	for len(b) > 0 {
		n, size := binary.Varint(b)
		if size <= 0 {
			return errTruncated
		}
		numbers, b = append(numbers, n), b[size:]
	}
	if len(numbers) < 3 || len(numbers)%2 == 0 { // three header values, then (cell, count) pairs
		return errTruncated
	}
	*d = Dist{Extremes: Extremes{numbers[0], numbers[1], numbers[2]}}
	d.grow()
	for pair := numbers[3:]; len(pair) > 0; pair = pair[2:] {
		if pair[0] < 0 || pair[0] >= cellCount {
			return errTruncated
		}
		d.addCell(int(pair[0]), pair[1])
	}
	return nil
}
