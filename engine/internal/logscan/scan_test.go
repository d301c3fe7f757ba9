package logscan

import (
	"bytes"
	"fmt"
	"maps"
	"reflect"
	"sync/atomic"
	"testing"

	"commitlab/engine/fsutil/dirtest"
	"commitlab/engine/internal/optional"
	"commitlab/engine/internal/queuemap"
	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
	"commitlab/engine/mmap/mmaptest"
)

// A testLog is a list of files on a simulated disk, to which a test appends records.
type testLog struct {
	*segment.List
	t       *testing.T
	end     int64
	offsets map[queuemap.Key]int64 // the next of each queue
}

func newLog(t *testing.T, fileBytes int64) *testLog {
	heap := mmaptest.NewHeap()
	files, err := segment.OpenList(dirtest.Scratch(t), &segment.Options{
		FileBytes: fileBytes, Allocate: segment.Fallocate, Advise: segment.AdviseNormal,
		Mapper: heap, Disk: heap, OptionalCalls: optional.NewCalls(nil),
	}, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(files.Close)
	return &testLog{List: files, t: t, offsets: make(map[queuemap.Key]int64)}
}

func (l *testLog) append(m *message.Message) {
	plan, err := message.Prepare(m, message.Limits{})
	if err != nil {
		l.t.Fatal(err)
	}
	f := l.Last()
	if f == nil || len(f.Unwritten()) < plan.Size+message.BlankBytes {
		if f != nil {
			message.PutBlank(f.Unwritten(), len(f.Unwritten()))
			f.Seal()
			l.end = f.End()
		}
		if f, err = l.Create(l.end); err != nil {
			l.t.Fatal(err)
		}
	}
	queue := queuemap.Key{Topic: m.Topic, ID: m.QueueID}
	plan.Encode(f.Unwritten(), m, l.offsets[queue], l.end, 1)
	f.Publish(int64(plan.Size))
	l.offsets[queue]++
	l.end += int64(plan.Size)
}

func newMessage(bodyBytes int) *message.Message {
	return &message.Message{Topic: "t", Body: bytes.Repeat([]byte("b"), bodyBytes)}
}

// A counter is a Visitor that counts records.
type counter struct {
	visited int64
	kept    *atomic.Int64
}

func (c *counter) Visit(*message.Record) { c.visited++ }
func (c *counter) Keep()                 { c.kept.Add(c.visited) }

// This is related to apache/rocketmq#472. A scan once allocated whenever consecutive records
// belonged to different queues. Its allocations must depend only on the number of queues and files.
func TestScan_DoesNotAllocatePerRecord(t *testing.T) {
	l := newLog(t, 16<<10)
	const queues, records = 8, 4000
	for i := range records {
		m := newMessage(10)
		m.Topic, m.QueueID = fmt.Sprint("topic", i%queues), int32(i%queues)
		l.append(m)
	}
	l.Last().Seal() // as in a file that was just opened
	want := l.offsets
	var visited atomic.Int64
	scan := func() []FileScan {
		scans, err := Scan(l.Files(), Options{
			Workers:    2,
			History:    History{DurableOffset: -1},
			NewVisitor: func() Visitor { return &counter{kept: &visited} },
		})
		if err != nil {
			t.Fatal(err)
		}
		return scans
	}
	found, next := int64(0), make(map[queuemap.Key]int64)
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

// The reader of a part searches for its first record. Here it finds one inside a message body.
func TestScan_InPartsFindsWhatOneReaderFinds(t *testing.T) {
	const records, bodyBytes, expectedEnd = 9, minPartBytes / 2, 4 * minPartBytes
	for _, corrupt := range []int{-1, 0, 3, 4, 8} { // the number of a record, or -1
		l := newLog(t, 8*minPartBytes)
		for i := range records {
			m := newMessage(bodyBytes)
			if i == 1 { // the second part begins near the end of this body
				decoy := newMessage(1)
				plan, err := message.Prepare(decoy, message.Limits{})
				if err != nil {
					t.Fatal(err)
				}
				const bodyAt = 88
				plan.Encode(m.Body[minPartBytes-l.end-bodyAt:], decoy, 99, minPartBytes, 1)
			}
			l.append(m)
		}
		file := l.Files()[0]
		file.Seal()
		if corrupt >= 0 {
			if err := file.Write([]byte("corrupt"), int64(corrupt)*bodyBytes+4096); err != nil {
				t.Fatal(err)
			}
		}
		scan := func(expectedEnd int64) (runs []Run, spans []map[queuemap.Key]Span, visited int64) {
			var kept atomic.Int64
			scans, err := Scan(l.Files(), Options{
				Workers: 4, ExpectedEnd: expectedEnd, History: History{DurableOffset: l.end},
				NewVisitor: func() Visitor { return &counter{kept: &kept} },
			})
			if err != nil {
				t.Fatal(err)
			}
			for _, run := range scans[0].ValidRuns {
				if run.Queues != nil {
					spans = append(spans, maps.Collect(run.Queues.All()))
				}
				run.Queues = nil
				runs = append(runs, run)
			}
			return runs, spans, kept.Load()
		}
		wantRuns, wantSpans, wantVisited := scan(0)
		runs, spans, visited := scan(expectedEnd)
		if !reflect.DeepEqual(runs, wantRuns) || !reflect.DeepEqual(spans, wantSpans) || visited != wantVisited || visited < records-1 {
			t.Errorf("record %d is corrupt: visited %d records in %+v with %v, want %d in %+v with %v",
				corrupt, visited, runs, spans, wantVisited, wantRuns, wantSpans)
		}
	}
}
