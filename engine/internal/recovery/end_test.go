package recovery

import (
	"errors"
	"slices"
	"testing"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/logscan"
	"commitlab/engine/internal/queuemap"
)

var errTest = errors.New("bytes that the test calls bad")

// row returns a run of one queue's records between two log offsets. The first record's queue offset
// and store time are its log offset divided by ten.
func row(from, to int64, toFileEnd bool) logscan.Run {
	key := queuemap.Key{Topic: "t"}
	r := logscan.Run{From: from, To: to, ReachesFileEnd: toFileEnd, Queues: new(queuemap.Map[logscan.Span])}
	if to > from {
		r.RecordCount = (to - from) / 10
		r.First = logscan.RecordInfo{Queue: key, QueueOffset: from / 10, Queued: true, StoreMs: from / 10}
		r.LatestMs = to/10 - 1
		*r.Queues.GetOrAdd(key.Topic, key.ID) = logscan.Span{From: from, To: to, NextQueueOffset: to / 10}
	}
	if !toFileEnd {
		r.StopReason = errTest
	}
	return r
}

// scansOf returns scans of 100-byte files with the given runs.
func scansOf(runs ...[]logscan.Run) (scans []logscan.FileScan) {
	for i, r := range runs {
		base := int64(i) * 100
		path := string(rune('a' + i))
		scans = append(scans, logscan.FileScan{Path: path, Base: base, End: base + 100, ValidRuns: r})
	}
	return scans
}

func rows(r ...logscan.Run) []logscan.Run { return r }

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
		scans      []logscan.FileScan
		history    logscan.History
		torn       int64       // expected end if there is no corruption
		corruption *corruption // expected corruption
		ranges     commitlog.Ranges
		skipEnd    int64
	}{
		{
			name:    "an empty log",
			history: logscan.History{DurableOffset: -1},
		},
		{
			name:       "all files are missing",
			history:    logscan.History{Dir: "log", DurableOffset: 150},
			corruption: &corruption{0, -1},
		},
		{
			name:    "all records are valid",
			scans:   scansOf(full, rows(row(100, 130, false))),
			history: logscan.History{DurableOffset: 130},
			torn:    130,
			skipEnd: 130,
		},
		{
			name:    "the last file is full",
			scans:   scansOf(full),
			history: logscan.History{DurableOffset: 100},
			torn:    100,
			skipEnd: 100,
		},
		{
			name:    "a torn tail",
			scans:   scansOf(full, rows(row(100, 130, false))),
			history: logscan.History{DurableOffset: 120},
			torn:    130,
			skipEnd: 130,
		},
		{
			name:    "valid records after a torn tail that were never durable",
			scans:   scansOf(full, rows(row(100, 130, false), row(150, 170, false))),
			history: logscan.History{DurableOffset: 130},
			torn:    130,
			skipEnd: 130,
		},
		{
			name:       "corruption, records after",
			scans:      scansOf(full, rows(row(100, 130, false), row(150, 170, false))),
			history:    logscan.History{DurableOffset: 160},
			corruption: &corruption{130, 150},
			ranges:     commitlog.Ranges{{From: 130, To: 150}},
			skipEnd:    170,
		},
		{
			name:       "corruption of the last durable record",
			scans:      scansOf(full, rows(row(100, 130, false))),
			history:    logscan.History{DurableOffset: 140},
			corruption: &corruption{130, -1},
			ranges:     commitlog.Ranges{{From: 130, To: 140}},
			skipEnd:    140,
		},
		{
			name:       "corruption at the start of a file",
			scans:      scansOf(full, rows(row(100, 100, false)), rows(row(200, 250, false))),
			history:    logscan.History{DurableOffset: 250},
			corruption: &corruption{100, 200},
			ranges:     commitlog.Ranges{{From: 100, To: 200}},
			skipEnd:    250,
		},
		{
			name:       "corruption of a blank",
			scans:      scansOf(rows(row(0, 80, false)), rows(row(100, 150, false))),
			history:    logscan.History{DurableOffset: 150},
			corruption: &corruption{80, 100},
			ranges:     commitlog.Ranges{{From: 80, To: 100}},
			skipEnd:    150,
		},
		{
			name: "two corrupt ranges",
			scans: scansOf(
				rows(row(0, 20, false), row(40, 80, true)),
				rows(row(100, 110, false), row(130, 150, false)),
			),
			history:    logscan.History{DurableOffset: 150},
			corruption: &corruption{20, 40},
			ranges:     commitlog.Ranges{{From: 20, To: 40}, {From: 110, To: 130}},
			skipEnd:    150,
		},
		{
			name:       "files are missing at the end",
			scans:      scansOf(full),
			history:    logscan.History{DurableOffset: 150},
			corruption: &corruption{100, -1},
			skipEnd:    100,
		},
		{
			name:       "the clock was set back before the corruption",
			scans:      scansOf(rows(row(0, 90, true)), rows(row(100, 130, false), stale)),
			history:    logscan.History{DurableOffset: 170},
			corruption: &corruption{130, 150},
			ranges:     commitlog.Ranges{{From: 130, To: 150}},
			skipEnd:    170,
		},

		{
			name:    "by time: nothing after",
			scans:   scansOf(full, rows(row(100, 130, false))),
			history: logscan.History{DurableOffset: -1, CleanShutdown: true},
			torn:    130,
			skipEnd: 130,
		},
		{
			name:       "by time: a durable record after",
			scans:      scansOf(full, rows(row(100, 130, false), row(150, 170, false))),
			history:    logscan.History{DurableOffset: -1, DurableMs: 16},
			corruption: &corruption{130, 150},
			ranges:     commitlog.Ranges{{From: 130, To: 150}},
			skipEnd:    170,
		},
		{
			name:       "by time: the record after may have been durable",
			scans:      scansOf(full, rows(row(100, 130, false), row(150, 170, false))),
			history:    logscan.History{DurableOffset: -1, DurableMs: 15},
			corruption: &corruption{130, 150},
			ranges:     commitlog.Ranges{{From: 130, To: 150}},
			skipEnd:    170,
		},
		{
			name:    "by time: nothing was ever durable",
			scans:   scansOf(full, rows(row(100, 130, false), row(150, 170, false))),
			history: logscan.History{DurableOffset: -1},
			torn:    130,
			skipEnd: 130,
		},
		{
			name:       "by time: clean shutdown, a record after",
			scans:      scansOf(full, rows(row(100, 130, false), row(150, 170, false))),
			history:    logscan.History{DurableOffset: -1, CleanShutdown: true},
			corruption: &corruption{130, 150},
			ranges:     commitlog.Ranges{{From: 130, To: 150}},
			skipEnd:    170,
		},
		{
			name:    "by time: clean shutdown, an older record after",
			scans:   scansOf(full, rows(row(100, 130, false), stale)),
			history: logscan.History{DurableOffset: -1, CleanShutdown: true},
			torn:    130,
			skipEnd: 130,
		},
		{
			name:    "by time: clean shutdown, a record whose queue offset was reused",
			scans:   scansOf(full, rows(row(100, 130, false), used)),
			history: logscan.History{DurableOffset: -1, CleanShutdown: true},
			torn:    130,
			skipEnd: 130,
		},
		{
			name:       "by time: the older record is not the last evidence",
			scans:      scansOf(full, rows(row(100, 130, false), stale), rows(row(200, 230, false))),
			history:    logscan.History{DurableOffset: -1, CleanShutdown: true},
			corruption: &corruption{130, 200},
			ranges:     commitlog.Ranges{{From: 130, To: 200}},
			skipEnd:    230,
		},
		{
			name:    "by time: a blank alone is no evidence",
			scans:   scansOf(full, rows(row(100, 130, false)), rows(row(200, 200, true))),
			history: logscan.History{DurableOffset: -1, CleanShutdown: true},
			torn:    130,
			skipEnd: 130,
		},
	} {
		e, err := FindEnd(c.scans, c.history, Reject)
		var d *commitlog.CorruptionError
		switch {
		case c.corruption == nil:
			if err != nil || e.Offset != c.torn || len(e.Skipped)+len(e.Corruptions) > 0 {
				t.Errorf("%s: ends at %d, skipped %v, %v; want the end at %d", c.name, e.Offset, e.Skipped, err, c.torn)
			}
		case !errors.As(err, &d) || d.Offset != c.corruption.at || d.NextValid != c.corruption.next || d.File == "":
			t.Errorf("%s: got %v, want corruption at %d, a record at %d",
				c.name, err, c.corruption.at, c.corruption.next)
		}
		e, err = FindEnd(c.scans, c.history, Truncate)
		end := c.torn
		corruptions := 0
		if c.corruption != nil {
			end = c.corruption.at
			corruptions = 1
		}
		if err != nil || e.Offset != end || len(e.Skipped) > 0 || len(e.Corruptions) != corruptions {
			t.Errorf("%s, truncate: ends at %d, skipped %v, corruptions %v, %v; want the end at %d",
				c.name, e.Offset, e.Skipped, e.Corruptions, err, end)
		}
		e, err = FindEnd(c.scans, c.history, Skip)
		if err != nil || e.Offset != c.skipEnd || !slices.Equal(e.Skipped, c.ranges) {
			t.Errorf("%s, skip: ends at %d, skipped %v, %v; want the end at %d, skipped %v",
				c.name, e.Offset, e.Skipped, err, c.skipEnd, c.ranges)
		}
		if c.corruption == nil || c.skipEnd == c.corruption.at {
			continue
		}
		// A range that has been skipped is no longer reported as corruption under any policy.
		h := c.history
		h.Skipped = e.Skipped
		for _, policy := range []string{Reject, Skip, Truncate} {
			again, err := FindEnd(c.scans, h, policy)
			same := again.Offset == e.Offset && slices.Equal(again.Skipped, e.Skipped)
			if err != nil || !same || len(again.Corruptions) > 0 {
				t.Errorf("%s, %s after it was skipped: ends at %d, skipped %v, corruptions %v, %v",
					c.name, policy, again.Offset, again.Skipped, again.Corruptions, err)
			}
		}
	}
}

func TestFindEnd_DerivesNextQueueOffsetFromKeptRecords(t *testing.T) {
	scans := scansOf(rows(row(0, 90, true)), rows(row(100, 130, false), row(150, 170, false)))
	for policy, want := range map[string]int64{Skip: 17, Truncate: 13} {
		e, err := FindEnd(scans, logscan.History{DurableOffset: 170}, policy)
		if got := e.QueueSpans[queuemap.Key{Topic: "t"}].NextQueueOffset; err != nil || got != want {
			t.Errorf("%s: next queue offset %d, %v; want %d", policy, got, err, want)
		}
	}
}
