package scenario

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	. "commitlab/engine"
	"commitlab/engine/audit"
	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
)

// The record is recent, so nothing suggests that it came from the disk. The options of the reader
// differ from those that wrote it.
func TestRead_ReportsAChangeOfAnyByteOfARecord(t *testing.T) {
	t.Parallel()
	for name, o := range map[string]Options{
		"default":       {},
		"mapped":        {ColdRead: ColdFault},
		"old":           {ColdAfterBytes: 1},
		"appendCRC=off": {DisableAppendCRC: true},
	} {
		t.Run(name, func(t *testing.T) {
			first, second := keyedMessage("t", "", "first", "pay 100"), keyedMessage("t", "", "second", "pay 100")
			second.Properties, _ = second.Properties.Set("price", "EUR100")
			dir, records := scratch(t), []stored(nil)
			if o.DisableAppendCRC {
				dir, records = written(t, small(Options{}), false, first, second)
			}
			s := openUnaudited(t, dir, small(o), "the test corrupts it")
			if records == nil {
				records = append(records, asStored(first, put(t, s, first)), asStored(second, put(t, s, second)))
			}
			settled(t, s)

			victim, path := records[1], filepath.Join(layoutOf(s).CommitLogDir(), segment.FileName(0))
			file, err := os.ReadFile(path)
			noErrors(t, err)
			for at := victim.offset; at < victim.offset+int64(victim.size); at++ {
				overwrite(t, path, at, []byte{file[at] ^ 1})
				batch, batchErr := tryGet(s, "t", 0, 0, 32, nil)
				if len(batch.Messages) != 1 || batchErr != nil {
					t.Errorf("byte %d: got %d messages and %v, want only the intact one", at, len(batch.Messages), batchErr)
				}
				batch.Release()
				_, getErr := tryGet(s, "t", 0, 1, 1, nil)
				_, queryErr := tryQuery(s, Query{Topic: "t", Key: "second", Limit: 1})
				_, atErr := s.At(victim.offset)
				if !isCorruption(getErr) || !isCorruption(queryErr) || !isCorruption(atErr) {
					t.Fatalf("byte %d: got %v from Get, %v from Query and %v from At", at, getErr, queryErr, atErr)
				}
				overwrite(t, path, at, file[at:at+1])
			}
		})
	}
}

func TestVerify_ReportsAChangedProperty(t *testing.T) {
	m := newMessage("t", 0, "pay")
	m.Properties, _ = m.Properties.Set("price", "EUR100")
	o := small(Options{})
	dir, _ := written(t, o, false, m, m)
	patch(t, dir, o.CommitLogFileBytes, 0, func(b []byte) { copy(b[bytes.Index(b, []byte("EUR100")):], "EUR101") })

	report, err := audit.Verify(t.Context(), dir, audit.Options{IndexSlots: o.IndexSlots, IndexItems: o.IndexItems})
	if err != nil || len(report.Faults) == 0 {
		t.Errorf("got the error %v and no fault", err)
	}
	if _, err := Open(dir, o); !isCorruption(err) {
		t.Errorf("Open: got %v, want a CorruptionError", err)
	}
}

func TestRead_HidesTheChecksumFromPrograms(t *testing.T) {
	s := openStore(t, scratch(t), small(Options{}))
	for _, properties := range []string{"", "KEYS\x01k\x02price\x01EUR100\x02"} {
		m := newMessage("t", 0, "pay")
		m.Properties = message.Properties(properties)
		first := put(t, s, m)
		view, err := s.At(first.PhysicalOffset)
		noErrors(t, err)
		original, err := view.CopyAndRelease()
		noErrors(t, err)
		forwarded := put(t, s, new(original.Message()))

		got := []string{string(original.Properties), read(t, s, forwarded.PhysicalOffset).properties}
		if !slices.Equal(got, []string{properties, properties}) || forwarded.Size != first.Size {
			t.Errorf("put %q in %d bytes, and got %q, forwarded in %d bytes", properties, first.Size, got, forwarded.Size)
		}
	}
}

// With a wrong tag in its queue entry, a filter would pass over the message without reading it.
func TestDispatch_StopsAtARecordThatChangedWhileItWaited(t *testing.T) {
	t.Parallel()
	s := openUnaudited(t, scratch(t), small(Options{Replicated: true}), "the test corrupts it")
	stored := put(t, s, keyedMessage("t", "paid", "key", "body"))
	path := filepath.Join(layoutOf(s).CommitLogDir(), segment.FileName(0))
	file, err := os.ReadFile(path)
	noErrors(t, err)
	overwrite(t, path, int64(bytes.Index(file, []byte("paid"))), []byte("q"))

	noErrors(t, s.Confirm(stored.End()))
	if err := s.Wait(t.Context(), "t", 0, 0); !errors.Is(err, ErrDispatchStopped) {
		t.Errorf("got %v, want ErrDispatchStopped", err)
	}
	_ = s.Close() // reports the same error
}
