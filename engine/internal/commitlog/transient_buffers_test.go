package commitlog

import (
	"errors"
	"os"
	"syscall"
	"testing"

	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
	"commitlab/engine/mmap/mmaptest"
)

const testBufferBytes = 1000

// newBufferedLog opens a log that appends through count transient buffers.
func newBufferedLog(t *testing.T, count int) (*Log, *mmaptest.Heap) {
	t.Helper()
	return newLog(t, func(o *Options) {
		o.SyncPath, o.TransientBuffers, o.TransientBufferBytes = segment.SyncPwrite, count, testBufferBytes
	})
}

// commitAndRead commits the log, and checks that the given records are then readable.
func commitAndRead(t *testing.T, l *Log, records ...Position) {
	t.Helper()
	want := l.Appended() - l.Committed()
	if n, err := l.commit(); err != nil || n != want {
		t.Fatalf("commit: %d, %v, want %d", n, err, want)
	}
	for _, p := range records {
		var rec message.Record
		_, err := l.ReadRecord(&rec, nil, p.PhysicalOffset, 0)
		if err != nil || rec.QueueOffset != p.QueueOffset {
			t.Errorf("the record %+v has queue offset %d, error %v", p, rec.QueueOffset, err)
		}
	}
}

// appendWithoutBuffer starts an append, and returns when that is waiting for a buffer.
func appendWithoutBuffer(t *testing.T, l *Log) (result <-chan error) {
	woken, done := make(chan struct{}), make(chan error)
	l.buffers.wakeCommit = func() { close(woken) }
	go func() {
		_, err := tryAppend(t, l, 800)
		done <- err
	}()
	<-woken
	return done
}

func TestTransient_ReadersSeeOnlyCommittedData(t *testing.T) {
	l, _ := newBufferedLog(t, 4)
	commitAndRead(t, l)
	var records []Position
	for range 8 { // two fit in a buffer with space to spare
		records = append(records, mustAppend(t, l, 300))
	}
	if l.Committed() != 0 || l.Appended() != records[7].End() {
		t.Errorf("before the commit: committed to %d, appended to %d", l.Committed(), l.Appended())
	}
	if _, err := l.ReadRecord(new(message.Record), nil, 0, 0); !errors.Is(err, ErrNotFound) {
		t.Errorf("a record that is only in a buffer: %v", err)
	}
	commitAndRead(t, l, records...)
	commitAndRead(t, l, mustAppend(t, l, 10)) // into the buffer that is partly committed
	commitAndRead(t, l)
}

func TestTransient_OneCommitCoversSeveralFiles(t *testing.T) {
	const buffers = 40
	l, _ := newBufferedLog(t, buffers)
	var records []Position
	for l.Appended() <= 2*testFileBytes {
		records = append(records, mustAppend(t, l, 800))
	}
	commitAndRead(t, l, records...)
	if files := l.files.Files(); !files[0].Full() || !files[1].Full() || len(l.buffers.free) != buffers-1 {
		t.Errorf("%d buffers are free, and the first files end at %d and %d",
			len(l.buffers.free), files[0].WritePosition(), files[1].WritePosition())
	}
}

func TestTransient_AppendWaitsForACommit(t *testing.T) {
	l, _ := newBufferedLog(t, 2)
	first, second := mustAppend(t, l, 800), mustAppend(t, l, 800)
	result := appendWithoutBuffer(t, l)
	if !l.buffers.hasWaiters() {
		t.Error("the waiting append is not reported")
	}
	_, commitErr := l.commit()
	if err := errors.Join(commitErr, <-result); err != nil || l.buffers.hasWaiters() {
		t.Errorf("after the commit: error %v, waiters %v", err, l.buffers.hasWaiters())
	}
	commitAndRead(t, l, first, second)
}

// The buffered data is kept for a later commit.
func TestTransient_AppendGetsTheCommitError(t *testing.T) {
	l, heap := newBufferedLog(t, 2)
	first, second := mustAppend(t, l, 800), mustAppend(t, l, 800)
	result := appendWithoutBuffer(t, l)
	heap.Fail(syscall.ENOSPC, 1, mmaptest.OpWrite)
	if n, err := l.commit(); n != 0 || !errors.Is(err, syscall.ENOSPC) {
		t.Fatalf("commit: %d, %v", n, err)
	}
	if err := <-result; !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("append: got %v, want ENOSPC", err)
	}
	commitAndRead(t, l, first, second)
	commitAndRead(t, l, mustAppend(t, l, 800))
}

// A buffer must not be written to a file that another process has truncated, because that would
// leave a hole in place of records.
func TestCommit_RejectsATruncatedFile(t *testing.T) {
	l, _ := newBufferedLog(t, 2)
	commitAndRead(t, l, mustAppend(t, l, 600))
	mustAppend(t, l, 100)
	path := l.files.Last().Path()
	if err := os.Truncate(path, 500); err != nil {
		t.Fatal(err)
	}
	if _, err := l.commit(); !errors.Is(err, segment.ErrTruncated) {
		t.Errorf("commit: got %v", err)
	}
	if info, err := os.Stat(path); err != nil || info.Size() != 500 {
		t.Errorf("the file now: %v, %v", info, err)
	}
}

func TestTransient_CommitsARecordLargerThanABuffer(t *testing.T) {
	l, _ := newBufferedLog(t, 3)
	commitAndRead(t, l, mustAppend(t, l, 10), mustAppend(t, l, testBufferBytes), mustAppend(t, l, 10))
	if n := len(l.buffers.free); n != 2 {
		t.Fatalf("%d buffers are free, want all but the current one", n)
	}
	for range 2 {
		if b := <-l.buffers.free; len(b) != testBufferBytes {
			t.Errorf("a free buffer has %d bytes", len(b))
		}
	}
}

func TestTransient_LocksBuffersWithMemoryLock(t *testing.T) {
	for _, lock := range []bool{false, true} {
		l, _ := newLog(t, func(o *Options) { o.SyncPath, o.MemoryLock = segment.SyncPwrite, lock })
		if outcomes := l.opt.Files.OptionalCalls.Outcomes(); (outcomes["mlock transient buffers"] != "") != lock {
			t.Errorf("MemoryLock %v: %v", lock, outcomes)
		}
	}
}
