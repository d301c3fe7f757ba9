package torture

import (
	"bytes"
	"encoding/json"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"commitlab/engine"
)

var worker, oldWorker = workerOf(2, 0, 0), workerOf(1, 0, 0)

// goodRound returns a round without violations. Its single session stored four messages. The third
// is delayed, and the put of the fourth was in progress at the crash.
func goodRound() (l *ledger, records []storedRecord, h *history) {
	l = newLedger(9)
	q, schedule := engine.QueueName{Topic: "t", ID: 0}, engine.QueueName{Topic: "SCHEDULE_TOPIC_XXXX", ID: 0}
	l.add([]storedRecord{{ID: messageID{oldWorker, 0}, Kind: kindPlain, Queue: q, Size: 100}})
	records = []storedRecord{
		{ID: messageID{worker, 0}, Kind: kindPlain, Queue: q, Offset: 100, Size: 50, QueueOffset: 1},
		{ID: messageID{worker, 1}, Kind: kindPlain, Queue: q, Offset: 150, Size: 50, QueueOffset: 2},
		{ID: messageID{worker, 2}, Kind: kindScheduled, Queue: schedule, Offset: 200, Size: 60},
		{ID: messageID{worker, 3}, Kind: kindPlain, Queue: q, Offset: 260, Size: 40, QueueOffset: 3},
		{ID: messageID{worker, 2}, Kind: kindDelivered, Queue: q, Offset: 300, Size: 60, QueueOffset: 4, Source: 200},
	}
	h = &history{
		childSpec: childSpec{
			Round:     2,
			OptionSet: "async-msync",
			Session:   Session{Ending: endKill, Overrides: Overrides{DelayLevels: "0s"}},
		},
		asyncFlush: true,
		putStates: map[messageID]eventKind{
			{worker, 0}: putAcked,
			{worker, 1}: putAcked,
			{worker, 2}: putAcked,
			{worker, 3}: putStarted,
			{worker, 4}: putRejected,
		},
	}
	for _, r := range records[:3] {
		h.acks = append(h.acks, put{ID: r.ID, Offset: r.Offset, QueueOffset: r.QueueOffset, Size: r.Size})
	}
	return l, records, h
}

// Each case changes one thing in a correct round and expects either a specific violation or none.
func TestCompareWithPuts_ReportsEachKindOfViolation(t *testing.T) {
	// next returns a record that follows the last one in the round.
	next := func(id messageID) storedRecord {
		return storedRecord{
			ID:          id,
			Kind:        kindPlain,
			Queue:       engine.QueueName{Topic: "t", ID: 0},
			Offset:      360,
			Size:        50,
			QueueOffset: 5,
		}
	}
	lost := func(r []storedRecord) []storedRecord { return r[:1] }
	for name, c := range map[string]struct {
		change func(l *ledger, records []storedRecord, h *history) []storedRecord
		want   string // expected violation, or empty for none
	}{
		"none": {func(_ *ledger, r []storedRecord, _ *history) []storedRecord { return r }, ""},
		"lost": {func(_ *ledger, r []storedRecord, _ *history) []storedRecord { return lost(r) },
			"message 1 of worker 64 is lost"},
		"unflushed messages lost in a power failure": {func(_ *ledger, r []storedRecord, h *history) []storedRecord {
			h.Session, h.flushedEnd = Session{Ending: endPowerFailure}, 150
			return lost(r)
		}, ""},
		"flushed message lost in a power failure": {func(_ *ledger, r []storedRecord, h *history) []storedRecord {
			h.Session, h.flushedEnd = Session{Ending: endPowerFailure}, 200
			return lost(r)
		}, "message 1 of worker 64 is lost"},
		"lost in a transient buffer": {func(_ *ledger, r []storedRecord, h *history) []storedRecord {
			h.usesBuffers, h.committedEnd = true, 150
			return lost(r)
		}, ""},
		"lost after a clean shutdown": {func(_ *ledger, r []storedRecord, h *history) []storedRecord {
			h.usesBuffers, h.finishedCleanly = true, true
			return lost(r)
		}, "message 1 of worker 64 is lost"},
		"lost although its put waited for the sync": {func(_ *ledger, r []storedRecord, h *history) []storedRecord {
			h.Session, h.syncedPutEnd = Session{Ending: endPowerFailure}, 200
			return lost(r)
		}, "message 1 of worker 64 is lost"},
		"gap": {func(_ *ledger, r []storedRecord, h *history) []storedRecord {
			h.Session = Session{Ending: endPowerFailure}
			return slices.Delete(r, 0, 1)
		}, "survived, but the earlier message 0 of worker 64"},
		"twice": {func(_ *ledger, r []storedRecord, _ *history) []storedRecord { return append(r, next(r[3].ID)) },
			"message 3 of worker 64 is stored twice, at log offsets 260 and 360"},
		"duplicate from an earlier round": {
			func(l *ledger, r []storedRecord, _ *history) []storedRecord { return append(r, next(l.Records[0].ID)) },
			"message 0 of worker 32 is stored twice, at log offsets 0 and 360"},
		"lost message reappears in a later round": {func(_ *ledger, r []storedRecord, _ *history) []storedRecord {
			return append(r, next(messageID{oldWorker, 7}))
		},
			"message 7 of worker 32 was put in test round 1, but first appeared in the store (at log offset 360)"},
		"never sent": {func(_ *ledger, r []storedRecord, _ *history) []storedRecord {
			return append(r, next(messageID{worker, 9}))
		},
			"message 9 of worker 64 is stored at log offset 360, but was never put"},
		"rejected": {func(_ *ledger, r []storedRecord, _ *history) []storedRecord {
			return append(r, next(messageID{worker, 4}))
		},
			"but its put was rejected"},
		"moved": {func(_ *ledger, r []storedRecord, _ *history) []storedRecord {
			r[1].Offset = 155
			return r
		}, "message 1 of worker 64 was acknowledged at log offset 150, but is stored at 155"},
		"queue offset assigned twice": {func(_ *ledger, r []storedRecord, _ *history) []storedRecord {
			r[3].QueueOffset = 2
			return r
		}, "has queue offset 2 in queue {t 0}, want 3"},
		"queue offset from an earlier round reused": {func(_ *ledger, r []storedRecord, h *history) []storedRecord {
			r[0].QueueOffset, h.acks[0].QueueOffset = 0, 0
			return r
		}, "has queue offset 0 in queue {t 0}, want 1"},
		"queue offset differs from the acknowledgement": {func(_ *ledger, r []storedRecord, h *history) []storedRecord {
			h.acks[1].QueueOffset = 7
			return r
		}, "was acknowledged with size 50 and queue offset 7"},
		"delivered twice": {func(_ *ledger, r []storedRecord, _ *history) []storedRecord {
			twice := r[4]
			twice.Offset, twice.QueueOffset = 360, 5
			return append(r, twice)
		}, "message 2 of worker 64 is stored twice, at log offsets 300 and 360"},
		"delivered early": {func(_ *ledger, r []storedRecord, h *history) []storedRecord {
			h.finishedCleanly, h.Session.Overrides.DelayLevels, r[4].StoreMs = true, "2s", 1000
			return r
		}, "message 2 of worker 64 at log offset 300 was delivered 1000 ms early"},
		"delivered from the wrong record": {func(_ *ledger, r []storedRecord, _ *history) []storedRecord {
			r[4].Source = 150
			return r
		}, "is not at the stated source offset 150"},
	} {
		t.Run(name, func(t *testing.T) {
			l, records, h := goodRound()
			var v violations
			compareWithPuts(&v, l, c.change(l, records, h), []*history{h})
			found := strings.Join(v, "\n")
			if (c.want == "") != (found == "") || !strings.Contains(found, c.want) {
				t.Errorf("got violations %q, want %q", found, c.want)
			}
		})
	}
}

// Messages that a later session recovered must survive that session's crash too.
func TestCompareWithPuts_RequiresRecoveredMessagesToSurvive(t *testing.T) {
	for recovered, want := range map[int64]int{-1: 0, 150: 0, 260: 2} {
		l, records, h := goodRound()
		h.Session = Session{Ending: endPowerFailure}
		var v violations
		powerFails := childSpec{Round: 2, SessionIndex: 1, Session: Session{Ending: endPowerFailure}}
		compareWithPuts(&v, l, records[:1], []*history{h, {childSpec: powerFails, recoveredEnd: recovered}})
		if len(v) != want {
			t.Errorf("recovered up to offset %d: got violations %q, want %d of them", recovered, v, want)
		}
	}
}

func TestCompareWithPuts_MeasuresLoss(t *testing.T) {
	l, records, h := goodRound()
	h.Session, h.flushedEnd = Session{Ending: endPowerFailure}, 120
	lost := compareWithPuts(new(violations), l, records[:1], []*history{h})[0]
	if lost != 2 {
		t.Errorf("%d messages are lost, want 2", lost)
	}
}

func TestViolations_ListIsBounded(t *testing.T) {
	var v violations
	for range 3 * maxListed {
		v.failf("again")
	}
	if l := v.truncated(); len(l) != maxListed+1 || l[maxListed] != "and 40 more" {
		t.Errorf("got %q, want the first violations and a count of the rest", l)
	}
}

func TestLedger_RoundTrips(t *testing.T) {
	path := filepath.Join(t.TempDir(), "ledger")
	want, records, _ := goodRound()
	want.Min = 100
	want.add(records)
	if err := want.write(path); err != nil {
		t.Fatal(err)
	}
	got, err := readLedger(path)
	if err != nil {
		t.Fatal(err)
	}
	sameRecords := slices.Equal(got.Records, want.Records) && maps.Equal(got.indexByID, want.indexByID)
	if got.Seed != 9 || got.Min != 100 || !sameRecords {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
	if err := os.Truncate(path, 100); err != nil {
		t.Fatal(err)
	}
	if _, err := readLedger(path); err == nil || errors.Is(err, ErrDirectory) {
		t.Errorf("reading a truncated ledger returned %v, want a decoding error", err)
	}
}

// Each event must be a single write, so that a crashing child process leaves no partial event.
func TestReporter_WritesEachEventAtomically(t *testing.T) {
	for _, e := range []event{
		{Kind: putAcked, Puts: []put{
			{ID: messageID{1, 2}, Offset: 3, QueueOffset: 4, Size: 1 << 40},
			{ID: messageID{5, 6}},
		}},
		{Kind: watermarkMoved, Committed: 7, Flushed: 8},
		{Kind: violationFound, Text: "line\nline"},
		{Kind: killAnnounced},
	} {
		w := &countingWriter{}
		newReporter(w).report(e)
		var got event
		oneLineInOneWrite := w.n == 1 && bytes.Count(w.Bytes(), []byte("\n")) == 1
		if err := json.Unmarshal(w.Bytes(), &got); err != nil || !reflect.DeepEqual(got, e) || !oneLineInOneWrite {
			t.Errorf("got %+v, %v in %d writes, want %+v in one line and write", got, err, w.n, e)
		}
	}
}

// countingWriter is a buffer that counts the calls to Write.
type countingWriter struct {
	bytes.Buffer
	n int
}

func (w *countingWriter) Write(p []byte) (int, error) {
	w.n++
	return w.Buffer.Write(p)
}

func TestCompareWithPuts_AcceptsAPartOfABatchOnlyAfterAPowerFailure(t *testing.T) {
	stored, missing := put{ID: messageID{worker, 3}}, put{ID: messageID{worker, 5}}
	for name, c := range map[string]struct {
		batch  []put
		ending Ending
		valid  bool
	}{
		"beginning after a kill":          {[]put{stored, missing}, endKill, false},
		"beginning after a power failure": {[]put{stored, missing}, endPowerFailure, true},
		"end after a power failure":       {[]put{missing, stored}, endPowerFailure, false},
	} {
		l, records, h := goodRound()
		h.Session.Ending = c.ending
		h.addEvent(event{Kind: putStarted, Puts: c.batch}, nil)
		var v violations
		compareWithPuts(&v, l, records, []*history{h})
		if (len(v) == 0) != c.valid {
			t.Errorf("%s: violations %q", name, v)
		}
	}
}
