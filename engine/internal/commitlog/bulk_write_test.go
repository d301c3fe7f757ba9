package commitlog

import (
	"errors"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
	"commitlab/engine/mmap/mmaptest"
)

// newBulkLoad returns a log with one small record, whose large appends use pwrite.
func newBulkLoad(t *testing.T) (*Log, *segment.File, *mmaptest.Heap) {
	t.Helper()
	l, heap := newLog(t, func(o *Options) { withFolios(o); o.Files.FileBytes = 8 * folioBytes })
	mustAppend(t, l, 10)
	l.bulk.from.Store(0)
	return l, l.files.Last(), heap
}

// appendLargeBatch appends a batch that is larger than a folio.
func appendLargeBatch(t *testing.T, l *Log) error {
	t.Helper()
	m := newMessage(1000)
	plan, err := message.Prepare(m, message.Limits{})
	if err != nil {
		t.Fatal(err)
	}
	const messages = 100
	_, err = l.Append(slices.Repeat([]message.Message{*m}, messages), slices.Repeat([]message.Plan{plan}, messages), nil)
	return err
}

func TestBulkLoad_NeedsAHighRateOfLargeAppendsWithoutPauses(t *testing.T) {
	for name, c := range map[string]struct {
		bodies     []int
		rate       int64
		pauseEvery int // appends; 0 for never
		want       bool
	}{
		"fast and large":       {[]int{64 << 10}, 4 * minBulkRate, 0, true},
		"with a few small":     {[]int{64 << 10, 10}, 4 * minBulkRate, 0, true},
		"with many small":      {[]int{64 << 10, 8 << 10}, 4 * minBulkRate, 0, false},
		"fast and small":       {[]int{8 << 10}, 4 * minBulkRate, 0, false},
		"large at a low speed": {[]int{64 << 10}, minBulkRate / 2, 0, false},
		"with rare pauses":     {[]int{64 << 10}, 4 * minBulkRate, 20, true},
		"with many pauses":     {[]int{64 << 10}, 4 * minBulkRate, 3, false},
	} {
		test := func(t *testing.T) {
			w, f, heap := newWindow(t, func(o *Options) { withFolios(o); o.Files.FileBytes = 14 * StrideBytes })
			l, now, appends := w.log, start, 0
			appendStride := func() {
				for end := f.WritePosition() + StrideBytes; f.WritePosition() < end; {
					for _, bodyBytes := range c.bodies {
						mustAppend(t, l, bodyBytes)
						if appends++; c.pauseEvery > 0 && appends%c.pauseEvery == 0 {
							time.Sleep(time.Millisecond)
						}
					}
				}
				now = now.Add(time.Second * StrideBytes / time.Duration(c.rate))
				w.drain(t, now)
			}
			for range 9 {
				appendStride()
			}
			before := count(heap, mmaptest.OpPopulate)
			appendStride()
			if prefaults := count(heap, mmaptest.OpPopulate) > before; l.bulk.active() != c.want || prefaults == c.want {
				t.Errorf("bulk load: %v, and the window prefaults: %v", l.bulk.active(), prefaults)
			}
			if w.drain(t, now.Add(time.Second)); l.bulk.active() {
				t.Error("the bulk load is still active a second after the last append")
			}
		}
		t.Run(name, func(t *testing.T) { synctest.Test(t, test) })
	}
}

func TestBulkLoad_WritesRecordsThatCanBeRead(t *testing.T) {
	l, _, heap := newBulkLoad(t)
	bodies := []int{folioBytes, 10, minBulkAppendBytes, 3 * folioBytes, minBulkAppendBytes, 0}
	var positions []Position
	for _, bodyBytes := range slices.Repeat(bodies, 5) {
		writes := count(heap, mmaptest.OpWrite)
		positions = append(positions, mustAppend(t, l, bodyBytes))
		if usedPwrite := count(heap, mmaptest.OpWrite) > writes; usedPwrite != (bodyBytes >= minBulkAppendBytes) {
			t.Errorf("a body of %d bytes used pwrite: %v", bodyBytes, usedPwrite)
		}
		tail := l.files.Last()
		if rest := tail.Unwritten(); slices.Max(rest) != 0 {
			t.Fatalf("data after the end of the log at %d", l.Appended())
		}
	}
	for _, p := range positions {
		view, _, err := l.ViewRange(p.PhysicalOffset, p.End())
		if err != nil {
			t.Fatal(err)
		}
		checks := message.CheckOptions{Position: true, PhysicalOffset: p.PhysicalOffset, Checksum: message.ChecksumStrongest}
		if _, _, err := message.Check(view.Bytes(), checks); err != nil {
			t.Errorf("%+v: %v", p, err)
		}
		view.Release()
	}
}

// A kill can end a write call early. Only the last call, which writes a header, may therefore add records.
func TestBulkLoad_WritesTheFirstHeaderLast(t *testing.T) {
	l, f, heap := newBulkLoad(t)
	unwritten := f.Unwritten()
	heap.SetRule(func(op mmaptest.Op, _ string) error {
		if op == mmaptest.OpWrite && message.PeekSize(unwritten) != 0 {
			t.Error("the batch can be recovered before its last write")
		}
		return nil
	})
	if err := appendLargeBatch(t, l); err != nil {
		t.Fatal(err)
	}
	trace := heap.Trace()
	if last := trace[len(trace)-1]; last.Op != mmaptest.OpWrite || last.N != message.BlankBytes {
		t.Errorf("the last call is %v, want the write of a header", last)
	}
}

func TestBulkLoad_LeavesNothingAfterAFailedWrite(t *testing.T) {
	for failingWrite := range 2 {
		l, f, heap := newBulkLoad(t)
		end, writes := l.Appended(), 0
		heap.SetRule(func(op mmaptest.Op, _ string) error {
			if op != mmaptest.OpWrite {
				return nil
			}
			if writes++; writes == failingWrite+1 {
				return syscall.ENOSPC
			}
			return nil
		})
		if err := appendLargeBatch(t, l); !errors.Is(err, syscall.ENOSPC) || l.Appended() != end {
			t.Fatalf("got %v, and the log has grown by %d bytes", err, l.Appended()-end)
		}
		if p := mustAppend(t, l, 10); p.PhysicalOffset != end || p.QueueOffset != 1 {
			t.Errorf("the next append is at %+v", p)
		}
		if slices.Max(f.Unwritten()) != 0 {
			t.Errorf("write %d failed, and records of the batch remain", failingWrite)
		}
	}
}
