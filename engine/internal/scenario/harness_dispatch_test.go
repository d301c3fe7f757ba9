package scenario

import (
	"context"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	. "commitlab/engine"
	"commitlab/engine/audit"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/index"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
)

// checkDerived checks the queues and index of an open, idle store that has dispatched its whole
// log:
//   - Every queued record has a matching queue entry, and every live entry has its record.
//   - Min is the first entry whose record is still in the log, and Max is the next offset.
//   - Every index file is valid, and has one item for each occurrence of a key in a record.
func checkDerived(t testing.TB, s *Store) {
	t.Helper()
	if at, end := partsOf(s).Dispatcher.CompleteBelow(), logOf(s).Committed(); at != end {
		t.Fatalf("dispatched up to %d of %d", at, end)
	}
	type placed struct {
		at         int64
		queueEntry consumequeue.Entry
	}
	delays := delayLevels(t, s)
	entries := make(map[queue][]placed)
	items := make(map[index.Item]int) // hash and physical offset only
	eachRecord(t, s, func(v *View) {
		topic := string(v.Topic)
		transaction := message.TransactionOf(v.SysFlag)
		if transaction.Queued() {
			queueEntry := consumequeue.Entry{
				PhysicalOffset: v.PhysicalOffset,
				Size:           int32(v.Size),
				TagsCode:       v.TagsCode(delays),
			}
			q := queue{topic, v.QueueID}
			entries[q] = append(entries[q], placed{v.QueueOffset, queueEntry})
		}
		if transaction.Indexed() {
			enter := func(key []byte) {
				if len(key) > 0 {
					items[index.Item{Hash: message.KeyHash(topic, string(key)), Physical: v.PhysicalOffset}]++
				}
			}
			unique, _ := v.Properties.Get(message.PropertyUniqueKey)
			enter(unique)
			for key := range v.Properties.Keys() {
				enter(key)
			}
		}
	})
	for _, q := range partsOf(s).Queues.All() {
		want := entries[queue{q.Topic, q.ID}]
		delete(entries, queue{q.Topic, q.ID})
		if len(want) == 0 {
			if q.Min() != q.Max() {
				t.Errorf("queue %s is [%d, %d), but the log has none of its records", q.Dir(), q.Min(), q.Max())
			}
			continue
		}
		if first, next := want[0].at, want[len(want)-1].at+1; q.Min() != first || q.Max() != next {
			t.Errorf("queue %s is [%d, %d), the log has [%d, %d)", q.Dir(), q.Min(), q.Max(), first, next)
		}
		for _, w := range want {
			if u, ok := q.Read(w.at); !ok || u != w.queueEntry {
				t.Errorf("queue %s at %d: %+v, %v; the log has %+v", q.Dir(), w.at, u, ok, w.queueEntry)
				break
			}
		}
	}
	for q := range entries {
		t.Errorf("queue %v is missing", q)
	}
	if partsOf(s).Index != nil {
		checkIndex(t, s, items)
	}
}

// auditClosed checks that package audit finds no fault in the directory of a closed store.
func auditClosed(t testing.TB, s *Store) {
	t.Helper()
	o := audit.Options{}
	if partsOf(s).Index != nil {
		o.IndexSlots, o.IndexItems = s.Options().IndexSlots, s.Options().IndexItems
	}
	report, err := audit.Verify(context.Background(), dirOf(s), o)
	if err != nil {
		t.Fatal(err)
	}
	for _, fault := range report.Faults {
		t.Errorf("audit: %+v", fault)
	}
}

// eachRecord calls f for every record from MinOffset to Committed.
func eachRecord(t testing.TB, s *Store, f func(v *View)) {
	t.Helper()
	limit := logOf(s).Committed()
	for offset := logOf(s).MinOffset(); offset < limit; {
		if gap, ok := logOf(s).SkippedRanges().AtOrAfter(offset); ok && gap.Contains(offset) {
			offset = gap.To
			continue
		}
		rest, fileEnd, err := logOf(s).ViewRange(offset, limit)
		if err != nil {
			t.Fatal(err)
		}
		_, magic, err := message.RecordSize(rest.Bytes())
		rest.Release()
		if err != nil {
			t.Fatalf("record at %d: %v", offset, err)
		}
		if magic == message.MagicBlank {
			offset = fileEnd
			continue
		}
		v, err := s.At(offset)
		if err != nil {
			t.Fatal(err)
		}
		f(&v)
		offset += int64(v.Size)
		v.Release()
	}
}

// checkIndex checks that the index holds exactly the given items, apart from items that point
// before the start of the log.
func checkIndex(t testing.TB, s *Store, items map[index.Item]int) {
	t.Helper()
	layout := index.Layout{Slots: s.Options().IndexSlots, Items: s.Options().IndexItems}
	for _, name := range names(t, layoutOf(s).IndexDir()) {
		b, err := os.ReadFile(filepath.Join(layoutOf(s).IndexDir(), name))
		if err != nil {
			t.Fatal(err)
		}
		count := int(index.DecodeHeader(b).Count)
		unfinished, searched := count < layout.Items, make(map[int]bool)
		layout.Audit(b, unfinished, func(what string) { t.Errorf("index file %s: %s", name, what) })
		for n := count - 1; n > 0; n-- {
			item := layout.Item(b, n)
			if slot := layout.SlotOf(item.Hash); unfinished && !searched[slot] { // the slots are in memory
				searched[slot] = true
				c := partsOf(s).Index.Search(item.Hash, 0, math.MaxInt64)
				if !c.Next() || c.Physical() != item.Physical {
					t.Errorf("index file %s: slot %d does not lead to its newest item, %d", name, slot, n)
				}
				c.Release()
			}
			if item.Physical < logOf(s).MinOffset() {
				continue
			}
			key := index.Item{Hash: item.Hash, Physical: item.Physical}
			items[key]--
			if items[key] < 0 {
				t.Errorf("index file %s, item %d: %+v is a duplicate or not a key of that record", name, n, item)
			}
		}
	}
	missing := 0
	for _, n := range items {
		missing += max(n, 0)
	}
	if missing > 0 {
		t.Errorf("the index is missing %d keys", missing)
	}
}

// dispatched waits until s has dispatched every message that was put.
func dispatched(t testing.TB, s *Store) {
	t.Helper()
	if err := s.Flush(); err != nil {
		t.Fatal(err)
	}
	eventually(t, "dispatch of all records", func() bool { return s.Dispatched() >= logOf(s).Appended() })
}

// settled waits for the next log file, and for the dispatch of those records that need no further
// commit or flush.
func settled(t testing.TB, s *Store) {
	t.Helper()
	ready := logOf(s).Committed
	if s.Options().Flush == FlushSync {
		ready = logOf(s).Flushed
	}
	eventually(t, "an idle dispatcher", func() bool { return s.Dispatched() >= ready() })
	eventually(t, "the next log file", func() bool { return s.Snapshot().CommitLog.Prepared })
}

// eventually waits until a condition holds, and fails the test after a timeout that is generous
// even for a slow machine. It counts polls rather than elapsed time, so a suspended process does
// not time out.
func eventually(t testing.TB, what string, holds func() bool) {
	t.Helper()
	for range 30_000 {
		if holds() {
			return
		}
		time.Sleep(time.Millisecond)
	}
	t.Fatalf("timed out waiting for: %s", what)
}

// derivedFiles returns the contents of all queue and index files in a store directory. Index files
// are keyed by number, because their names are timestamps.
func derivedFiles(t testing.TB, dir storedir.Layout) map[string][]byte {
	t.Helper()
	files := make(map[string][]byte)
	err := filepath.WalkDir(dir.ConsumeQueueDir(), func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		files[strings.TrimPrefix(path, string(dir))], err = os.ReadFile(path)
		return err
	})
	for i, name := range names(t, dir.IndexDir()) {
		if err == nil {
			files[fmt.Sprintf("index/%d", i)], err = os.ReadFile(filepath.Join(dir.IndexDir(), name))
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	return files
}
