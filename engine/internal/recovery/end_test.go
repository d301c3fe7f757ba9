package recovery

import (
	"errors"
	"slices"
	"testing"

	"commitlab/engine/internal/commitlog"
)

var errTest = errors.New("bytes that the test calls bad")

// row returns a run of one queue's records between two log offsets. The first record's queue offset
// and store time are its log offset divided by ten.
func row(from, to int64, sealed bool) commitlog.Run {
	key := commitlog.QueueKey{Topic: "t"}
	r := commitlog.Run{From: from, To: to, Sealed: sealed, Queues: new(commitlog.QueueMap[commitlog.Span])}
	if to > from {
		r.Records = (to - from) / 10
		r.First = commitlog.RecordInfo{Queue: key, QueueOffset: from / 10, Queued: true, StoreMs: from / 10}
		r.LatestMs = to/10 - 1
		*r.Queues.Of(key.Topic, key.ID) = commitlog.Span{From: from, To: to, Next: to / 10}
	}
	if !sealed {
		r.Reason = errTest
	}
	return r
}

// scansOf returns scans of 100-byte files with the given runs.
func scansOf(runs ...[]commitlog.Run) (scans []commitlog.FileScan) {
	for i, r := range runs {
		scans = append(scans, commitlog.FileScan{Path: string(rune('a' + i)), Base: int64(i) * 100, End: int64(i+1) * 100, Runs: r})
	}
	return scans
}

func rows(r ...commitlog.Run) []commitlog.Run { return r }

// Invalid bytes are either a torn tail or corruption, and corruption is handled according to the
// policy.
func TestFindEnd_DistinguishesTornTailFromCorruption(t *testing.T) {
	type corruption struct{ at, next int64 }
	full := rows(row(0, 90, true))
	stale := row(150, 170, false)
	stale.First.StoreMs = 3
	stale.First.QueueOffset = 50
	used := row(150, 170, false)
	used.First.QueueOffset = 2
	for _, c := range []struct {
		name       string
		scans      []commitlog.FileScan
		history    commitlog.History
		torn       int64       // expected end if there is no corruption
		corruption *corruption // expected corruption
		ranges     commitlog.Ranges
		skipEnd    int64
	}{
		{"an empty log", nil, commitlog.History{Durable: -1}, 0, nil, nil, 0},
		{"all files are missing", nil, commitlog.History{Dir: "log", Durable: 150}, 0, &corruption{0, -1}, nil, 0},
		{"all records are valid", scansOf(full, rows(row(100, 130, false))), commitlog.History{Durable: 130}, 130, nil, nil, 130},
		{"the last file is full", scansOf(full), commitlog.History{Durable: 100}, 100, nil, nil, 100},
		{"a torn tail", scansOf(full, rows(row(100, 130, false))), commitlog.History{Durable: 120}, 130, nil, nil, 130},
		{"valid records after a torn tail that were never durable",
			scansOf(full, rows(row(100, 130, false), row(150, 170, false))), commitlog.History{Durable: 130}, 130, nil, nil, 130},
		{"corruption, records after",
			scansOf(full, rows(row(100, 130, false), row(150, 170, false))), commitlog.History{Durable: 160}, 0, &corruption{130, 150}, commitlog.Ranges{{From: 130, To: 150}}, 170},
		{"corruption of the last durable record",
			scansOf(full, rows(row(100, 130, false))), commitlog.History{Durable: 140}, 0, &corruption{130, -1}, commitlog.Ranges{{From: 130, To: 140}}, 140},
		{"corruption at the start of a file",
			scansOf(full, rows(row(100, 100, false)), rows(row(200, 250, false))), commitlog.History{Durable: 250}, 0, &corruption{100, 200}, commitlog.Ranges{{From: 100, To: 200}}, 250},
		{"corruption of a blank",
			scansOf(rows(row(0, 80, false)), rows(row(100, 150, false))), commitlog.History{Durable: 150}, 0, &corruption{80, 100}, commitlog.Ranges{{From: 80, To: 100}}, 150},
		{"two corrupt ranges",
			scansOf(rows(row(0, 20, false), row(40, 80, true)), rows(row(100, 110, false), row(130, 150, false))), commitlog.History{Durable: 150},
			0, &corruption{20, 40}, commitlog.Ranges{{From: 20, To: 40}, {From: 110, To: 130}}, 150},
		{"files are missing at the end", scansOf(full), commitlog.History{Durable: 150}, 0, &corruption{100, -1}, nil, 100},
		{"the clock was set back before the corruption",
			scansOf(rows(row(0, 90, true)), rows(row(100, 130, false), stale)), commitlog.History{Durable: 170}, 0, &corruption{130, 150}, commitlog.Ranges{{From: 130, To: 150}}, 170},

		{"by time: nothing after", scansOf(full, rows(row(100, 130, false))), commitlog.History{Durable: -1, Clean: true}, 130, nil, nil, 130},
		{"by time: a durable record after",
			scansOf(full, rows(row(100, 130, false), row(150, 170, false))), commitlog.History{Durable: -1, DurableMs: 16}, 0, &corruption{130, 150}, commitlog.Ranges{{From: 130, To: 150}}, 170},
		{"by time: the record after may have been durable",
			scansOf(full, rows(row(100, 130, false), row(150, 170, false))), commitlog.History{Durable: -1, DurableMs: 15}, 0, &corruption{130, 150}, commitlog.Ranges{{From: 130, To: 150}}, 170},
		{"by time: nothing was ever durable",
			scansOf(full, rows(row(100, 130, false), row(150, 170, false))), commitlog.History{Durable: -1}, 130, nil, nil, 130},
		{"by time: clean shutdown, a record after",
			scansOf(full, rows(row(100, 130, false), row(150, 170, false))), commitlog.History{Durable: -1, Clean: true}, 0, &corruption{130, 150}, commitlog.Ranges{{From: 130, To: 150}}, 170},
		{"by time: clean shutdown, an older record after", scansOf(full, rows(row(100, 130, false), stale)), commitlog.History{Durable: -1, Clean: true}, 130, nil, nil, 130},
		{"by time: clean shutdown, a record whose queue offset was reused", scansOf(full, rows(row(100, 130, false), used)), commitlog.History{Durable: -1, Clean: true}, 130, nil, nil, 130},
		{"by time: the older record is not the last evidence",
			scansOf(full, rows(row(100, 130, false), stale), rows(row(200, 230, false))), commitlog.History{Durable: -1, Clean: true},
			0, &corruption{130, 200}, commitlog.Ranges{{From: 130, To: 200}}, 230},
		{"by time: a blank alone is no evidence", scansOf(full, rows(row(100, 130, false)), rows(row(200, 200, true))), commitlog.History{Durable: -1, Clean: true}, 130, nil, nil, 130},
	} {
		e, err := FindEnd(c.scans, c.history, Reject)
		var d *commitlog.CorruptionError
		switch {
		case c.corruption == nil:
			if err != nil || e.Offset != c.torn || len(e.Skipped)+len(e.Corruptions) > 0 {
				t.Errorf("%s: ends at %d, skipped %v, %v; want the end at %d", c.name, e.Offset, e.Skipped, err, c.torn)
			}
		case !errors.As(err, &d) || d.Offset != c.corruption.at || d.NextValid != c.corruption.next || d.File == "":
			t.Errorf("%s: got %v, want corruption at %d, a record at %d", c.name, err, c.corruption.at, c.corruption.next)
		}
		e, err = FindEnd(c.scans, c.history, Truncate)
		end := c.torn
		if c.corruption != nil {
			end = c.corruption.at
		}
		if err != nil || e.Offset != end || len(e.Skipped) > 0 || len(e.Corruptions) != min(len(e.Corruptions), 1) || (len(e.Corruptions) == 1) != (c.corruption != nil) {
			t.Errorf("%s, truncate: ends at %d, skipped %v, corruptions %v, %v; want the end at %d", c.name, e.Offset, e.Skipped, e.Corruptions, err, end)
		}
		e, err = FindEnd(c.scans, c.history, Skip)
		if err != nil || e.Offset != c.skipEnd || !slices.Equal(e.Skipped, c.ranges) {
			t.Errorf("%s, skip: ends at %d, skipped %v, %v; want the end at %d, skipped %v", c.name, e.Offset, e.Skipped, err, c.skipEnd, c.ranges)
		}
		if c.corruption == nil || c.skipEnd == c.corruption.at {
			continue
		}
		// A range that has been skipped is no longer reported as corruption under any policy.
		h := c.history
		h.Skipped = e.Skipped
		for _, policy := range []string{Reject, Skip, Truncate} {
			again, err := FindEnd(c.scans, h, policy)
			if err != nil || again.Offset != e.Offset || !slices.Equal(again.Skipped, e.Skipped) || len(again.Corruptions) > 0 {
				t.Errorf("%s, %s after it was skipped: ends at %d, skipped %v, corruptions %v, %v", c.name, policy, again.Offset, again.Skipped, again.Corruptions, err)
			}
		}
	}
}

func TestFindEnd_DerivesNextQueueOffsetFromKeptRecords(t *testing.T) {
	scans := scansOf(rows(row(0, 90, true)), rows(row(100, 130, false), row(150, 170, false)))
	for policy, want := range map[string]int64{Skip: 17, Truncate: 13} {
		e, err := FindEnd(scans, commitlog.History{Durable: 170}, policy)
		if got := e.Queues[commitlog.QueueKey{Topic: "t"}].Next; err != nil || got != want {
			t.Errorf("%s: next queue offset %d, %v; want %d", policy, got, err, want)
		}
	}
}
