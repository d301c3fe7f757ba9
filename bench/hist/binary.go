package hist

import "encoding/binary"

// MarshalBinary writes the extremes and the cells that hold values, for another process of the
// same build: a few hundred bytes.
func (d *Dist) MarshalBinary() ([]byte, error) {
	b := binary.AppendVarint(nil, d.Extremes.MaxNs)
	b = binary.AppendVarint(b, d.Extremes.OverRange)
	b = binary.AppendVarint(b, d.Extremes.ExcessNs)
	for c := d.cursor(); c.next(); {
		b = binary.AppendVarint(binary.AppendVarint(b, int64(c.cell)), c.n)
	}
	return b, nil
}

// UnmarshalBinary reads what MarshalBinary wrote.
func (d *Dist) UnmarshalBinary(b []byte) error {
	var numbers []int64
	for len(b) > 0 {
		n, size := binary.Varint(b)
		if size <= 0 {
			return errTruncated
		}
		numbers, b = append(numbers, n), b[size:]
	}
	if len(numbers) < 3 || len(numbers)%2 == 0 { // three, and pairs
		return errTruncated
	}
	*d = Dist{Extremes: Extremes{numbers[0], numbers[1], numbers[2]}}
	d.grow()
	for pair := numbers[3:]; len(pair) > 0; pair = pair[2:] {
		if pair[0] < 0 || pair[0] >= cellCount {
			return errTruncated
		}
		d.cell[pair[0]] += pair[1]
		d.count += pair[1]
	}
	return nil
}
