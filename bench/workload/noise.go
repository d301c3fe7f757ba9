package workload

import (
	"crypto/subtle"
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"
)

// Ratio is the compression ratio of message bodies, such as 2 for 2:1. The values 0 and 1 mean
// incompressible.
type Ratio float64

// MaxRatio is the highest supported compression ratio. At this ratio, only 4 of every 256 bytes of
// a message body are random.
const MaxRatio = spanBytes / 4

func (r Ratio) String() string { return strconv.FormatFloat(float64(r), 'g', -1, 64) + ":1" }

// MarshalText formats the ratio in the form "2:1".
func (r Ratio) MarshalText() ([]byte, error) { return []byte(r.String()), nil }

// UnmarshalText parses a ratio such as "2:1" or "1.5:1".
func (r *Ratio) UnmarshalText(text []byte) error {
	number, isRatio := strings.CutSuffix(string(text), ":1")
	f, err := strconv.ParseFloat(number, 64)
	inRange := f >= 1 && f <= MaxRatio
	if !isRatio || err != nil || !inRange {
		return fmt.Errorf("invalid compression ratio %q: use a value from 1:1 to %d:1, such as 2:1", text, MaxRatio)
	}
	*r = Ratio(f)
	return nil
}

const (
	// tableBytes is the size of each of the two random tables from which message bodies are
	// generated. Both tables fit in the L2 cache, and together they give 4 GiB of combinations.
	tableBytes = 1 << 16
	// spanBytes is the size of the chunks that make up a compressible message body. Each chunk
	// consists of random bytes followed by zeros.
	spanBytes = 256
)

// noise generates the random bytes of message bodies. It is immutable.
type noise struct {
	tableA, tableB []byte // random tables of tableBytes each
	randomPerSpan  int    // random bytes at the start of each span; spanBytes if incompressible
}

// newNoise returns a generator of message bodies with the given compression ratio. For example, at
// a ratio of 4, each span of 256 bytes has 64 random bytes followed by zeros. A ratio of 0 counts
// as 1.
func newNoise(seed uint64, ratio Ratio) noise {
	tables := make([]byte, 2*tableBytes)
	state := seed
	for i := 0; i < len(tables); i += 8 {
		state = mix(state + 1)
		binary.LittleEndian.PutUint64(tables[i:], state)
	}
	return noise{
		tableA:        tables[:tableBytes],
		tableB:        tables[tableBytes:],
		randomPerSpan: int(spanBytes / max(ratio, 1)),
	}
}

// fill overwrites body with pseudo-random bytes: the XOR of two random tables, read from offsets
// that hash selects. If bodies are to be compressible, only the start of each span is random, and
// the rest of the span is zero.
func (n *noise) fill(body []byte, hash uint64) {
	bits := mix(hash ^ 0xfe) // the constant is an arbitrary salt
	offsetA, offsetB := int(bits%tableBytes), int(bits>>32%tableBytes)
	if n.randomPerSpan == spanBytes { // incompressible
		n.xorTables(body, offsetA, offsetB)
		return
	}
	for len(body) > 0 {
		span := body[:min(spanBytes, len(body))]
		randomBytes := min(n.randomPerSpan, len(span))
		offsetA, offsetB = n.xorTables(span[:randomBytes], offsetA, offsetB)
		clear(span[randomBytes:])
		body = body[len(span):]
	}
}

// xorTables fills dst with the XOR of two random tables, starting at offsets a and b, and returns
// the offsets at which to continue. Each time the first table wraps around, the second is shifted
// by one byte, so that long output does not repeat itself.
func (n *noise) xorTables(dst []byte, a, b int) (nextA, nextB int) {
	for len(dst) > 0 {
		endA := min(a+len(dst), tableBytes)
		written := subtle.XORBytes(dst, n.tableA[a:endA], n.tableB[b:]) // stops at the end of the shorter input
		dst = dst[written:]
		a, b = a+written, (b+written)%tableBytes
		if a == tableBytes {
			a, b = 0, (b+1)%tableBytes
		}
	}
	return a, b
}

// mix is the finalizer of the SplitMix64 generator (Steele, Lea, Flood 2014). It is a 64-bit
// bijection in which every input bit affects every output bit.
func mix(x uint64) uint64 {
	x ^= x >> 30
	x *= 0xbf58476d1ce4e5b9
	x ^= x >> 27
	x *= 0x94d049bb133111eb
	return x ^ x>>31
}

// appendUniqueKey appends a unique key of 32 hex digits, the length that a RocketMQ client on an
// IPv4 host produces. The store does not interpret the key, so it is pseudo-random rather than
// derived from the process ID and the time.
func appendUniqueKey(dst []byte, hash uint64) []byte {
	var raw [16]byte
	binary.BigEndian.PutUint64(raw[:8], hash)
	binary.BigEndian.PutUint64(raw[8:], mix(hash^0xff)) // the constant is an arbitrary salt
	// Encode by hand: encoding/hex writes lower case, and converting that to upper case is slow.
	const digits = "0123456789ABCDEF"
	var key [2 * len(raw)]byte
	for i, b := range raw {
		key[2*i], key[2*i+1] = digits[b>>4], digits[b&15]
	}
	return append(dst, key[:]...)
}
