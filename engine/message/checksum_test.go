package message

import (
	"encoding/binary"
	"hash/crc32"
	"testing"
)

func TestChecksum32_ClearsTheTopBit(t *testing.T) {
	for s, want := range map[string]uint32{"123456789": 0x4BF43926, "": 0, "hello": 0x3610A686} {
		if got := Checksum32([]byte(s)); got != want {
			t.Errorf("Checksum32(%q) = %#x, want %#x", s, got, want)
		}
	}
}

func TestRecordCRC_StoresLeastSignificantDigitFirst(t *testing.T) {
	for crc, want := range map[uint32]string{
		1015130025: "__CRC32#\x015200315101\x02",
		7:          "__CRC32#\x017000000000\x02",
		0x7FFFFFFF: "__CRC32#\x017463847412\x02",
	} {
		got := make([]byte, crcPropertyBytes)
		putRecordCRC(got, crc)
		if string(got) != want {
			t.Errorf("%d: %q, want %q", crc, got, want)
		}
		if back, ok := parseRecordCRC(got); !ok || back != int64(crc) {
			t.Errorf("%q reads as %d, %v", got, back, ok)
		}
	}
	for _, s := range []string{
		"",
		"__CRC32#\x01520031510\x02",
		"__CRC32#\x0152003151 1\x02",
		"__CRC32#\x015200315101\x01",
		"__CRC32!\x015200315101\x02",
	} {
		if crc, ok := parseRecordCRC([]byte(s)); ok {
			t.Errorf("%q reads as %d", s, crc)
		}
	}
}

func TestHeaderCRC_MatchesCRC32(t *testing.T) {
	for _, words := range [][2]uint32{{0, 0}, {1 << 20, V1.magic()}, {1<<31 - 1, V2.magic()}} {
		b := binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(nil, words[0]), words[1])
		if got, want := headerCRC(words[0], words[1]), crc32.ChecksumIEEE(b); got != want {
			t.Errorf("size %d, magic %#x: %#x, want %#x", words[0], words[1], got, want)
		}
	}
}
