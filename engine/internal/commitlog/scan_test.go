package commitlog

import (
	"fmt"
	"maps"
	"sync/atomic"
	"testing"

	"commitlab/engine/message"
)

// This is related to apache/rocketmq#472. A scan once allocated whenever consecutive records
// belonged to different queues. Its allocations must depend only on the number of queues and files.
func TestScan_DoesNotAllocatePerRecord(t *testing.T) {
	l, _ := newLog(t, nil)
	const queues, records = 8, 4000
	want := make(map[QueueKey]int64)
	for i := range records {
		m := newMessage(10)
		m.Topic, m.QueueID = fmt.Sprint("topic", i%queues), int32(i%queues)
		plan, err := message.Prepare(m, message.Limits{})
		if err != nil {
			t.Fatal(err)
		}
		p, err := l.Append(m, &plan, nil)
		if err != nil {
			t.Fatal(err)
		}
		want[QueueKey{m.Topic, m.QueueID}] = p.QueueOffset + 1
	}
	l.files.Last().Seal() // as in a file that was just opened
	var visited atomic.Int64
	scan := func() []FileScan {
		scans, err := l.Scan(ScanOptions{
			Workers: 2,
			History: History{DurableOffset: -1},
			Visit:   func(*message.Record) { visited.Add(1) },
		})
		if err != nil {
			t.Fatal(err)
		}
		return scans
	}
	found, next := int64(0), make(map[QueueKey]int64)
	scans := scan()
	for _, s := range scans {
		for _, run := range s.ValidRuns {
			found += run.RecordCount
			if run.RecordCount == 0 {
				continue
			}
			for key, span := range run.Queues.All() {
				next[key] = max(next[key], span.NextQueueOffset)
			}
		}
	}
	if found != records || visited.Load() != records || !maps.Equal(next, want) {
		t.Errorf("found %d records, visited %d; next offsets %v, want %v", found, visited.Load(), next, want)
	}
	allocations := testing.AllocsPerRun(5, func() { scan() })
	if most := float64(len(scans) * 8 * queues); allocations > most || most > records*2/3 {
		t.Errorf("%v allocations in %d files for %d records, want at most %v", allocations, len(scans), records, most)
	}
}
