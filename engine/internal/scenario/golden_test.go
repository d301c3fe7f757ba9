package scenario

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"math"
	"os"
	"slices"
	"strings"
	"testing"

	. "commitlab/engine"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
)

// RocketMQ wrote the golden stores and recorded its own answers to reads from them. This store must
// give the same answers, except where RocketMQ's are wrong. The tests derive the correct answers
// from the records that RocketMQ listed, without using this store's code, and compare both stores
// with them. Each known RocketMQ deviation is named and counted.

// options returns the options with which the store was written.
func (g *golden) options() Options {
	return small(Options{
		CommitLogFileBytes:    g.meta.CommitLogFileSize,
		ConsumeQueueFileBytes: g.meta.ConsumeQueueFileSize,
		IndexSlots:            g.meta.HashSlots,
		IndexItems:            g.meta.IndexItems,
		OnCorruption:          CorruptionTruncate,
	})
}

// open opens the store with its delayed messages marked as delivered, so that the result does not
// depend on the current time.
func (g *golden) open(t testing.TB) *Store {
	t.Helper()
	g.deliver(t, g.dir)
	return openStore(t, g.dir, g.options())
}

// deliver marks the delayed messages of g as delivered in dir.
func (g *golden) deliver(t testing.TB, dir string) {
	t.Helper()
	delivered := storedir.DelayOffsets{}
	for _, q := range g.queues {
		if q.Topic == message.ScheduleTopic {
			delivered[int(q.QueueID)+1] = q.Max
		}
	}
	if err := storedir.Layout(dir).SaveDelayOffsets(delivered, 1, 1); err != nil {
		t.Fatal(err)
	}
}

// in returns the records of a queue, in order.
func (g *golden) in(topic string, id int32) (records []goldenRecord) {
	for _, r := range g.records {
		if r.Type == "message" && r.Topic == topic && r.QueueID == id {
			records = append(records, r)
		}
	}
	return records
}

// goldenNames lists the archives. Some are corrupt at the tail or in the middle. RocketMQ truncates
// the log there, and so does this store with CorruptionTruncate.
var goldenNames = []string{
	"clean", "clean-damaged-tail", "expired", "killed", "killed-damaged-middle",
	"v4.9.4-clean", "v4.9.4-clean-damaged-tail", "v4.9.4-expired", "v4.9.4-killed", "v4.9.4-killed-damaged-middle",
}

func TestGoldenStores_MatchRocketMQ(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for _, name := range goldenNames {
		t.Run(name, func(t *testing.T) {
			g := unpackGolden(t, name)
			s := g.open(t)
			t.Run("log", func(t *testing.T) { g.checkLog(t, s) })
			t.Run("queues", func(t *testing.T) { g.checkQueues(t, s, false) })
			t.Run("get", func(t *testing.T) { g.checkGets(t, s) })
			t.Run("byTime", func(t *testing.T) { g.checkByTime(t, s) })
			t.Run("query", func(t *testing.T) { g.checkQueries(t, s) })
			checkDerived(t, s)
			if t.Failed() {
				return
			}
			// Check again after the queues and index are rebuilt from the log.
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			auditClosed(t, s)
			for _, dir := range []string{layoutOf(s).ConsumeQueueDir(), layoutOf(s).IndexDir()} {
				if err := os.RemoveAll(dir); err != nil {
					t.Fatal(err)
				}
			}
			s = g.open(t)
			t.Run("rebuilt/queues", func(t *testing.T) { g.checkQueues(t, s, true) })
			t.Run("rebuilt/query", func(t *testing.T) { g.checkQueries(t, s) })
			checkDerived(t, s)
		})
	}
}

// checkLog compares every record byte for byte.
func (g *golden) checkLog(t *testing.T, s *Store) {
	first, end := logOf(s).MinOffset(), logOf(s).Appended()
	if first != g.meta.MinPhyOffset || end != g.meta.MaxPhyOffset {
		t.Errorf("log is [%d, %d), want [%d, %d)", first, end, g.meta.MinPhyOffset, g.meta.MaxPhyOffset)
	}
	for _, r := range g.records {
		v, err := s.At(r.PhysOffset)
		if err != nil {
			t.Fatal(err)
		}
		sum := sha256.Sum256(v.Bytes())
		id := message.OffsetID(v.StoreHost, v.PhysicalOffset)
		sameBytes := hex.EncodeToString(sum[:]) == r.RecordSHA256 && v.Size == r.Size && len(v.Body) == r.BodyLen
		samePlace := string(v.Topic) == r.Topic && v.QueueID == r.QueueID && v.QueueOffset == r.QueueOffset
		sameStamp := v.StoreTimestamp == r.StoreTimestamp && id == r.MsgID
		if !sameBytes || !samePlace || !sameStamp {
			t.Errorf("record at %d: %+v, want %+v", r.PhysOffset, v.Record, r)
		}
		v.Release()
	}
	n := 0
	eachRecord(t, s, func(*View) { n++ })
	if n != len(g.records) {
		t.Errorf("log has %d records, want %d", n, len(g.records))
	}
}

// checkQueues compares the bounds and the entries of every queue.
//
// Known deviation (apache/rocketmq#8753): RocketMQ 4 does not advance the minimum of a queue whose
// records are all deleted, so it lists an entry without a record. Such a queue cannot be rebuilt
// from the log.
func (g *golden) checkQueues(t *testing.T, s *Store, rebuilt bool) {
	for _, want := range g.queues {
		name := fmt.Sprintf("%s/%d", want.Topic, want.QueueID)
		records := g.in(want.Topic, want.QueueID)
		expired := len(records) == 0 && want.Max > 0
		if expired && rebuilt {
			continue
		}
		wantMin := want.Min
		if expired {
			wantMin = want.Max
		}
		if first, next := s.QueueBounds(want.Topic, want.QueueID); first != wantMin || next != want.Max {
			t.Errorf("queue %s is [%d, %d), want [%d, %d)", name, first, next, wantMin, want.Max)
		}
		if int64(len(records)) != want.Max-wantMin {
			t.Fatalf("queue %s: %d records listed for [%d, %d)", name, len(records), wantMin, want.Max)
		}
		q := partsOf(s).Queues.Get(want.Topic, want.QueueID)
		for _, r := range records {
			u, ok := q.Read(r.At)
			if !ok || u.PhysicalOffset != r.PhysOffset || int(u.Size) != r.Size || u.TagsCode != r.TagsCode {
				t.Errorf("queue %s at %d: %+v, %v; want %+v", name, r.At, u, ok, r)
			}
		}
	}
}

// checkGets compares Get with RocketMQ's getMessage. There are two known deviations.
//
// RocketMQ 4 sends a reader that is far past the end back to offset 0 if that is the minimum,
// whereas RocketMQ 5 sends it to the maximum. For a queue with no records left, RocketMQ reports
// removed messages one by one (apache/rocketmq#8753), whereas this store reports that the offset is
// too small. For an offset outside the queue, this store also returns an error.
func (g *golden) checkGets(t *testing.T, s *Store) {
	exceptions := make(map[string]int)
	for _, want := range g.gets {
		name := fmt.Sprintf("%s/%d at %d, at most %d", want.Topic, want.QueueID, want.Offset, want.MaxNum)
		expired := want.Max > 0 && len(g.in(want.Topic, want.QueueID)) == 0
		switch {
		case expired && want.Offset < want.Max:
			exceptions["all expired"]++
			want.Status, want.Min, want.Next, want.PhysOffsets = string(OffsetTooSmall), want.Max, want.Max, nil
		case want.Status == string(OffsetOverflowBadly) && want.Min == 0 && want.Next == 0:
			exceptions["overflow from 0"]++
			want.Next = want.Max
		}
		if expired {
			want.Min = want.Max
		}
		r, err := tryGet(s, want.Topic, want.QueueID, want.Offset, want.MaxNum, nil)
		missed := want.Status == string(OffsetTooSmall) && want.Offset > 0
		pastTheEnd := want.Offset > want.Max
		if missed != (missedBy(err) > 0) || pastTheEnd != errors.Is(err, ErrInvalidArgument) || err != nil && !missed && !pastTheEnd {
			t.Fatalf("get %s: %v", name, err)
		}
		var offsets []int64
		for i := range r.Messages {
			offsets = append(offsets, r.Messages[i].PhysicalOffset)
		}
		otherOffsets := r.Next != want.Next || r.Min != want.Min || r.Max != want.Max
		if string(r.Status) != want.Status || otherOffsets || !slices.Equal(offsets, want.PhysOffsets) {
			t.Errorf("get %s: %v, next %d of [%d, %d), messages %v; want %v, next %d of [%d, %d), %v", name,
				r.Status, r.Next, r.Min, r.Max, offsets, want.Status, want.Next, want.Min, want.Max, want.PhysOffsets)
		}
		r.Release()
	}
	t.Logf("%d answers, where RocketMQ differs: %v", len(g.gets), exceptions)
}

// checkByTime compares OffsetByTime with the offset computed from the records.
//
// Known deviations: for a time between two entries, RocketMQ 4 returns the nearer one. It also
// selects the file by modification time, so it may miss an entry with exactly the requested time.
// Where it finds such an entry, both stores must agree.
func (g *golden) checkByTime(t *testing.T, s *Store) {
	hits, wrongFile := 0, 0
	for _, q := range g.byTimes {
		first, next := s.QueueBounds(q.Topic, q.QueueID)
		lower, upper := next, first
		exists, hit := false, false
		for _, r := range g.in(q.Topic, q.QueueID) {
			if r.StoreTimestamp >= q.Timestamp {
				lower = min(lower, r.At)
			}
			if r.StoreTimestamp <= q.Timestamp {
				upper = r.At
			}
			exists = exists || r.StoreTimestamp == q.Timestamp
			hit = hit || r.StoreTimestamp == q.Timestamp && r.At == q.Offset
		}
		if got, err := s.OffsetByTime(q.Topic, q.QueueID, q.Timestamp, Lower); got != lower || err != nil {
			t.Errorf("%s/%d, lower bound of %d: got %d, %v, want %d", q.Topic, q.QueueID, q.Timestamp, got, err, lower)
		}
		if got, err := s.OffsetByTime(q.Topic, q.QueueID, q.Timestamp, Upper); got != upper || err != nil {
			t.Errorf("%s/%d, upper bound of %d: got %d, %v, want %d", q.Topic, q.QueueID, q.Timestamp, got, err, upper)
		}
		switch {
		case hit:
			hits++
			if q.Offset < lower || q.Offset > upper {
				t.Errorf("%s/%d at %d: RocketMQ returns %d, this store %d to %d",
					q.Topic, q.QueueID, q.Timestamp, q.Offset, lower, upper)
			}
		case exists:
			wrongFile++
		}
	}
	if hits == 0 {
		t.Error("RocketMQ never found an entry with exactly the requested time")
	}
	t.Logf("%d answers, %d of an exact time, where RocketMQ differs: wrong file %d", len(g.byTimes), hits, wrongFile)
}

// checkQueries compares Query with RocketMQ's queryMessage. Query must be exact, and each deviation
// of RocketMQ must be one of these:
//   - "hash": a record whose topic and key only have the same hash (apache/rocketmq#3613).
//   - "repeat": a record once per repetition of its key (mxsm/rocketmq-rust#10428).
//   - "late": a record outside the time range, because the index stores whole seconds, and a
//     wrong time for the first item of a file (apache/rocketmq#5174).
//   - "early": a record inside the range is missing for the same reason.
//   - "limit": records are missing because wrong and repeated ones counted towards the limit.
func (g *golden) checkQueries(t *testing.T, s *Store) {
	record := make(map[int64]*goldenRecord)
	withKey := make(map[string][]*goldenRecord)
	for i := range g.records {
		r := &g.records[i]
		record[r.PhysOffset] = r
		for _, key := range r.keys() {
			withKey[key] = append(withKey[key], r)
		}
	}
	exceptions, same := make(map[string]int), 0
	for _, q := range g.queries {
		name := fmt.Sprintf("%s/%s, at most %d in [%d, %d]", q.Topic, q.Key, q.Max, q.Begin, q.End)
		var want []int64
		for _, r := range slices.Backward(withKey[q.Key]) {
			indexed := message.TransactionOf(r.SysFlag) != message.TransactionRollback
			inRange := r.StoreTimestamp >= q.Begin && r.StoreTimestamp <= q.End
			if indexed && r.Topic == q.Topic && inRange && len(want) < q.Max {
				want = append(want, r.PhysOffset)
			}
		}
		found, err := tryQuery(s, Query{Topic: q.Topic, Key: q.Key, Limit: q.Max, BeginMs: q.Begin, EndMs: q.End})
		if err != nil {
			t.Fatal(err)
		}
		var got []int64
		for i := range found.Messages {
			got = append(got, found.Messages[i].PhysicalOffset)
		}
		found.Release()
		if !slices.Equal(got, want) {
			t.Errorf("query %s: got %v, want %v", name, got, want)
		}

		reasons := make(map[string]bool)
		seen := make(map[int64]bool)
		for _, offset := range q.MessageOffsets {
			r := record[offset]
			switch {
			case r == nil:
				t.Errorf("query %s: RocketMQ has %d, where no record was listed", name, offset)
			case r.Topic != q.Topic || !slices.Contains(withKey[q.Key], r):
				reasons["hash"] = true
			case seen[offset]:
				reasons["repeat"] = true
			case r.StoreTimestamp < q.Begin || r.StoreTimestamp > q.End:
				reasons["late"] = true
			}
			seen[offset] = true
		}
		for _, offset := range want {
			switch {
			case seen[offset]:
			case len(q.IndexOffsets) >= min(q.Max, 64):
				reasons["limit"] = true
			case q.Begin > 0 || q.End < math.MaxInt64:
				reasons["early"] = true
			default:
				t.Errorf("query %s: RocketMQ omits %d for no known reason", name, offset)
			}
		}
		slices.Sort(got)
		if slices.Equal(got, q.MessageOffsets) {
			same++
		} else if len(reasons) == 0 {
			t.Errorf("query %s: RocketMQ returns %v, this store %v", name, q.MessageOffsets, got)
		}
		if len(reasons) > 0 {
			exceptions[strings.Join(slices.Sorted(maps.Keys(reasons)), "+")]++
		}
	}
	t.Logf("%d answers, %d the same; where RocketMQ differs: %v", len(g.queries), same, exceptions)
}
