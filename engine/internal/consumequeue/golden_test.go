package consumequeue

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"commitlab/engine/fsutil/dirtest"
)

// The golden stores were written by RocketMQ, which also recorded their contents. Their queues must
// open with the same bounds and entries, and must be rewritten byte for byte.

// goldenLine is a line of expect.jsonl.
type goldenLine struct {
	Type        string          `json:"type"`
	Topic       string          `json:"topic"`
	QueueID     int32           `json:"queueId"`
	Min         int64           `json:"min"`
	Max         int64           `json:"max"`
	LastOffset  json.RawMessage `json:"lastOffset"`
	At          int64           `json:"at"`
	PhysOffset  int64           `json:"physOffset"`
	Size        int32           `json:"size"`
	TagsCode    int64           `json:"tagsCode"`
	StoreTime   int64           `json:"storeTimestamp"`
	MinPhysical int64           `json:"minPhyOffset"`
	MaxPhysical int64           `json:"maxPhyOffset"`
	Timestamp   int64           `json:"timestamp"`
	Offset      int64           `json:"offset"`
	AbortMark   bool            `json:"abortPresent"`
}

// goldenEntries is the number of entries per file in the golden stores.
const goldenEntries = 100

// unpackGolden unpacks the queues of an archive and returns their root directory and RocketMQ's
// recorded results.
func unpackGolden(t *testing.T, name string) (root string, expect []goldenLine) {
	t.Helper()
	dir, lines := dirtest.UnpackStore(t, filepath.Join("..", "..", "testdata", "rocketmq-4.x", name+".tar.gz"))
	for d := json.NewDecoder(bytes.NewReader(lines)); d.More(); {
		var line goldenLine
		if err := d.Decode(&line); err != nil {
			t.Fatal(err)
		}
		expect = append(expect, line)
	}
	return filepath.Join(dir, "consumequeue"), expect
}

var goldenStores = []string{
	"clean", "clean-damaged-tail", "expired", "v4.9.4-clean", "v4.9.4-expired", "v4.9.4-killed-damaged-middle",
}

func TestGolden_EntriesMatchRocketMQ(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for -short")
	}
	for _, name := range goldenStores {
		t.Run(name, func(t *testing.T) {
			root, expect := unpackGolden(t, name)
			meta := expect[0]
			if meta.Type != "meta" {
				t.Fatalf("first line is %s", meta.Type)
			}
			o, _ := onHeap(goldenEntries)
			o.CleanShutdown = !meta.AbortMark
			table := openTable(t, root, o)
			if err := table.TruncateToLogEnd(meta.MaxPhysical); err != nil {
				t.Fatal(err)
			}
			for _, e := range table.All() {
				corrected(t, e.Queue, meta.MinPhysical)
			}
			entries := compareGolden(t, table, expect, meta)
			if entries < 300 {
				t.Errorf("only %d entries", entries)
			}
		})
	}
}

// compareGolden compares a recovered table with RocketMQ's results after recovery and returns the
// number of entries compared. For a killed store the table holds only a prefix of the entries,
// because RocketMQ also dispatched the rest of the log.
func compareGolden(t *testing.T, table *Table, expect []goldenLine, meta goldenLine) (entries int) {
	for _, want := range expect {
		q := table.Get(want.Topic, want.QueueID)
		name := fmt.Sprintf("%s/%d", want.Topic, want.QueueID)
		switch want.Type {
		case "queue":
			if q == nil {
				if want.Max > 0 && !meta.AbortMark {
					t.Errorf("queue %s is missing", name)
				}
				continue
			}
			_, u, found := q.LastEntry()
			if q.Max() != want.Max && !(meta.AbortMark && q.Max() < want.Max) {
				t.Errorf("queue %s: max %d, expected %d", name, q.Max(), want.Max)
			}
			// RocketMQ 4 does not advance the minimum if all records have expired.
			if found && u.PhysicalOffset < meta.MinPhysical {
				if q.Min() != q.Max() {
					t.Errorf("queue %s expired, but min is %d, max %d", name, q.Min(), q.Max())
				}
			} else if q.Min() != want.Min {
				t.Errorf("queue %s: min %d, expected %d", name, q.Min(), want.Min)
			}
		case "message", "unit":
			if q == nil || want.At >= q.Max() && meta.AbortMark {
				continue
			}
			got, err := q.readEntry(want.At)
			if err != nil || got != (Entry{PhysicalOffset: want.PhysOffset, Size: want.Size, TagsCode: want.TagsCode}) {
				t.Errorf("queue %s at %d: %+v (%v), expected %+v", name, want.At, got, err, want)
			}
			entries++
		}
	}
	return entries
}

// RocketMQ's last offset includes stale entries after a truncation, and throws if the last file is
// full. Otherwise it is the end of the last entry's record.
func TestGolden_MaxPhysicalMatchesRocketMQ(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for -short")
	}
	for _, name := range []string{"clean", "v4.9.4-clean", "expired", "v4.9.4-expired"} {
		t.Run(name, func(t *testing.T) {
			root, expect := unpackGolden(t, name)
			o, _ := onHeap(goldenEntries)
			table := openTable(t, root, o)
			compared := 0
			for _, want := range expect {
				q := table.Get(want.Topic, want.QueueID)
				if want.Type != "queue" || want.Max%goldenEntries == 0 {
					continue
				}
				compared++
				if fmt.Sprint(q.MaxPhysical()) != string(want.LastOffset) {
					t.Errorf("queue %s/%d: last record ends at %d, expected %s",
						want.Topic, want.QueueID, q.MaxPhysical(), want.LastOffset)
				}
			}
			if compared < 5 {
				t.Errorf("only %d queues compared", compared)
			}
		})
	}
}

// Putting the same entries again must produce identical files.
func TestGolden_QueuesAreRewrittenIdentically(t *testing.T) {
	for _, name := range []string{"clean", "v4.9.4-clean"} {
		t.Run(name, func(t *testing.T) {
			root, expect := unpackGolden(t, name)
			o, _ := onHeap(goldenEntries)
			again := filepath.Join(dirtest.Scratch(t), "again")
			table := openTable(t, again, o)
			for _, want := range expect {
				if want.Type != "message" {
					continue
				}
				q := create(t, table, want.Topic, want.QueueID)
				entry := Entry{PhysicalOffset: want.PhysOffset, Size: want.Size, TagsCode: want.TagsCode}
				if err := q.Put(want.At, entry); err != nil {
					t.Fatal(err)
				}
			}
			if _, err := table.Sync(0, nil); err != nil {
				t.Fatal(err)
			}
			files := 0
			err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
				if err != nil || d.IsDir() {
					return err
				}
				theirs, err := os.ReadFile(path)
				if err != nil {
					return err
				}
				rel, err := filepath.Rel(root, path)
				if err != nil {
					return err
				}
				ours, err := os.ReadFile(filepath.Join(again, rel))
				if errors.Is(err, fs.ErrNotExist) && len(bytes.Trim(theirs, "\x00")) == 0 {
					return nil // preallocated and still empty
				}
				if err == nil && !bytes.Equal(ours, theirs) {
					t.Errorf("%s differs", rel)
				}
				files++
				return err
			})
			if err != nil || files < 10 {
				t.Errorf("%d files compared (%v)", files, err)
			}
		})
	}
}

// RocketMQ 4 returns any of several messages with the requested time, or the nearest one if none
// has it. If one has it, RocketMQ's result lies between our Lower and Upper results.
func TestGolden_SearchByTimeMatchesRocketMQ(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for -short")
	}
	for _, name := range []string{"clean", "v4.9.4-clean", "expired", "v4.9.4-expired"} {
		t.Run(name, func(t *testing.T) {
			root, expect := unpackGolden(t, name)
			o, _ := onHeap(goldenEntries)
			table := openTable(t, root, o)
			for _, e := range table.All() {
				corrected(t, e.Queue, expect[0].MinPhysical)
			}
			log := storeTimes{}
			for _, line := range expect {
				if line.Type == "message" {
					log[line.PhysOffset] = line.StoreTime
				}
			}
			exact := 0
			for _, want := range expect {
				q := table.Get(want.Topic, want.QueueID)
				if want.Type != "byTime" || q == nil {
					continue
				}
				lower := searched(t, q, want.Timestamp, Lower, log.of)
				upper := searched(t, q, want.Timestamp, Upper, log.of)
				if lower < q.Min() || lower > q.Max() || upper < q.Min() || upper > q.Max() {
					t.Errorf("%s/%d at %d: %d and %d, queue is [%d, %d)",
						want.Topic, want.QueueID, want.Timestamp, lower, upper, q.Min(), q.Max())
				}
				if u, ok := q.Read(lower); !ok || log[u.PhysicalOffset] != want.Timestamp {
					continue
				}
				if want.Offset > upper && want.Offset%goldenEntries == 0 {
					continue // RocketMQ chose a later file by its modification time
				}
				exact++
				if want.Offset < lower || want.Offset > upper {
					t.Errorf("%s/%d at %d: Java %d, ours %d to %d",
						want.Topic, want.QueueID, want.Timestamp, want.Offset, lower, upper)
				}
			}
			if exact < 10 {
				t.Errorf("only %d exact times", exact)
			}
		})
	}
}
