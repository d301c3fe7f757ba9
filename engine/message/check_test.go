package message

import (
	"bytes"
	"encoding/binary"
	"math"
	"strings"
	"testing"
)

// Field offsets in the test vector, a 115-byte record with IPv4 hosts and a 5-byte body.
const (
	vectorBodyLen  = 84
	vectorBody     = 88
	vectorTopicLen = 93
	vectorPropsLen = 95
	vectorProps    = 97
)

func TestCheck_ReportsTheFailedStep(t *testing.T) {
	be := binary.BigEndian
	for _, c := range []struct {
		name    string
		change  func(b []byte) []byte
		options CheckOptions
		defect  Defect // 0 if the record is valid
		size    int
	}{
		{"intact", func(b []byte) []byte { return b }, CheckOptions{}, 0, 115},
		{"nothing", func(b []byte) []byte { return nil }, CheckOptions{}, DefectHeader, 0},
		{"4 bytes", func(b []byte) []byte { return b[:4] }, CheckOptions{}, DefectHeader, 0},
		{"size without magic", func(b []byte) []byte { return b[:7] }, CheckOptions{}, DefectHeader, 0},
		{"truncated by one byte", func(b []byte) []byte { return b[:114] }, CheckOptions{}, DefectBounds, 0},
		{
			"huge size",
			func(b []byte) []byte { be.PutUint32(b, math.MaxInt32); return b },
			CheckOptions{}, DefectBounds, 0,
		},
		{
			"negative size",
			func(b []byte) []byte { be.PutUint32(b, 0x80000000); return b },
			CheckOptions{}, DefectField, 0,
		},
		{"size 0 with magic", func(b []byte) []byte { be.PutUint32(b, 0); return b }, CheckOptions{}, DefectField, 0},
		{
			"size 0 with magic and no body",
			func(b []byte) []byte { be.PutUint32(b, 0); clear(b[vectorBodyLen:]); return b },
			CheckOptions{}, DefectField, 0,
		},
		{"zeros", func(b []byte) []byte { clear(b); return b }, CheckOptions{}, DefectUnwritten, 0},
		{"magic", func(b []byte) []byte { b[7]++; return b }, CheckOptions{}, DefectMagic, 0},
		{"header only", func(b []byte) []byte { be.PutUint32(b, 40); return b[:40] }, CheckOptions{}, DefectField, 0},
		{
			"header too short for its IPv6 flags",
			func(b []byte) []byte { be.PutUint32(b, 90); b[39] = 0x30; return b[:90] },
			CheckOptions{}, DefectField, 0,
		},
		{"body CRC field", func(b []byte) []byte { b[8] ^= 1; return b }, CheckOptions{}, DefectBodyCRC, 0},
		{"body byte", func(b []byte) []byte { b[vectorBody] ^= 1; return b }, CheckOptions{}, DefectBodyCRC, 0},
		{
			"negative body length",
			func(b []byte) []byte { be.PutUint32(b[vectorBodyLen:], 0xFFFFFFFF); return b },
			CheckOptions{}, DefectField, 0,
		},
		{
			"body length over the end",
			func(b []byte) []byte { be.PutUint32(b[vectorBodyLen:], 100); return b },
			CheckOptions{}, DefectField, 0,
		},
		{
			"body length up to the end",
			func(b []byte) []byte { be.PutUint32(b[vectorBodyLen:], 27); return b },
			CheckOptions{}, DefectField, 0,
		},
		{
			"negative topic length",
			func(b []byte) []byte { b[vectorTopicLen] = 0x80; return b },
			CheckOptions{}, DefectField, 0,
		},
		{
			"topic length over the end",
			func(b []byte) []byte { b[vectorTopicLen] = 127; return b },
			CheckOptions{}, DefectField, 0,
		},
		{
			"topic length up to the end",
			func(b []byte) []byte { b[vectorTopicLen] = 20; return b },
			CheckOptions{}, DefectField, 0,
		},
		{
			"negative properties length",
			func(b []byte) []byte { b[vectorPropsLen] = 0xFF; return b },
			CheckOptions{}, DefectField, 0,
		},
		{
			"properties length over the end",
			func(b []byte) []byte { b[vectorPropsLen+1]++; return b },
			CheckOptions{}, DefectField, 0,
		},
		{
			"properties length short",
			func(b []byte) []byte { b[vectorPropsLen+1]--; return b },
			CheckOptions{}, DefectLength, 115,
		},
		{
			"size larger than the parts",
			func(b []byte) []byte { be.PutUint32(b, 118); return append(b, 1, 2, 3) },
			CheckOptions{}, DefectLength, 118,
		},
		{
			"size smaller than the parts",
			func(b []byte) []byte { be.PutUint32(b, 100); return b },
			CheckOptions{}, DefectLength, 100,
		},
		{"trailing bytes", func(b []byte) []byte { return append(b, 1, 2, 3) }, CheckOptions{}, 0, 115},
		{"position", func(b []byte) []byte { return b }, CheckOptions{Position: true, PhysicalOffset: 0}, 0, 115},
		{
			"another position",
			func(b []byte) []byte { return b },
			CheckOptions{Position: true, PhysicalOffset: 1 << 40}, DefectPosition, 0,
		},
		{
			"no record CRC",
			func(b []byte) []byte { return b },
			CheckOptions{Checksum: ChecksumRecord}, DefectRecordCRC, 0,
		},
	} {
		b := c.change(fromHex(t, vectorV1))
		size, kind, err := Check(b, c.options)
		if size != c.size || defectOf(err) != c.defect || (kind == KindRecord) != (c.defect == 0) {
			t.Errorf("%s: Check = %d, %d, %v; want %d, defect %v", c.name, size, kind, err, c.size, c.defect)
		}
		if (c.defect == 0) != (err == nil) {
			t.Errorf("%s: error %v", c.name, err)
		}
		if err != nil && !strings.HasPrefix(err.Error(), "invalid record: ") {
			t.Errorf("%s: message %q", c.name, err)
		}
	}
}

func TestCheck_RecognizesBlankRecords(t *testing.T) {
	rest := bytes.Repeat([]byte{0x5A}, 1000) // the padding may hold any bytes
	PutBlank(rest, len(rest))
	for _, o := range []CheckOptions{
		{},
		{BlankSize: 1000},
		{Position: true, PhysicalOffset: 5, Checksum: ChecksumRecord},
	} {
		if size, kind, err := Check(rest, o); size != 0 || kind != KindBlank || err != nil {
			t.Errorf("%+v: Check = %d, %d, %v", o, size, kind, err)
		}
	}
	if size, magic, err := RecordSize(rest); size != 1000 || magic != MagicBlank || err != nil {
		t.Errorf("RecordSize = %d, %#x, %v", size, magic, err)
	}
	if _, _, err := Check(rest, CheckOptions{BlankSize: 999}); defectOf(err) != DefectBlank {
		t.Errorf("a blank that does not fill the file: %v", err)
	}
	if _, _, err := Check(rest[:999], CheckOptions{}); defectOf(err) != DefectBounds {
		t.Errorf("a blank that reaches over the end: %v", err)
	}
	if _, err := Decode(rest); defectOf(err) != DefectMagic {
		t.Errorf("a blank decoded as a record: %v", err)
	}
	if _, kind, err := Check(rest[:BlankBytes], CheckOptions{}); kind != KindInvalid || err == nil {
		t.Errorf("a blank of 1000 bytes in 8: %v, %v", kind, err)
	}
	PutBlank(rest[:BlankBytes], BlankBytes)
	if _, kind, err := Check(rest[:BlankBytes], CheckOptions{BlankSize: BlankBytes}); kind != KindBlank || err != nil {
		t.Errorf("the smallest blank: %v, %v", kind, err)
	}
}

// A log holds records with and without a record CRC if the option was changed.
func TestCheck_StrongestPrefersTheRecordCRC(t *testing.T) {
	for _, c := range []struct {
		appendCRC bool
		corrupt   int // index of the byte to corrupt; -1 for none
		defect    Defect
	}{
		{false, -1, 0},
		{false, vectorBody, DefectBodyCRC},
		{false, vectorProps, 0},
		{true, -1, 0},
		{true, vectorBody, DefectBodyCRC},
		{true, vectorProps, DefectRecordCRC},
	} {
		b := mustEncode(t, vectorMessage(), Limits{AppendCRC: c.appendCRC}, 7, 0, vectorStoreMs)
		if c.corrupt >= 0 {
			b[c.corrupt] ^= 1
		}
		if _, _, err := Check(b, CheckOptions{Checksum: ChecksumStrongest}); defectOf(err) != c.defect {
			t.Errorf("record CRC %v, byte %d corrupt: %v, want defect %v", c.appendCRC, c.corrupt, err, c.defect)
		}
	}
}

// apache/rocketmq#467: recovery skipped a corrupt record at the end of the log instead of
// truncating there, and a message was lost.
func TestCheck_ReturnsNoSizeForACorruptBody(t *testing.T) {
	intact := fromHex(t, vectorV1)
	for i := vectorBody; i < vectorBody+5; i++ {
		for bit := range 8 {
			b := bytes.Clone(intact)
			b[i] ^= 1 << bit
			size, kind, err := Check(append(b, intact...), CheckOptions{})
			if size != 0 || kind != KindInvalid || defectOf(err) != DefectBodyCRC {
				t.Errorf("byte %d bit %d: Check = %d, %d, %v", i, bit, size, kind, err)
			}
		}
	}
}

// apache/rocketmq#10017: stale records passed the magic number and checksum checks and were
// replayed.
func TestCheck_RejectsWrongPhysicalOffset(t *testing.T) {
	const home = 3*65536 + 96
	b := mustEncode(t, vectorMessage(), Limits{AppendCRC: true}, 7, home, vectorStoreMs)
	for _, checksum := range []Checksum{ChecksumBody, ChecksumRecord, ChecksumStrongest} {
		at := func(offset int64) error {
			_, _, err := Check(b, CheckOptions{Checksum: checksum, Position: true, PhysicalOffset: offset})
			return err
		}
		if err := at(home); err != nil {
			t.Errorf("checksum %d, at its own offset: %v", checksum, err)
		}
		for _, offset := range []int64{0, home - 1, home + 65536, home + 1<<32, -home} {
			if err := at(offset); defectOf(err) != DefectPosition {
				t.Errorf("checksum %d, at %d: %v, want %v", checksum, offset, err, DefectPosition)
			}
		}
	}
}

// etcd-io/etcd#5230: a partly written last record in a zero-filled file prevented startup. Any
// subset of the record's sectors may be on disk, with zeros in place of the others.
func TestCheck_RejectsTornRecords(t *testing.T) {
	const sector = 512
	for start := 0; start < sector; start += 7 { // position of the record within a sector
		m := vectorMessage()
		m.Body = bytes.Repeat([]byte("payload "), 65)
		m.Properties = Properties("KEYS\x01" + strings.Repeat("key ", 20) + "\x02TAGS\x01TAG1\x02")
		file := make([]byte, 4*sector)
		p, err := Prepare(m, Limits{AppendCRC: true})
		if err != nil {
			t.Fatal(err)
		}
		n := p.Encode(file[start:], m, 7, int64(start), vectorStoreMs)
		sectors := (start + n + sector - 1) / sector
		for kept := range 1<<sectors - 1 { // every subset except the complete one
			torn := make([]byte, len(file))
			for s := range sectors {
				if kept&(1<<s) != 0 {
					copy(torn[s*sector:(s+1)*sector], file[s*sector:])
				}
			}
			if bytes.Equal(torn, file) {
				continue // the lost sectors were zero anyway
			}
			checks := CheckOptions{Checksum: ChecksumRecord, Position: true, PhysicalOffset: int64(start)}
			_, kind, err := Check(torn[start:], checks)
			if kind != KindInvalid || err == nil {
				t.Errorf("record at %d, sectors %b of %d: accepted", start, kept, sectors)
			}
			// The body CRC alone is enough if the body is torn.
			_, _, err = Check(torn[start:], CheckOptions{})
			r, intact := Decode(torn[start:])
			if err == nil && (intact != nil || !bytes.Equal(r.Body, m.Body)) {
				t.Errorf("record at %d, sectors %b of %d: torn body accepted", start, kept, sectors)
			}
		}
	}
}

func TestCheckAndDecode_DoNotAllocate(t *testing.T) {
	b := mustEncode(t, vectorMessage(), Limits{AppendCRC: true}, 7, 0, vectorStoreMs)
	n := testing.AllocsPerRun(100, func() {
		if _, _, err := Check(b, CheckOptions{Checksum: ChecksumRecord}); err != nil {
			t.Error(err)
		}
		r, err := Decode(b)
		if err != nil || r.TagsCode(nil) != 2567159 {
			t.Error(err)
		}
		for range r.Properties.Keys() {
		}
	})
	if n != 0 {
		t.Errorf("%v allocations", n)
	}
}
