package consumequeue

import (
	"errors"
	"math"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"commitlab/engine/fsutil/dirtest"
	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap/mmaptest"
)

func TestPut_ContinuesAcrossFiles(t *testing.T) {
	o, _ := onHeap(5)
	q := openQueue(t, dirtest.Scratch(t), o)
	put(t, q, 0, 12)
	wantRange(t, q, 0, 12)
	if got := q.MaxPhysical(); got != 12*recordBytes {
		t.Errorf("MaxPhysical %d", got)
	}
	if q.Files() != 3 {
		t.Errorf("%d files", q.Files())
	}
	wantRange(t, reopen(t, q, o), 0, 12)
}

func TestPutRun_StopsAtAnExistingEntryAndAtTheEndOfAFile(t *testing.T) {
	o, _ := onHeap(5)
	q := openQueue(t, dirtest.Scratch(t), o)
	put(t, q, 0, 2)
	var entries []Entry
	for n := range int64(12) {
		entries = append(entries, entryAt(n))
	}
	offset := 0
	for _, want := range []int{1, 1, 3, 5, 2} {
		if got, err := q.PutRun(int64(offset), entries[offset:]); got != want || err != nil {
			t.Fatalf("from offset %d: stored %d entries with the error %v, want %d", offset, got, err, want)
		}
		offset += want
	}
	wantRange(t, reopen(t, q, o), 0, 12)
}

// Recovery dispatches records again that were already dispatched before the restart.
func TestPut_IsIdempotent(t *testing.T) {
	o, heap := onHeap(5)
	q := openQueue(t, dirtest.Scratch(t), o)
	put(t, q, 0, 12)
	before := len(heap.Trace())
	put(t, q, 0, 12)
	wantRange(t, q, 0, 12)
	if after := heap.Trace(); len(after) != before {
		t.Errorf("putting again did %v", after[before:])
	}
}

// RocketMQ appends an entry even if its offset is beyond the end of the queue, after which
// positions and offsets in the queue disagree.
func TestPut_RejectsGapsAndConflicts(t *testing.T) {
	o, _ := onHeap(5)
	q := openQueue(t, dirtest.Scratch(t), o)
	put(t, q, 0, 7)
	var gap *GapError
	if err := q.Put(9, entryAt(9)); !errors.As(err, &gap) || gap.QueueOffset != 9 || gap.Max != 7 {
		t.Errorf("put 2 ahead: %v", err)
	}
	var conflict *ConflictError
	err := q.Put(3, entryAt(9))
	if !errors.As(err, &conflict) || conflict.Have != entryAt(3) || conflict.Want != entryAt(9) {
		t.Errorf("put over another entry: %v", err)
	}
	wrongTags := entryAt(3)
	wrongTags.TagsCode++
	if err := q.Put(3, wrongTags); !errors.As(err, &conflict) {
		t.Errorf("put over other tags: %v", err)
	}
	for _, err := range []error{gap, conflict} {
		if text := err.Error(); !strings.Contains(text, q.Dir()) || !strings.Contains(text, " offset ") {
			t.Errorf("%q names neither queue nor offset", text)
		}
	}
	wantRange(t, q, 0, 7)
	put(t, q, 7, 8)
}

// The first Put reads the later entries of the file in advance.
func TestPut_IgnoresAnOffsetWhoseFileWasDeletedSinceItWasRead(t *testing.T) {
	o, _ := onHeap(5)
	q := openQueue(t, dirtest.Scratch(t), o)
	put(t, q, 0, 12)
	if err := q.Put(0, entryAt(0)); err != nil {
		t.Fatal(err)
	}
	if deleted, err := q.DeleteBefore(entryAt(7).PhysicalOffset); deleted != 1 || err != nil {
		t.Fatalf("deleted %d files, error %v", deleted, err)
	}
	if err := q.Put(1, entryAt(20)); err != nil {
		t.Error(err)
	}
}

func TestPut_RejectsInvalidEntries(t *testing.T) {
	o, _ := onHeap(5)
	q := openQueue(t, dirtest.Scratch(t), o)
	for offset, u := range map[int64]Entry{
		0: {}, 1: prefillEntry, 2: {PhysicalOffset: -1, Size: 1}, 3: {PhysicalOffset: math.MaxInt64, Size: 1},
		-1: entryAt(0), math.MaxInt64: entryAt(0), math.MaxInt64 / EntryBytes: entryAt(0),
	} {
		if err := q.Put(offset, u); !errors.Is(err, errInvalid) {
			t.Errorf("put %+v at %d: %v", u, offset, err)
		}
	}
	wantRange(t, q, 0, 0)
}

func TestPut_AcceptsExistingExtensionAddress(t *testing.T) {
	o, _ := onHeap(5)
	q := openQueue(t, dirtest.Scratch(t), o)
	stored := entryAt(0)
	stored.TagsCode = extAddress(40)
	if err := q.Put(0, stored); err != nil {
		t.Fatal(err)
	}
	if err := q.Put(0, entryAt(0)); err != nil {
		t.Error(err)
	}
	other := entryAt(0)
	other.Size++
	if err := q.Put(0, other); err == nil {
		t.Error("an entry for another record was accepted as the existing one")
	}
}

// A queue starts at a non-zero offset if it is rebuilt after its older messages have expired.
func TestPut_PrefillsBeforeANonZeroFirstOffset(t *testing.T) {
	for _, first := range []int64{1, 4, 5, 13, 15} {
		o, _ := onHeap(5)
		q := openQueue(t, dirtest.Scratch(t), o)
		put(t, q, first, first+8)
		wantRange(t, q, first, first+8)
		base := first / 5 * 5
		if name := filepath.Base(q.files.Files()[0].Path()); name != segment.FileName(base*EntryBytes) {
			t.Errorf("first entry %d: first file %s", first, name)
		}
		for n := base; n < first; n++ {
			if u, err := q.readEntry(n); err != nil || !u.IsPrefill() {
				t.Errorf("first entry %d: offset %d holds %+v (%v)", first, n, u, err)
			}
		}
		// RocketMQ would restart such a queue at offset 0.
		wantRange(t, reopen(t, q, o), first, first+8)
	}
}

// A crash before the first real entry leaves a queue with only pre-fill entries. Their size makes
// RocketMQ believe that the first 2 GiB of the log are dispatched, so it skips those records.
func TestPut_IsNotSkippedAfterPrefillEntries(t *testing.T) {
	o, _ := onHeap(5)
	q := openQueue(t, dirtest.Scratch(t), o)
	if err := q.Reset(8); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if q.Min() != 8 || q.Max() != 8 || q.MaxPhysical() != 0 {
			t.Fatalf("[%d, %d), MaxPhysical %d", q.Min(), q.Max(), q.MaxPhysical())
		}
		o.CleanShutdown = !o.CleanShutdown
		q = reopen(t, q, o)
	}
	put(t, q, 8, 20)
	wantRange(t, q, 8, 20)
}

// An empty queue accepts any first offset, regardless of existing pre-fill entries.
func TestPut_StartsAnEmptyQueueAtAnyOffset(t *testing.T) {
	o, _ := onHeap(5)
	q := openQueue(t, dirtest.Scratch(t), o)
	if err := q.Reset(3); err != nil {
		t.Fatal(err)
	}
	put(t, q, 9, 12)
	wantRange(t, q, 9, 12)
	wantRange(t, reopen(t, q, o), 9, 12)
}

func TestSkipTo_FillsAGap(t *testing.T) {
	o, _ := onHeap(5)
	q := openQueue(t, dirtest.Scratch(t), o)
	put(t, q, 0, 3)
	if err := q.SkipTo(7); err != nil {
		t.Fatal(err)
	}
	put(t, q, 7, 9)
	for range 2 {
		if q.Min() != 0 || q.Max() != 9 || q.MaxPhysical() != 900 {
			t.Fatalf("[%d, %d), MaxPhysical %d", q.Min(), q.Max(), q.MaxPhysical())
		}
		for n := int64(0); n < 9; n++ {
			if u, ok := q.Read(n); ok != (n < 3 || n >= 7) || ok && u != entryAt(n) {
				t.Errorf("offset %d: %+v, %v", n, u, ok)
			}
		}
		q = reopen(t, q, o)
	}
	for _, bad := range []int64{8, 15, math.MaxInt64} {
		if err := q.SkipTo(bad); !errors.Is(err, errInvalid) {
			t.Errorf("skip to %d: %v", bad, err)
		}
	}
}

func TestSkipTo_AdvancesMinOfAnEmptyQueue(t *testing.T) {
	o, _ := onHeap(5)
	q := openQueue(t, dirtest.Scratch(t), o)
	put(t, q, 0, 3)
	corrected(t, q, 1000)
	if err := q.SkipTo(6); err != nil {
		t.Fatal(err)
	}
	wantRange(t, q, 6, 6)
}

func TestReset_RestartsTheQueue(t *testing.T) {
	for _, to := range []int64{2, 3, 20, 101} {
		o, _ := onHeap(5)
		q := openQueue(t, dirtest.Scratch(t), o)
		put(t, q, 0, 12)
		held, err := q.Entries(0, 5)
		if err != nil {
			t.Fatal(err)
		}
		if err := q.Reset(to); err != nil {
			t.Fatal(err)
		}
		wantRange(t, q, to, to)
		if held.At(4) != entryAt(4) {
			t.Errorf("held entry became %+v", held.At(4))
		}
		put(t, q, to, to+6)
		wantRange(t, q, to, to+6)
		wantRange(t, reopen(t, q, o), to, to+6)
		held.Release()
	}
}

// A failed Put must not advance the queue. RocketMQ advances its maximum first, so a retry is
// ignored and the entry is lost. In alibaba/rocketmq#331 the store also stayed unwritable after
// space had been freed.
func TestPut_CanBeRetriedAfterAnyFailure(t *testing.T) {
	full := errors.New("no space left")
	for _, op := range []mmaptest.Op{mmaptest.OpAllocate, mmaptest.OpSyncFile, mmaptest.OpSyncDir, mmaptest.OpMap} {
		t.Run(string(op), func(t *testing.T) {
			o, heap := onHeap(4)
			q := openQueue(t, dirtest.Scratch(t), o)
			put(t, q, 0, 4)
			heap.Fail(full, 2, op)
			for range 2 {
				if err := q.Put(4, entryAt(4)); !errors.Is(err, full) {
					t.Fatalf("put: %v", err)
				}
				wantRange(t, q, 0, 4)
				if q.MaxPhysical() != 400 {
					t.Fatalf("MaxPhysical %d", q.MaxPhysical())
				}
			}
			left, err := os.ReadDir(q.Dir())
			if err != nil || len(left) != 1 {
				t.Errorf("failures left %v (%v)", left, err)
			}
			put(t, q, 4, 9)
			wantRange(t, reopen(t, q, o), 0, 9)
		})
	}
}

func TestPut_CompletesAFailedReset(t *testing.T) {
	o, heap := onHeap(4)
	q := openQueue(t, dirtest.Scratch(t), o)
	put(t, q, 0, 6)
	full := errors.New("no space left")
	heap.Fail(full, 1, mmaptest.OpAllocate)
	if err := q.Reset(10); !errors.Is(err, full) {
		t.Fatal(err)
	}
	wantRange(t, q, 10, 10)
	put(t, q, 10, 13)
	wantRange(t, reopen(t, q, o), 10, 13)
}

// If the disk cannot allocate a page, Put must return an error with the cause instead of crashing
// the process.
func TestPut_ReturnsPageFaultsAsErrors(t *testing.T) {
	o := onDisk(4096) // 20 pages
	q := openQueue(t, dirtest.Scratch(t), o)
	put(t, q, 0, 10)
	path := q.files.Last().Path()
	if err := os.Truncate(path, 4096); err != nil {
		t.Fatal(err)
	}
	n := int64(10)
	for ; n < 4096/EntryBytes; n++ { // the only remaining page
		put(t, q, n, n+1)
	}
	if err := q.Put(n, entryAt(n)); err == nil {
		t.Fatal("put into a page that does not exist")
	}
	wantRange(t, q, 0, n)
	if err := os.Truncate(path, 4096*EntryBytes); err != nil {
		t.Fatal(err)
	}
	put(t, q, n, n+10)
	wantRange(t, q, 0, n+10)
}

func TestQueue_RejectsWritesAfterClose(t *testing.T) {
	o, _ := onHeap(4)
	q := openQueue(t, dirtest.Scratch(t), o)
	put(t, q, 0, 3)
	q.Close()
	results := map[string]error{
		"put":      q.Put(3, entryAt(3)),
		"skip":     q.SkipTo(4),
		"reset":    q.Reset(9),
		"truncate": q.TruncateAt(1),
	}
	for name, err := range results {
		if !errors.Is(err, ErrClosed) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if u, ok := q.Read(0); ok {
		t.Errorf("read %+v", u)
	}
}

func TestOpen_RejectsInvalidOptions(t *testing.T) {
	for name, change := range map[string]func(*Options){
		"file size":    func(o *Options) { o.Files.FileBytes = 2001 },
		"no file size": func(o *Options) { o.Files.FileBytes = 0 },
	} {
		o := onDisk(5)
		change(&o)
		if _, err := Open(dirtest.Scratch(t), o); err == nil {
			t.Errorf("%s: opened", name)
		}
		if _, err := OpenTable(dirtest.Scratch(t), o); err == nil {
			t.Errorf("%s: table opened", name)
		}
	}
	if _, err := Open(filepath.Join(os.DevNull, "x"), onDisk(5)); !errors.Is(err, syscall.ENOTDIR) {
		t.Errorf("queue below a file: %v", err)
	}
}
