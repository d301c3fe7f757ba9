package commitlog

import (
	"bytes"
	"strings"
	"testing"

	"commitlab/engine/message"
)

const lightProperties = message.PropertyLightQueues + "\x01%LMQ%a\x02" + message.PropertyLightOffsets + "\x017\x02"

// tornWithLast reports whether a record counts as torn when its last n bytes start a new sector and
// are zero.
func tornWithLast(properties string, n int) bool {
	rec := message.Record{Topic: []byte("t"), Properties: bytes.Clone([]byte(properties))}
	clear(rec.Properties[len(properties)-n:])
	return isTorn(&rec, int64(sectorBytes+n))
}

// apache/rocketmq#8350
func TestCheckTorn_IgnoresOnlyThePaddingOfLightRecords(t *testing.T) {
	const padding = 20
	for _, filler := range []string{"\x00", "x"} {
		padded := lightProperties + strings.Repeat(filler, padding)
		for n := 1; n < len(padded); n++ {
			if got, want := tornWithLast(padded, n), n > padding; got != want {
				t.Errorf("padding of %q, last %d bytes unwritten: torn %v, want %v", filler, n, got, want)
			}
		}
	}
	const crc = message.PropertyRecordCRC + "\x010123456789\x02"
	for _, own := range []string{lightProperties, lightProperties + crc, "KEYS\x01a\x02" + crc} {
		for n := 1; n < len(own); n++ {
			// If only the CRC is lost, and all of it, the message is intact and looks like a padded
			// record.
			if want := own != lightProperties+crc || n != len(crc); tornWithLast(own, n) != want {
				t.Errorf("%q, last %d bytes unwritten: torn %v, want %v", own, n, !want, want)
			}
		}
	}
}
