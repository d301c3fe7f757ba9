package interop

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"strings"
	"testing"

	"commitlab/engine"
	"commitlab/engine/message"
)

// writeStore runs a script on a new store and closes the store. It returns the directory and the
// put results as JSON lines.
func writeStore(t *testing.T, script *Script) (dir string, results []byte) {
	t.Helper()
	dir = t.TempDir()
	var out bytes.Buffer
	e := json.NewEncoder(&out)
	s := open(t, dir, script)
	err := script.Apply(s, V5, func(r Result) error { return e.Encode(r) })
	if err := errors.Join(err, s.Close()); err != nil {
		t.Fatal(err)
	}
	return dir, out.Bytes()
}

// open opens a store with the file sizes of a script.
func open(t *testing.T, dir string, script *Script) *engine.Store {
	t.Helper()
	options := engine.Options{Logger: slog.New(slog.DiscardHandler), DisableAppendCRC: true} // for CompareBytes
	s, err := engine.Open(dir, script.Header.Options(options))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}

func dump(t *testing.T, s *engine.Store, r Release) string {
	t.Helper()
	var text strings.Builder
	if err := WriteDump(s, r, &text); err != nil {
		t.Fatal(err)
	}
	return text.String()
}

// A dump contains every message that was put, and dumping a store twice gives the same text.
func TestWriteDump_IsCompleteAndRepeatable(t *testing.T) {
	script := Generate(Spec{Seed: 5, Operations: 200})
	dir, results := writeStore(t, script)
	s := open(t, dir, script)
	text := dump(t, s, V5)
	want := 0
	for _, o := range script.Operations {
		want += len(o.Messages)
	}
	n, err := CheckAcknowledged(script, bytes.NewReader(results), strings.NewReader(text))
	if err != nil || n != want {
		t.Errorf("found %d messages, error %v; want %d", n, err, want)
	}
	c, err := CompareDumps(strings.NewReader(text), strings.NewReader(dump(t, s, V5)), V5)
	if err != nil || c.Lines != strings.Count(text, "\n") {
		t.Errorf("two dumps of one store: got %+v, error %v; want all %d lines to match",
			c, err, strings.Count(text, "\n"))
	}
	for _, kind := range []string{"log", "record", "queue", "message", "get", "time", "key"} {
		if !strings.Contains(text, `{"kind":"`+kind+`"`) {
			t.Errorf("the dump has no line of kind %s", kind)
		}
	}
	if strings.Contains(dump(t, s, V4), `{"kind":"time"`) {
		t.Error("the dump for RocketMQ 4 includes searches by time, which that release answers differently")
	}
}

func TestCheckAcknowledged_ReportsLostAndChangedMessages(t *testing.T) {
	script := Generate(Spec{Seed: 6, Operations: 60})
	dir, results := writeStore(t, script)
	s := open(t, dir, script)
	text := dump(t, s, V5)
	for name, change := range map[string]func(line string) string{
		"missing record": func(string) string { return "" },
		"body":           func(l string) string { return strings.Replace(l, `"bodyCrc":`, `"bodyCrc":1,"x":`, 1) },
		"flag":           func(l string) string { return strings.Replace(l, `"flag":`, `"flag":1`, 1) },
		"queue":          func(l string) string { return strings.Replace(l, `"queueId":`, `"queueId":1`, 1) },
		"property": func(l string) string {
			return strings.Replace(l, `"properties":{`, `"properties":{"x":"y",`, 1)
		},
		"born host": func(l string) string {
			return strings.Replace(l, `"bornHost":"`, `"bornHost":"00000000:1","x":"`, 1)
		},
		"born timestamp": func(l string) string { return strings.Replace(l, `"bornMs":`, `"bornMs":1`, 1) },
	} {
		lines := strings.SplitAfter(text, "\n")
		for i, line := range lines {
			// Change the first record with a nonzero checksum and a nonnegative flag, so that the
			// edits above produce a different, valid number.
			isRecord := strings.HasPrefix(line, `{"kind":"record"`)
			if isRecord && !strings.Contains(line, `"bodyCrc":0`) && !strings.Contains(line, `"flag":-`) {
				lines[i] = change(line)
				break
			}
		}
		_, err := CheckAcknowledged(script, bytes.NewReader(results), strings.NewReader(strings.Join(lines, "")))
		if !errors.Is(err, errLost) {
			t.Errorf("%s: got error %v, want errLost", name, err)
		}
	}
	rejected := strings.Replace(string(results), "PUT_OK", "MESSAGE_ILLEGAL", 1)
	if _, err := CheckAcknowledged(script, strings.NewReader(rejected), strings.NewReader(text)); err == nil {
		t.Error("CheckAcknowledged accepted the result of a rejected put")
	}
}

func TestCompareDumps_ReportsFirstDifference(t *testing.T) {
	a := `{"kind":"log","min":0,"end":5}` + "\n" + `{"kind":"queue","topic":"t","max":3}` + "\n"
	for name, c := range map[string]struct{ b, want string }{
		"value":     {strings.Replace(a, `"max":3`, `"max":4`, 1), "in line 2 "},
		"kind":      {strings.Replace(a, `"queue"`, `"key"`, 1), "in line 2 "},
		"shorter":   {a[:strings.Index(a, "\n")+1], "in line 2 "},
		"longer":    {a + "{}\n", "in line 3 "},
		"identical": {a, ""},
	} {
		_, err := CompareDumps(strings.NewReader(a), strings.NewReader(c.b), V4)
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}

// The only accepted difference is a known defect of RocketMQ 4.9: a queue entry of a delayed
// message that has no delivery time.
func TestCompareDumps_AcceptsMissingDeliveryTimeOnlyForV4(t *testing.T) {
	line := func(topic string, at, tagsCode int64) io.Reader {
		b, _ := json.Marshal(messageLine{
			queueHeader: queueHeader{Kind: "message", Topic: topic},
			QueueOffset: at,
			TagsCode:    tagsCode,
		})
		return bytes.NewReader(b)
	}
	const time = 1796013095474
	for name, c := range map[string]struct {
		topic    string
		at, code int64
		release  Release
		accepted bool
	}{
		"no time":       {message.ScheduleTopic, 1, 0, V4, true},
		"hash":          {message.ScheduleTopic, 1, -72057252, V4, true},
		"another time":  {message.ScheduleTopic, 1, time + 1, V4, false},
		"another topic": {"t", 1, 0, V4, false},
		"another entry": {message.ScheduleTopic, 2, 0, V4, false},
		"release 5":     {message.ScheduleTopic, 1, 0, V5, false},
	} {
		got, err := CompareDumps(line(c.topic, 1, time), line(c.topic, c.at, c.code), c.release)
		if (err == nil) != c.accepted || (got.MissingDeliveryTimes == 1) != c.accepted {
			t.Errorf("%s: got %+v, error %v; want accepted = %v", name, got, err, c.accepted)
		}
	}
}

func TestCheckAcknowledged_ChecksKeysAgainstTheScript(t *testing.T) {
	script, err := Steps("t/1/2")
	if err != nil {
		t.Fatal(err)
	}
	dir, results := writeStore(t, script)
	text := dump(t, open(t, dir, script), V5)
	for name, changed := range map[string]string{
		"not found":   strings.Replace(text, `"offsets":[0]`, `"offsets":[]`, 1),
		"found twice": strings.Replace(text, `"offsets":[0]`, `"offsets":[0,0]`, 1),
		"wrong key":   strings.Replace(text, `"key-1","offsets":[`, `"key-1","offsets":[0,`, 1),
	} {
		_, err := CheckAcknowledged(script, bytes.NewReader(results), strings.NewReader(changed))
		if !errors.Is(err, errLost) {
			t.Errorf("%s: got error %v, want errLost", name, err)
		}
	}
}
