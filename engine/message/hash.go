package message

import (
	"unicode/utf16"
	"unicode/utf8"
)

// text is UTF-8 text held in a string or a byte slice.
type text interface{ ~string | ~[]byte }

// StringHash returns the value of Java's String.hashCode for s: h = 31*h + c over the UTF-16 code
// units of s, in 32-bit arithmetic.
//
// Each byte of invalid UTF-8 is hashed as U+FFFD. Java decodes such bytes differently, which is why
// [Prepare] rejects them.
func StringHash[T text](s T) int32 { return int32(extendHash(0, s)) }

// KeyHash returns the hash under which the key index stores a message key. It is the absolute value
// of the [StringHash] of "topic#key", or 0 if that hash is math.MinInt32.
func KeyHash[T, K text](topic T, key K) int32 {
	h := extendHash(0, topic)
	h = 31*h + '#'
	return nonNegative(extendHash(h, key))
}

// TagsIndexHash returns the hash under which RocketMQ 5.4 and later store a record's tags in the
// key index. It is computed like [KeyHash], from "topic#T#tags". The tags value is not split.
func TagsIndexHash[T, K text](topic T, tags K) int32 {
	h := extendHash(0, topic)
	h = extendHash(h, "#T#")
	return nonNegative(extendHash(h, tags))
}

// nonNegative returns the absolute value of a hash taken as an int32, or 0 for math.MinInt32.
func nonNegative(hash uint32) int32 {
	h := int32(hash)
	return max(h, -h, 0) // negating math.MinInt32 overflows and stays negative
}

// extendHash takes the Java string hash h of some text, and returns the hash of that text followed
// by s. Java computes h = 31*h + c for each UTF-16 code unit c, so s is converted from UTF-8 along
// the way.
func extendHash[T text](h uint32, s T) uint32 {
	const (
		pow8         = 31 * 31 * 31 * 31 * 31 * 31 * 31 * 31 % (1 << 32) // eight steps of 31*h
		nonASCIIBits = 0x8080808080808080
	)
	for i := 0; i < len(s); {
		if i+8 <= len(s) { // fast path: eight ASCII characters in a single load
			word := uint64(s[i]) | uint64(s[i+1])<<8 | uint64(s[i+2])<<16 | uint64(s[i+3])<<24 |
				uint64(s[i+4])<<32 | uint64(s[i+5])<<40 | uint64(s[i+6])<<48 | uint64(s[i+7])<<56
			if word&nonASCIIBits == 0 {
				h = pow8*h + hashASCII(word)
				i += 8
				continue
			}
		}
		c := s[i]
		if c < utf8.RuneSelf {
			h = 31*h + uint32(c)
			i++
			continue
		}
		var char [utf8.UTFMax]byte // DecodeRune needs bytes, but s may be a string
		n := copy(char[:], s[i:])
		r, size := utf8.DecodeRune(char[:n])
		if utf16.RuneLen(r) == 2 { // a surrogate pair
			high, low := utf16.EncodeRune(r)
			h = 31*h + uint32(high)
			h = 31*h + uint32(low)
		} else {
			h = 31*h + uint32(r)
		}
		i += size
	}
	return h
}

// hashASCII returns the Java string hash of eight ASCII characters packed into word, with the first
// character in the lowest byte.
//
// It uses the rule hash(xy) = hash(x)*31^len(y) + hash(y) to join adjacent pieces in three steps.
// The hashes of one step lie side by side in a uint64, so one multiplication serves them all:
//
//	word     a b c d e f g h   8 bits each
//	pairs    ab  cd  ef  gh    16 bits each; a hash needs at most 12, so none overflows
//	halves   abcd    efgh      32 bits each; a hash needs at most 22
//	result   abcdefgh
func hashASCII(word uint64) uint32 {
	const (
		evenBytes = 0x00FF00FF00FF00FF
		evenPairs = 0x0000FFFF0000FFFF
		pow2      = 31 * 31
		pow4      = pow2 * pow2
	)
	pairs := (word&evenBytes)*31 + (word>>8)&evenBytes
	halves := (pairs&evenPairs)*pow2 + (pairs>>16)&evenPairs
	return uint32(halves)*pow4 + uint32(halves>>32)
}
