package workload

import (
	"errors"
	"fmt"
	"math/big"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Duration is a time.Duration that is encoded as text, such as 500ms or 10s.
type Duration time.Duration

// MaxDuration is the longest allowed Duration. The limit keeps sums from overflowing.
const MaxDuration = 365 * 24 * time.Hour

func (d Duration) String() string { return time.Duration(d).String() }

// MarshalText encodes d in the format of time.Duration.String.
func (d Duration) MarshalText() ([]byte, error) { return []byte(d.String()), nil }

// UnmarshalText parses a Go duration between 0 and MaxDuration.
func (d *Duration) UnmarshalText(text []byte) error {
	parsed, err := time.ParseDuration(string(text))
	if err != nil || parsed < 0 {
		return fmt.Errorf("%q is not a duration such as 500ms or 10s", text)
	}
	if parsed > MaxDuration {
		return fmt.Errorf("got %s, want at most %v", text, MaxDuration)
	}
	*d = Duration(parsed)
	return nil
}

// Bytes is a size in bytes that a file can give with a unit, such as 8GiB.
type Bytes int64

// String returns b in the unit that gives the smallest whole number, such as 320MiB or 10MB.
func (b Bytes) String() string {
	n := int64(b)
	suffix := ""
	for _, u := range byteUnits {
		if int64(b)%u.bytes == 0 && int64(b)/u.bytes < n {
			n = int64(b) / u.bytes
			suffix = u.suffix
		}
	}
	return strconv.FormatInt(n, 10) + suffix
}

// MarshalText returns the same text as String.
func (b Bytes) MarshalText() ([]byte, error) { return []byte(b.String()), nil }

// UnmarshalText parses a size in the syntax of ParseBytes.
func (b *Bytes) UnmarshalText(text []byte) error {
	n, err := ParseBytes(string(text))
	if err != nil {
		return err
	}
	*b = Bytes(n)
	return nil
}

// byteUnits lists the units in which a size is printed.
var byteUnits = []struct {
	suffix string
	bytes  int64
}{
	{"KiB", 1 << 10}, {"MiB", 1 << 20}, {"GiB", 1 << 30}, {"TiB", 1 << 40},
	{"kB", 1e3}, {"MB", 1e6}, {"GB", 1e9}, {"TB", 1e12},
}

var (
	sizeSyntax      = regexp.MustCompile(`(?i)^\s*(\d+|\d*\.\d+)\s*(?:([kmgt])(i?))?(b|bytes?)?\s*$`)
	perSecondSuffix = regexp.MustCompile(`(?i)\s*(/\s*s(ec)?|ps)\s*$`)
	// bitUnit matches Mbit, Mb and Gib, and any b without an i in a rate, as in kb/s.
	bitUnit = regexp.MustCompile(`((?i:bits?)|[KMGT]i?b)\s*(/s)?$|[^iI]b/s$`)

	errBitUnit = errors.New("the unit may mean bits; give bytes with a capital B, as in MB or MiB")
)

// ParseBytes parses a size such as 4096, 64KiB, 100 kB or 1.5g, and rounds it down to whole bytes.
//
//   - kB means 1,000 bytes.
//   - KiB, Ki and K mean 1,024 bytes, as K does for dd and the JVM.
//   - The prefixes M, G and T follow the same rules.
//
// Case is ignored, except that a unit of bits, such as Mb, is an error.
func ParseBytes(text string) (int64, error) {
	if bitUnit.MatchString(text) {
		return 0, fmt.Errorf("got %q: %w", text, errBitUnit)
	}
	m := sizeSyntax.FindStringSubmatch(text)
	if m == nil {
		return 0, sizeSyntaxError(text)
	}
	// For example, "1.5GiB" gives "1.5", "g", "i" and "B".
	number, prefix, binaryMark, unit := m[1], strings.ToLower(m[2]), m[3], m[4]
	if prefix == "" && strings.Contains(number, ".") { // a fraction of a byte
		return 0, sizeSyntaxError(text)
	}
	base := int64(1024)
	if binaryMark == "" && unit != "" { // kB, but not KiB, Ki or K
		base = 1000
	}
	size, _ := new(big.Rat).SetString(number) // exact, unlike a float64; sizeSyntax has validated it
	exponent := slices.Index([]string{"", "k", "m", "g", "t"}, prefix)
	for range exponent {
		size.Mul(size, big.NewRat(base, 1))
	}
	n := new(big.Int).Quo(size.Num(), size.Denom())
	if !n.IsInt64() {
		return 0, fmt.Errorf("size %q is too large for a 64-bit integer", text)
	}
	return n.Int64(), nil
}

func sizeSyntaxError(text string) error {
	return fmt.Errorf("%q is not a size such as 1024, 64KiB or 1.5GB", text)
}

// ParseByteRate parses a size per second, such as 100KB/s or 1.5 GiB/s; see ParseBytes. In a rate,
// kb and mb are errors too, because they often mean bits.
func ParseByteRate(text string) (int64, error) {
	size := perSecondSuffix.ReplaceAllString(text, "")
	normalized := size + "/s" // bitUnit knows only this spelling, not "/sec" or "ps"
	hasSuffix := size != text
	switch {
	case bitUnit.MatchString(normalized):
		return 0, fmt.Errorf("got %q: %w", text, errBitUnit)
	case !hasSuffix:
		return 0, fmt.Errorf("%q is not a rate such as 50MB/s", text)
	}
	return ParseBytes(size)
}
