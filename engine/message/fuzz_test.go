package message

import (
	"bytes"
	"fmt"
	"reflect"
	"strings"
	"testing"
)

// The seeds in testdata/fuzz are the format's test vectors, both intact and corrupted.

// Check must not panic on any input, and every record that it accepts must be fully valid.
func FuzzCheck(f *testing.F) {
	f.Fuzz(func(t *testing.T, b []byte, checksum uint8, position int64, blankSize int64) {
		o := CheckOptions{
			Checksum: Checksum(checksum % 3), Position: position >= 0, PhysicalOffset: position, BlankSize: blankSize,
		}
		size, kind, err := Check(b, o)
		var both Record
		if again, bothErr := CheckRecord(&both, b, o); again != kind || fmt.Sprint(bothErr) != fmt.Sprint(err) {
			t.Fatalf("checked: %v, %v, with decoding: %v, %v", kind, err, again, bothErr)
		}
		var copied Record
		dst := make([]byte, len(b))
		again, copyErr := CopyRecord(&copied, dst, b, nil, o)
		if again != kind || fmt.Sprint(copyErr) != fmt.Sprint(err) || string(dst) != string(b) || !reflect.DeepEqual(copied, both) {
			t.Fatalf("checked: %v, %v, with a copy: %v, %v", kind, err, again, copyErr)
		}
		switch kind {
		case KindRecord:
			r, decodeErr := Decode(b)
			if !reflect.DeepEqual(r, both) {
				t.Fatalf("decoded %+v, when checked %+v", r, both)
			}
			if err != nil || decodeErr != nil || size != r.Size || size > len(b) {
				t.Fatalf("accepted %d bytes (%v), decoded %d (%v)", size, err, r.Size, decodeErr)
			}
			if o.Position && r.PhysicalOffset != position {
				t.Fatalf("accepted a record of %d at %d", r.PhysicalOffset, position)
			}
			if o.Checksum == ChecksumBody && len(r.Body) > 0 && Checksum32(r.Body) != r.BodyCRC {
				t.Fatal("accepted a wrong body CRC")
			}
			cut, _, err := Check(b[:size-1], o)
			if err == nil || cut != 0 {
				t.Fatalf("accepted without its last byte: %d, %v", cut, err)
			}
		case KindBlank:
			if !reflect.DeepEqual(both, Record{}) {
				t.Fatalf("a blank was decoded: %+v", both)
			}
			if size != 0 || err != nil {
				t.Fatalf("blank: %d, %v", size, err)
			}
		default:
			defect := defectOf(err)
			outOfRange := size < 0 || size > len(b)
			if defect == 0 || (size != 0) != (defect == DefectLength) || outOfRange {
				t.Fatalf("rejected: size %d, %v", size, err)
			}
		}
	})
}

// A record that decodes to a valid message must encode to the same bytes, apart from the checksum.
func FuzzDecode(f *testing.F) {
	f.Fuzz(func(t *testing.T, b []byte) {
		r, err := Decode(b)
		if err != nil {
			if defectOf(err) == 0 {
				t.Fatalf("error of another kind: %v", err)
			}
			return
		}
		m := r.Message()
		if len(m.Properties.Delete(PropertyRecordCRC)) < len(m.Properties) {
			return // Encode would omit this property
		}
		p, err := Prepare(&m, Limits{})
		if err != nil || p.Version != r.Version || p.SysFlag != r.SysFlag || p.BodyCRC != r.BodyCRC {
			return
		}
		again := make([]byte, p.Size)
		p.Encode(again, &m, r.QueueOffset, r.PhysicalOffset, r.StoreTimestamp)
		got, err := Decode(again)
		if err != nil || got.BornHost != r.BornHost || got.StoreHost != r.StoreHost {
			t.Fatalf("hosts %v %v, want %v %v (%v)", got.BornHost, got.StoreHost, r.BornHost, r.StoreHost, err)
		}
		// Decoding drops the upper 16 bits of a port, so restore them before comparing.
		want := bytes.Clone(b[:r.Size])
		clear(want[offBornHost+hostBytes(r.SysFlag, FlagBornHostV6)-4:][:2])
		clear(want[bytesBeforeBody(r.SysFlag)-afterHostsBytes-4:][:2])
		if !bytes.Equal(again, want) {
			t.Fatalf("\n got %x\nwant %x", again, want)
		}
	})
}

func FuzzProperties(f *testing.F) {
	f.Fuzz(func(t *testing.T, encoded []byte, name, value string) {
		p := Properties(encoded)
		before := string(p)
		model := readAll(p)
		if got, ok := p.Get(name); ok != (model[name] != "") || string(got) != model[name] {
			t.Fatalf("Get(%q) = %q, %v; want %q", name, got, ok, model[name])
		}
		for key := range p.Keys() {
			if len(key) == 0 || bytes.IndexByte(key, ' ') >= 0 {
				t.Fatalf("key %q", key)
			}
		}
		if value == "" {
			delete(model, name)
			p = p.Delete(name)
		} else {
			var err error
			if p, err = p.Set(name, value); err == nil {
				model[name] = value
			}
		}
		if got := readAll(p); len(got) != len(model) || got[name] != model[name] {
			t.Fatalf("%q reads as %v, want %v", p, got, model)
		}
		if string(encoded) != before {
			t.Fatalf("%q was changed to %q", before, encoded)
		}
	})
}

// ParseDelayLevels must either fail or return non-negative delays.
func FuzzDelayLevels(f *testing.F) {
	seeds := []string{DefaultDelayLevels, "1s", "9223372036854775807d", "-1s", "1 s", " ", "s", "１s", "1s  2s"}
	for _, s := range seeds {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		levels, err := ParseDelayLevels(s)
		if err != nil {
			return
		}
		if len(levels) != strings.Count(s, " ")+1 {
			t.Errorf("%q: %d levels", s, len(levels))
		}
		for i, ms := range levels {
			if ms < 0 {
				t.Errorf("%q: level %d takes %d ms", s, i+1, ms)
			}
		}
	})
}
