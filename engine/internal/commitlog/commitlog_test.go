package commitlog

import (
	"errors"
	"io"
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"commitlab/engine/fsutil/dirtest"
	"commitlab/engine/internal/optional"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/service"
	"commitlab/engine/message"
	"commitlab/engine/mmap/mmaptest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const testFileBytes = 16 << 10

// newLog opens a log of small files on a simulated disk. Its services are not started; tests call
// their Step methods directly.
func newLog(t *testing.T, change func(o *Options)) (*Log, *mmaptest.Heap) {
	t.Helper()
	heap := mmaptest.NewHeap()
	o := Options{
		Files: segment.Options{
			FileBytes: testFileBytes,
			Allocate:  segment.Fallocate, Advise: segment.AdviseNormal,
			Mapper: heap, Disk: heap, OptionalCalls: optional.NewCalls(nil),
		},
		TransientBuffers: 2, TransientBufferBytes: testFileBytes,
		SyncPath:              segment.SyncMsync,
		FlushInterval:         500 * time.Millisecond,
		FlushLeastPages:       4,
		FlushThoroughInterval: 10 * time.Second,
		AppendStallTimeout:    time.Second, ColdAfterBytes: 1 << 30,
		MaxUnflushedFiles: func() int64 { return 1000 },
		DispatchWaker:     service.NewWaker(), Logger: slog.New(slog.NewTextHandler(io.Discard, nil)),
	}
	if change != nil {
		change(&o)
	}
	l, err := Open(dirtest.Scratch(t), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		s := l.Snapshot()
		if !slices.IsSorted([]int64{s.MinOffset, s.FlushedOffset, s.CommittedOffset, s.AppendedOffset}) {
			t.Errorf("the offsets are out of order: %+v", s)
		}
		if err := l.Close(); err != nil {
			t.Error(err)
		}
	})
	// Create each file only when an append asks for it, so that injected faults hit that append.
	l.prealloc.wake = func() {
		if tail := l.files.Last(); tail == nil || l.appendPosition(tail) > 0 {
			_, _ = l.prealloc.Step(time.Time{}) // the append gets the error
		}
	}
	return l, heap
}

// addFile adds an empty file to the log.
func addFile(t *testing.T, l *Log) *segment.File {
	t.Helper()
	f, err := l.createFile(l.LastFileEnd())
	if err != nil {
		t.Fatal(err)
	}
	l.files.Add(f)
	return f
}

func count(heap *mmaptest.Heap, op mmaptest.Op) (n int) {
	for _, e := range heap.Trace() {
		if e.Op == op {
			n++
		}
	}
	return n
}

func newMessage(bodyBytes int) *message.Message {
	return &message.Message{
		Topic: "t", Body: []byte(strings.Repeat("b", bodyBytes)),
		BornHost: netip.MustParseAddrPort("10.0.0.1:1"), StoreHost: netip.MustParseAddrPort("10.0.0.2:2"),
	}
}

func tryAppend(t *testing.T, l *Log, bodyBytes int) (Position, error) {
	t.Helper()
	m := newMessage(bodyBytes)
	plan, err := message.Prepare(m, message.Limits{})
	if err != nil {
		t.Fatal(err)
	}
	return l.Append([]message.Message{*m}, []message.Plan{plan}, nil)
}

func mustAppend(t *testing.T, l *Log, bodyBytes int) Position {
	t.Helper()
	p, err := tryAppend(t, l, bodyBytes)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func lockIsFree(l *Log) bool {
	free := l.lock.TryLock()
	if free {
		l.lock.Unlock()
	}
	return free
}

var errInjected = errors.New("injected")

var start = time.Now()
