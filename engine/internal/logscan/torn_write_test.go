package logscan

import (
	"bytes"
	"strings"
	"testing"

	"commitlab/engine/message"
)

// tornWithLast reports whether a record counts as torn when its last n bytes start a new sector and
// are zero.
func tornWithLast(properties string, n int) bool {
	rec := message.Record{Topic: []byte("t"), Properties: bytes.Clone([]byte(properties))}
	clear(rec.Properties[len(properties)-n:])
	return isTorn(&rec, int64(sectorBytes+n))
}

func TestCheckTorn_FindsUnwrittenProperties(t *testing.T) {
	const properties = "KEYS\x01a\x02" + message.PropertyRecordCRC + "\x010123456789\x02"
	for n := 1; n < len(properties); n++ {
		if !tornWithLast(properties, n) {
			t.Errorf("last %d bytes unwritten: not torn", n)
		}
	}
}

// apache/rocketmq#8350
func TestCheckTorn_IgnoresThePaddingOfLightRecords(t *testing.T) {
	padding := strings.Repeat("\x00", 20)
	if tornWithLast(message.PropertyLightQueues+"\x01%LMQ%a\x02"+padding, len(padding)) {
		t.Error("the record counts as torn, so Open would truncate it instead of rejecting it")
	}
}
