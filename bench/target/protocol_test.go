package target

import (
	"bytes"
	"encoding/hex"
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// goldenPut is a put of one message, written out by hand from PROTOCOL.md.
const goldenPut = "0000000c" + "02" + "04" + "0001" + "00000003" + "00000004" +
	"0000000000000005" + "0000000000000006" + "0000000000000007" + "0000000000000008" +
	"01" + "02" + "00000003" + "6b" + "7467" + "616263"

func TestFrame_HasTheDocumentedBytes(t *testing.T) {
	message := Message{Key: []byte("k"), Tag: []byte("tg"), Body: []byte("abc")}
	want := Frame{
		Op: OpPut, Flags: Delayed, Count: 1, Queue: 3, ID: 4, Offset: 5, Position: 6, ServiceNs: 7, TimeNs: 8,
		Payload: message.Append(nil),
	}
	encoded := want.Append(nil)
	if got := hex.EncodeToString(encoded); got != goldenPut {
		t.Errorf("got  %s\nwant %s", got, goldenPut)
	}
	var got Frame
	if size, err := got.Decode(encoded); size != len(encoded) || err != nil || !cmp.Equal(got, want) {
		t.Errorf("decoded %d of %d bytes as %+v, error %v", size, len(encoded), got, err)
	}
}

// Any bytes are an error, an incomplete frame, or a frame that encodes to the same bytes. The same
// holds for the messages and records in its payload.
func FuzzFrame(f *testing.F) {
	put, _ := hex.DecodeString(goldenPut)
	f.Add(put)
	f.Add(put[:20])
	f.Add((&Frame{Op: OpGet, Payload: Record{Offset: 1, Body: []byte("abc")}.Append(nil)}).Append(nil))
	f.Add([]byte("a log line on standard output\n"))
	f.Fuzz(func(t *testing.T, b []byte) {
		var frame Frame
		size, err := frame.Decode(b)
		if err != nil && !errors.Is(err, ErrProtocol) {
			t.Fatal(err)
		}
		if err != nil || size > len(b) {
			return
		}
		if got := frame.Append(nil); !bytes.Equal(got, b[:size]) {
			t.Errorf("%x encodes to %x", b[:size], got)
		}
		m, rest, err := CutMessage(frame.Payload)
		if err == nil && !bytes.Equal(append(m.Append(nil), rest...), frame.Payload) {
			t.Errorf("the message %+v differs from %x", m, frame.Payload)
		}
		r, rest, err := CutRecord(frame.Payload)
		if err == nil && !bytes.Equal(append(r.Append(nil), rest...), frame.Payload) {
			t.Errorf("the record %+v differs from %x", r, frame.Payload)
		}
	})
}
