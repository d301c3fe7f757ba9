package study

import (
	endian "encoding/binary"
	"os"
	"path/filepath"
	"reflect"
	"testing"
	"unicode/utf16"
)

func TestLoad_AcceptsByteOrderMarks(t *testing.T) {
	const text = "name: marked\r\ndoc: 5 µs\r\nconfigs: [{name: tuned}]\r\n"
	want, err := Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	wide := func(order endian.AppendByteOrder) (b []byte) {
		for _, unit := range utf16.Encode([]rune("\ufeff" + text)) {
			b = order.AppendUint16(b, unit)
		}
		return b
	}
	for encoding, content := range map[string][]byte{
		"UTF-8": []byte("\ufeff" + text), "UTF-16LE": wide(endian.LittleEndian), "UTF-16BE": wide(endian.BigEndian),
	} {
		path := filepath.Join(t.TempDir(), "study.yaml")
		if err := os.WriteFile(path, content, 0o666); err != nil {
			t.Fatal(err)
		}
		want.Dir = filepath.Dir(path)
		if got, err := Load(path); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, %v, want %+v", encoding, got, err, want)
		}
	}
}
