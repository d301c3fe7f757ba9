package workload

import (
	"fmt"
	"math"
	"strconv"
	"strings"
)

// defaultBodyBytes is the body size that the zero value of Sizes generates.
const defaultBodyBytes = 1024

// maxBodyBytes is the largest body size that ParseSizes accepts. It is far above the store's
// default limit of 4 MiB, so that this limit can be tested.
const maxBodyBytes = 64 << 20

// Sizes is a distribution of body sizes in bytes. The zero value always gives 1,024 bytes.
// ParseSizes describes its text form.
type Sizes struct {
	ranges      []sizeRange
	totalWeight uint64
	maxBytes    int
}

// sizeRange is an inclusive range of uniformly distributed body sizes.
type sizeRange struct {
	low, high int
	weight    uint64
}

// ParseSizes parses a distribution of body sizes:
//
//	1024                    every body has 1,024 bytes
//	256-4KiB                uniform, including both ends
//	128x6,1KiBx3,16KiBx1    weighted: six in ten bodies have 128 bytes, and so on
//	64-512x9,64KiB          ranges and single sizes combined; the default weight is 1
func ParseSizes(text string) (Sizes, error) {
	var s Sizes
	for part := range strings.SplitSeq(text, ",") {
		r, err := parseRange(strings.TrimSpace(part))
		if err != nil {
			return Sizes{}, fmt.Errorf("body sizes %q: %w", text, err)
		}
		s.ranges = append(s.ranges, r)
		s.totalWeight += r.weight
		s.maxBytes = max(s.maxBytes, r.high)
	}
	if s.totalWeight > math.MaxUint32 { // pick selects a range with 32 random bits
		return Sizes{}, fmt.Errorf("body sizes %q: the weights add up to %d, but the maximum is %d",
			text, s.totalWeight, uint32(math.MaxUint32))
	}
	return s, nil
}

// parseRange parses SIZE or LOW-HIGH, optionally followed by xWEIGHT. The default weight is 1.
func parseRange(text string) (r sizeRange, err error) {
	r.weight = 1
	bounds := text
	if before, weight, ok := strings.Cut(text, "x"); ok {
		w, err := strconv.ParseUint(strings.TrimSpace(weight), 10, 32)
		if err != nil || w == 0 {
			return r, fmt.Errorf("weight %q is not a positive integer", weight)
		}
		bounds = before
		r.weight = w
	}
	low, high, isRange := strings.Cut(bounds, "-")
	if !isRange {
		high = low
	}
	r.low, err = parseBodySize(low)
	if err != nil {
		return r, err
	}
	r.high, err = parseBodySize(high)
	if err != nil {
		return r, err
	}
	if r.low > r.high {
		return r, fmt.Errorf("the size range %q must start with the smaller size", bounds)
	}
	return r, nil
}

func parseBodySize(text string) (int, error) {
	n, err := ParseBytes(text)
	if err != nil {
		return 0, err
	}
	if n < 1 || n > maxBodyBytes {
		return 0, fmt.Errorf("the body size is %d bytes, but must be between 1 and %d", n, maxBodyBytes)
	}
	return int(n), nil
}

// String returns the distribution in the form that ParseSizes accepts, with all sizes in bytes.
func (s Sizes) String() string {
	if len(s.ranges) == 0 {
		return strconv.Itoa(defaultBodyBytes)
	}
	var b strings.Builder
	for i, r := range s.ranges {
		if i > 0 {
			b.WriteByte(',')
		}
		b.WriteString(strconv.Itoa(r.low))
		if r.high != r.low {
			b.WriteString("-" + strconv.Itoa(r.high))
		}
		if r.weight != 1 { // 1 is the default
			b.WriteString("x" + strconv.FormatUint(r.weight, 10))
		}
	}
	return b.String()
}

// MarshalText returns the same text as String, for use in JSON and YAML.
func (s Sizes) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText parses a distribution of body sizes; see ParseSizes.
func (s *Sizes) UnmarshalText(text []byte) error {
	parsed, err := ParseSizes(string(text))
	if err != nil {
		return err
	}
	*s = parsed
	return nil
}

// Max returns the largest possible body size in bytes.
func (s Sizes) Max() int {
	if len(s.ranges) == 0 {
		return defaultBodyBytes
	}
	return s.maxBytes
}

// Min returns the smallest possible body size in bytes.
func (s Sizes) Min() int {
	smallest := s.Max()
	for _, r := range s.ranges {
		smallest = min(smallest, r.low)
	}
	return smallest
}

// Mean returns the mean body size in bytes. The zero Sizes stands for the default size.
func (s Sizes) Mean() float64 {
	if len(s.ranges) == 0 {
		return defaultBodyBytes
	}
	sum := 0.0
	for _, r := range s.ranges {
		sum += float64(r.weight) * (float64(r.low) + float64(r.high)) / 2
	}
	return sum / float64(s.totalWeight)
}

// pick picks a body size, using 64 random bits. The high 32 bits select a range according to
// its weight, and the low 32 bits select a size within that range.
func (s *Sizes) pick(bits uint64) int {
	if len(s.ranges) == 0 {
		return defaultBodyBytes
	}
	r := &s.ranges[0]
	if len(s.ranges) > 1 {
		weightLeft := randomBelow(bits>>32, s.totalWeight)
		i := 0
		for weightLeft >= s.ranges[i].weight {
			weightLeft -= s.ranges[i].weight
			i++
		}
		r = &s.ranges[i]
	}
	if r.low == r.high {
		return r.low
	}
	return r.low + int(randomBelow(bits&math.MaxUint32, uint64(r.high-r.low+1)))
}

// randomBelow maps 32 random bits to an integer in [0, n), by multiplying n by the fraction bits32
// / 2^32. n must be at most 2^32.
func randomBelow(bits32, n uint64) uint64 { return (bits32 * n) >> 32 }
