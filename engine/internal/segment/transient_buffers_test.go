package segment

import (
	"bytes"
	"errors"
	"os"
	"strings"
	"syscall"
	"testing"

	"commitlab/engine/mmap"
	"commitlab/engine/mmap/mmaptest"
)

const testBufferBytes = 1000

// newStaged creates a file that appends through count transient buffers.
func newStaged(t *testing.T, count int, onEmpty func()) (*File, *Pool, *mmaptest.Heap) {
	t.Helper()
	o, heap := newOptions()
	pool, err := NewPool(count, testBufferBytes, o, onEmpty)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { pool.Close() })
	o.TransientPool = pool
	return newFileAt(t, o, 0), pool, heap
}

func mustCommit(t *testing.T, f *File, want int64) {
	t.Helper()
	if n, err := f.Commit(); err != nil || n != want {
		t.Fatalf("commit: %d, %v, want %d", n, err, want)
	}
}

// Buffered data is not readable until it is committed, and then appears in order.
func TestTransient_ReadersSeeOnlyCommittedData(t *testing.T) {
	f, _, _ := newStaged(t, 4, func() {})
	mustCommit(t, f, 0)
	var want []byte
	for i := range 8 { // 400 bytes each, so two fit in a buffer with space to spare
		appendBytes(t, f, 400, byte(i+1))
		want = append(want, bytes.Repeat([]byte{byte(i + 1)}, 400)...)
	}
	if f.ReadPosition() != 0 || f.WritePosition() != 3200 {
		t.Errorf("before the commit: readable to %d, written to %d", f.ReadPosition(), f.WritePosition())
	}
	if _, err := f.View(0, 1); err == nil {
		t.Error("a byte that is only in a buffer was read")
	}
	mustCommit(t, f, 3200)
	v, err := f.View(0, 3200)
	if err != nil || !bytes.Equal(v.Bytes(), want) {
		t.Errorf("committed bytes differ (%v)", err)
	}
	v.Release()
	appendBytes(t, f, 10, 99) // into the buffer that is half full
	mustCommit(t, f, 10)
	mustCommit(t, f, 0)
}

func TestTransient_SealedFileReturnsItsBuffers(t *testing.T) {
	f, pool, _ := newStaged(t, 2, func() {})
	appendBytes(t, f, 800, 1)
	appendBytes(t, f, 8, 2)
	f.Seal()
	if _, err := f.Commit(); err != nil {
		t.Fatal(err)
	}
	if f.ReadPosition() != f.Size() || !f.Full() {
		t.Errorf("readable to %d of %d", f.ReadPosition(), f.Size())
	}
	if n := len(pool.free); n != 2 {
		t.Errorf("%d of 2 buffers are free", n)
	}
}

// An appender that finds no free buffer requests a commit and continues after it. This includes the
// first append to a file that was created while all buffers were in use.
func TestTransient_AppenderWaitsForACommit(t *testing.T) {
	called := make(chan struct{}, 1)
	f, pool, _ := newStaged(t, 2, func() { called <- struct{}{} })
	appendBytes(t, f, 900, 1)
	appendBytes(t, f, 900, 2)
	done := make(chan struct{})
	go func() {
		defer close(done)
		if b, err := f.Reserve(900); err != nil || len(b) != 900 {
			t.Errorf("reserve: %d bytes, %v", len(b), err)
		}
	}()
	<-called
	if !pool.HasWaiters() {
		t.Error("the pool does not report the waiting append")
	}
	mustCommit(t, f, 1800)
	<-done
	if pool.HasWaiters() {
		t.Error("the pool is still starved")
	}
}

// If the buffers cannot be committed, the waiting appender gets the error and the data is kept for
// a later commit.
func TestTransient_AppenderGetsTheCommitError(t *testing.T) {
	called := make(chan struct{}, 1)
	f, pool, heap := newStaged(t, 2, func() { called <- struct{}{} })
	appendBytes(t, f, 900, 1)
	appendBytes(t, f, 900, 2)
	result := make(chan error)
	go func() {
		_, err := f.Reserve(900)
		result <- err
	}()
	<-called
	heap.Fail(syscall.ENOSPC, 1, mmaptest.OpWrite)
	n, err := f.Commit()
	if n != 0 || !errors.Is(err, syscall.ENOSPC) {
		t.Fatalf("commit: %d, %v", n, err)
	}
	pool.FailWaiters(err)
	if err := <-result; !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("reserve: got %v, want ENOSPC", err)
	}
	mustCommit(t, f, 1800)
	if b, err := f.Reserve(900); err != nil || len(b) != 900 {
		t.Errorf("reserve after space returned: %v", err)
	}
}

func TestPool_CloseEndsWaits(t *testing.T) {
	called := make(chan struct{}, 1)
	f, pool, _ := newStaged(t, 1, func() { called <- struct{}{} })
	appendBytes(t, f, 900, 1)
	result := make(chan error)
	go func() {
		_, err := f.Reserve(900)
		result <- err
	}()
	<-called
	for range 2 { // the second one does nothing
		if err := pool.Close(); err != nil {
			t.Error(err)
		}
	}
	if err := <-result; !errors.Is(err, ErrBuffersClosed) {
		t.Errorf("got %v, want ErrBuffersClosed", err)
	}
}

// A buffer must not be written to a file that another process has truncated, because that would
// leave a hole in place of records.
func TestCommit_RejectsATruncatedFile(t *testing.T) {
	f, _, _ := newStaged(t, 2, func() {})
	appendBytes(t, f, 600, 1)
	mustCommit(t, f, 600)
	appendBytes(t, f, 100, 2)
	if err := os.Truncate(f.Path(), 500); err != nil {
		t.Fatal(err)
	}
	if _, err := f.Commit(); err == nil || !strings.Contains(err.Error(), "500 bytes") {
		t.Errorf("commit: got %v", err)
	}
	if info, err := os.Stat(f.Path()); err != nil || info.Size() != 500 {
		t.Errorf("the file now: %v, %v", info, err)
	}
}

// A record larger than a transient buffer is committed in order, and leaves the pool unchanged.
func TestTransient_CommitsARecordLargerThanABuffer(t *testing.T) {
	f, pool, _ := newStaged(t, 3, func() {})
	var want []byte
	for i, n := range []int{10, testBufferBytes + 1, 10} {
		b, err := f.Reserve(int64(n))
		if err != nil {
			t.Fatal(err)
		}
		record := bytes.Repeat([]byte{byte(i + 1)}, n)
		f.Publish(int64(copy(b, record)))
		want = append(want, record...)
	}
	f.Seal()
	if _, err := f.Commit(); err != nil {
		t.Fatal(err)
	}
	v, err := f.View(0, int64(len(want)))
	if err != nil || !bytes.Equal(v.Bytes(), want) {
		t.Errorf("committed bytes differ (%v)", err)
	}
	v.Release()
	if n := len(pool.free); n != 3 {
		t.Fatalf("%d of 3 buffers are free", n)
	}
	for range 3 {
		if b := <-pool.free; len(b) != testBufferBytes {
			t.Errorf("the pool has a buffer of %d bytes", len(b))
		}
	}
}

func TestPool_LocksBuffersWithMemoryLock(t *testing.T) {
	for _, lock := range []bool{false, true} {
		o, _ := newOptions()
		o.MemoryLock = lock
		pool, err := NewPool(2, 4096, o, func() {})
		if err != nil {
			t.Fatal(err)
		}
		defer pool.Close()
		if tried := o.OptionalCalls.Outcomes()["mlock transient buffers"] != ""; tried != lock {
			t.Errorf("MemoryLock %v: %v", lock, o.OptionalCalls.Outcomes())
		}
	}
}

// Files that would fill all memory are not locked. The kernel once killed a store that ran as root,
// with RocketMQ's warm-up settings, in a 1 GiB cgroup.
func TestLock_SkipsFilesThatExceedMemory(t *testing.T) {
	memory, _ := mmap.Memory()
	if memory == 0 {
		t.Skip("the size of the memory is not known here")
	}
	err := (&File{size: memory / 2}).lockPages()
	if err == nil || !strings.Contains(err.Error(), "do not fit into the memory") {
		t.Errorf("two files of half the memory: %v", err)
	}
}
