package message

import (
	"bytes"
	"testing"
)

var strongest = CheckOptions{Checksum: ChecksumStrongest}

// Each change leaves the other bytes intact. Some destroy the record CRC, and others its mark.
func TestCheck_FindsAnyChangeOfARecordWithRequiredCRC(t *testing.T) {
	for _, properties := range []string{"", "KEYS\x01k\x02price\x01EUR100\x02"} {
		m := vectorMessage()
		m.Properties = Properties(properties)
		record := mustEncode(t, m, Limits{AppendCRC: true}, 7, 0, vectorStoreMs)
		markAt := bytes.Index(record, []byte(crcMark))
		wantInvalid := func(what string, at int, change func(b []byte)) {
			b := bytes.Clone(record)
			change(b[at:])
			if _, kind, _ := Check(b, strongest); kind != KindInvalid && !bytes.Equal(b, record) {
				t.Errorf("%s at byte %d of %q was not found", what, at, record)
			}
		}
		for at := range record {
			for bit := range 8 {
				wantInvalid("a flipped bit", at, func(b []byte) { b[0] ^= 1 << bit })
			}
			// What destroys both the mark and the CRC leaves a record that never had them.
			if at < markAt || at >= markAt+len(crcMark) {
				wantInvalid("zeros to the end", at, func(b []byte) { clear(b) })
				wantInvalid("text to the end", at, func(b []byte) { copy(b, bytes.Repeat([]byte("x"), len(b))) })
			}
		}
	}
}

func TestRecordCRC_KeepsEveryGroupOfDigits(t *testing.T) {
	b := make([]byte, crcPropertyBytes)
	for group := range uint32(1e4) {
		want := group%21*1e8 + (9999-group)*1e4 + group
		putRecordCRC(b, want)
		if got, ok := parseRecordCRC(b); !ok || got != int64(want) {
			t.Fatalf("%d became %q", want, b)
		}
	}
}

func TestCheck_VerifiesTheRecordCRCOfRocketMQ(t *testing.T) {
	b := fromHex(t, vectorCRC)
	if _, _, err := Check(b, strongest); err != nil {
		t.Fatal(err)
	}
	b[vectorProps] ^= 1
	if _, _, err := Check(b, strongest); defectOf(err) != DefectRecordCRC {
		t.Errorf("got %v, want a wrong record CRC", err)
	}
}

// A broker that adds no record CRC copies that of the original message like any other property.
func TestCheck_AcceptsARecordCRCThatRocketMQHasCopied(t *testing.T) {
	const placeholder, copied = "__XXXXX#", "__XXXXX#\x011234567890\x02" // Encode would drop the real name
	for _, properties := range []string{
		"KEYS\x01k\x02" + copied + "REAL_QID\x010\x02",
		copied + "UNIQ_KEY\x010A00\x02",
		"RETRY_TOPIC\x01orders\x02KEYS\x01k\x02" + copied,
	} {
		m := vectorMessage()
		m.Properties = Properties(properties)
		b := mustEncode(t, m, Limits{}, 7, 0, vectorStoreMs)
		b = bytes.Replace(b, []byte(placeholder), []byte(PropertyRecordCRC), 1)
		if _, _, err := Check(b, strongest); err != nil {
			t.Errorf("%q: %v", properties, err)
		}
		b[vectorBody] ^= 1
		if _, _, err := Check(b, strongest); defectOf(err) != DefectBodyCRC {
			t.Errorf("%q with a changed body: got %v, want a wrong body CRC", properties, err)
		}
	}
}
