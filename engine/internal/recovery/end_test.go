package recovery

import (
	"errors"
	"slices"
	"testing"

	"commitlab/engine/internal/commitlog"
)

var errTest = errors.New("bytes that the test calls bad")

// row is a row of records of one queue: from and to are log offsets, the first
// record has the queue offset and store time of its place divided by ten.
func row(from, to int64, sealed bool) commitlog.Run {
	key := commitlog.QueueKey{Topic: "t"}
	r := commitlog.Run{From: from, To: to, Sealed: sealed, Queues: new(commitlog.QueueMap[commitlog.Span])}
	if to > from {
		r.Records = (to - from) / 10
		r.First = commitlog.Place{Queue: key, QueueOffset: from / 10, Queued: true, StoreMs: from / 10}
		r.LatestMs = to/10 - 1
		*r.Queues.Of(key.Topic, key.ID) = commitlog.Span{From: from, To: to, Next: to / 10}
	}
	if !sealed {
		r.Reason = errTest
	}
	return r
}

// scansOf are scans of files of 100 bytes, each with its runs.
func scansOf(runs ...[]commitlog.Run) (scans []commitlog.FileScan) {
	for i, r := range runs {
		scans = append(scans, commitlog.FileScan{Path: string(rune('a' + i)), Base: int64(i) * 100, End: int64(i+1) * 100, Runs: r})
	}
	return scans
}

func rows(r ...commitlog.Run) []commitlog.Run { return r }

// Goal: bytes that are no record are the torn tail of the log, or damage, which is
// treated by the policy. Method: one table of scans, without
// a disk.
func TestFindEndTellsATornTailFromDamage(t *testing.T) {
	type damage struct{ at, behind int64 }
	full := rows(row(0, 90, true))
	stale := row(150, 170, false)
	stale.First.StoreMs = 3
	stale.First.QueueOffset = 50
	used := row(150, 170, false)
	used.First.QueueOffset = 2
	for _, c := range []struct {
		name    string
		scans   []commitlog.FileScan
		history commitlog.History
		torn    int64   // the end, if it is one
		damage  *damage // else
		ranges  commitlog.Ranges
		skipEnd int64
	}{
		{"an empty log", nil, commitlog.History{Durable: -1}, 0, nil, nil, 0},
		{"all files are missing", nil, commitlog.History{Dir: "log", Durable: 150}, 0, &damage{0, -1}, nil, 0},
		{"all is sound", scansOf(full, rows(row(100, 130, false))), commitlog.History{Durable: 130}, 130, nil, nil, 130},
		{"the last file is full", scansOf(full), commitlog.History{Durable: 100}, 100, nil, nil, 100},
		{"a torn tail", scansOf(full, rows(row(100, 130, false))), commitlog.History{Durable: 120}, 130, nil, nil, 130},
		{"sound records behind a torn tail that were never durable",
			scansOf(full, rows(row(100, 130, false), row(150, 170, false))), commitlog.History{Durable: 130}, 130, nil, nil, 130},
		{"damage, records behind",
			scansOf(full, rows(row(100, 130, false), row(150, 170, false))), commitlog.History{Durable: 160}, 0, &damage{130, 150}, commitlog.Ranges{{From: 130, To: 150}}, 170},
		{"damage of the last durable record",
			scansOf(full, rows(row(100, 130, false))), commitlog.History{Durable: 140}, 0, &damage{130, -1}, commitlog.Ranges{{From: 130, To: 140}}, 140},
		{"damage at the start of a file",
			scansOf(full, rows(row(100, 100, false)), rows(row(200, 250, false))), commitlog.History{Durable: 250}, 0, &damage{100, 200}, commitlog.Ranges{{From: 100, To: 200}}, 250},
		{"damage of a blank",
			scansOf(rows(row(0, 80, false)), rows(row(100, 150, false))), commitlog.History{Durable: 150}, 0, &damage{80, 100}, commitlog.Ranges{{From: 80, To: 100}}, 150},
		{"two damages",
			scansOf(rows(row(0, 20, false), row(40, 80, true)), rows(row(100, 110, false), row(130, 150, false))), commitlog.History{Durable: 150},
			0, &damage{20, 40}, commitlog.Ranges{{From: 20, To: 40}, {From: 110, To: 130}}, 150},
		{"files are missing at the end", scansOf(full), commitlog.History{Durable: 150}, 0, &damage{100, -1}, nil, 100},
		{"the clock was set back before the damage",
			scansOf(rows(row(0, 90, true)), rows(row(100, 130, false), stale)), commitlog.History{Durable: 170}, 0, &damage{130, 150}, commitlog.Ranges{{From: 130, To: 150}}, 170},

		{"by time: nothing behind", scansOf(full, rows(row(100, 130, false))), commitlog.History{Durable: -1, Clean: true}, 130, nil, nil, 130},
		{"by time: a durable record behind",
			scansOf(full, rows(row(100, 130, false), row(150, 170, false))), commitlog.History{Durable: -1, DurableMs: 16}, 0, &damage{130, 150}, commitlog.Ranges{{From: 130, To: 150}}, 170},
		{"by time: the record behind may have been durable",
			scansOf(full, rows(row(100, 130, false), row(150, 170, false))), commitlog.History{Durable: -1, DurableMs: 15}, 0, &damage{130, 150}, commitlog.Ranges{{From: 130, To: 150}}, 170},
		{"by time: nothing was ever durable",
			scansOf(full, rows(row(100, 130, false), row(150, 170, false))), commitlog.History{Durable: -1}, 130, nil, nil, 130},
		{"by time: closed in order, a record behind",
			scansOf(full, rows(row(100, 130, false), row(150, 170, false))), commitlog.History{Durable: -1, Clean: true}, 0, &damage{130, 150}, commitlog.Ranges{{From: 130, To: 150}}, 170},
		{"by time: closed in order, an older record behind", scansOf(full, rows(row(100, 130, false), stale)), commitlog.History{Durable: -1, Clean: true}, 130, nil, nil, 130},
		{"by time: closed in order, a record whose place was given again", scansOf(full, rows(row(100, 130, false), used)), commitlog.History{Durable: -1, Clean: true}, 130, nil, nil, 130},
		{"by time: the older record is not the last evidence",
			scansOf(full, rows(row(100, 130, false), stale), rows(row(200, 230, false))), commitlog.History{Durable: -1, Clean: true},
			0, &damage{130, 200}, commitlog.Ranges{{From: 130, To: 200}}, 230},
		{"by time: a blank alone is no evidence", scansOf(full, rows(row(100, 130, false)), rows(row(200, 200, true))), commitlog.History{Durable: -1, Clean: true}, 130, nil, nil, 130},
	} {
		e, err := FindEnd(c.scans, c.history, Refuse)
		var d *commitlog.CorruptionError
		switch {
		case c.damage == nil:
			if err != nil || e.Offset != c.torn || len(e.Skipped)+len(e.Corruptions) > 0 {
				t.Errorf("%s: ends at %d, skipped %v, %v; want the end at %d", c.name, e.Offset, e.Skipped, err, c.torn)
			}
		case !errors.As(err, &d) || d.Offset != c.damage.at || d.Behind != c.damage.behind || d.File == "":
			t.Errorf("%s: got %v, want damage at %d, a record at %d", c.name, err, c.damage.at, c.damage.behind)
		}
		e, err = FindEnd(c.scans, c.history, Truncate)
		end := c.torn
		if c.damage != nil {
			end = c.damage.at
		}
		if err != nil || e.Offset != end || len(e.Skipped) > 0 || len(e.Corruptions) != min(len(e.Corruptions), 1) || (len(e.Corruptions) == 1) != (c.damage != nil) {
			t.Errorf("%s, truncate: ends at %d, skipped %v, damages %v, %v; want the end at %d", c.name, e.Offset, e.Skipped, e.Corruptions, err, end)
		}
		e, err = FindEnd(c.scans, c.history, Skip)
		if err != nil || e.Offset != c.skipEnd || !slices.Equal(e.Skipped, c.ranges) {
			t.Errorf("%s, skip: ends at %d, skipped %v, %v; want the end at %d, skipped %v", c.name, e.Offset, e.Skipped, err, c.skipEnd, c.ranges)
		}
		if c.damage == nil || c.skipEnd == c.damage.at {
			continue
		}
		// Once skipped, the same is no damage any more, whatever the policy.
		h := c.history
		h.Skipped = e.Skipped
		for _, policy := range []string{Refuse, Skip, Truncate} {
			again, err := FindEnd(c.scans, h, policy)
			if err != nil || again.Offset != e.Offset || !slices.Equal(again.Skipped, e.Skipped) || len(again.Corruptions) > 0 {
				t.Errorf("%s, %s after it was skipped: ends at %d, skipped %v, damages %v, %v", c.name, policy, again.Offset, again.Skipped, again.Corruptions, err)
			}
		}
	}
}

func TestTheNextQueueOffsetIsThatOfWhatIsKept(t *testing.T) {
	scans := scansOf(rows(row(0, 90, true)), rows(row(100, 130, false), row(150, 170, false)))
	for policy, want := range map[string]int64{Skip: 17, Truncate: 13} {
		e, err := FindEnd(scans, commitlog.History{Durable: 170}, policy)
		if got := e.Queues[commitlog.QueueKey{Topic: "t"}].Next; err != nil || got != want {
			t.Errorf("%s: next queue offset %d, %v; want %d", policy, got, err, want)
		}
	}
}
