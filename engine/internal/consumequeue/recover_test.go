package consumequeue

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"commitlab/engine/fsutil/dirtest"
	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap"
)

// writeFiles writes queue files directly: consecutive entries from the given base, followed by
// zeros to the end of the last file.
func writeFiles(t testing.TB, perFile, base int64, files int, entries []Entry) string {
	t.Helper()
	dir := dirtest.Scratch(t)
	all := make([]byte, int64(files)*perFile*EntryBytes)
	for i, u := range entries {
		EncodeEntry(all[i*EntryBytes:], u)
	}
	for i := range int64(files) {
		size := perFile * EntryBytes
		name := segment.FileName(base*EntryBytes + i*size)
		if err := os.WriteFile(filepath.Join(dir, name), all[i*size:(i+1)*size], 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func entriesOf(from, to int64) []Entry {
	var entries []Entry
	for n := from; n < to; n++ {
		entries = append(entries, entryAt(n))
	}
	return entries
}

// bothWays runs a test after a clean and after an unclean shutdown.
func bothWays(t *testing.T, test func(t *testing.T, clean bool)) {
	for _, clean := range []bool{true, false} {
		t.Run(fmt.Sprintf("clean=%v", clean), func(t *testing.T) { test(t, clean) })
	}
}

// apache/rocketmq#10108: RocketMQ fails to start with a negative position if the last queue file is
// empty. If the previous file is full, it also counts an all-zero entry.
func TestOpen_AcceptsAnEmptyLastFile(t *testing.T) {
	bothWays(t, func(t *testing.T, clean bool) {
		for empty := 1; empty <= 3; empty++ {
			o, _ := onHeap(4)
			o.CleanShutdown = clean
			q := openQueue(t, writeFiles(t, 4, 0, 1+empty, entriesOf(0, 4)), o)
			wantRange(t, q, 0, 4)
			if err := q.TruncateToLogEnd(300); err != nil {
				t.Fatal(err)
			}
			wantRange(t, q, 0, 3)
			put(t, q, 3, 10)
			wantRange(t, reopen(t, q, o), 0, 10)
		}
	})
}

func TestOpen_FindsTheEndAtAnyOffset(t *testing.T) {
	bothWays(t, func(t *testing.T, clean bool) {
		const perFile, base = 4, 8
		for n := int64(0); n <= 3*perFile; n++ {
			o, _ := onHeap(perFile)
			o.CleanShutdown = clean
			q := openQueue(t, writeFiles(t, perFile, base, 3, entriesOf(base, base+n)), o)
			wantRange(t, q, base, base+n)
			if want := max(n+base, 0) * recordBytes; n > 0 && q.MaxPhysical() != want {
				t.Errorf("%d entries: MaxPhysical %d, expected %d", n, q.MaxPhysical(), want)
			}
			if n > 0 {
				put(t, q, base+n, base+n+5)
				wantRange(t, q, base, base+n+5)
			}
		}
	})
}

func TestOpen_EndsQueueAtAnInvalidEntry(t *testing.T) {
	for name, bad := range map[string]Entry{
		"zero":                {},
		"negative offset":     {PhysicalOffset: -5, Size: 10},
		"negative size":       {PhysicalOffset: 10_000, Size: -10},
		"no size":             {PhysicalOffset: 10_000},
		"before its neighbor": {PhysicalOffset: 650, Size: 10},
	} {
		t.Run(name, func(t *testing.T) {
			var log logBook
			o, _ := onHeap(4)
			o.CleanShutdown = false
			o.logTo(&log)
			entries := entriesOf(0, 16)
			entries[7] = bad
			q := openQueue(t, writeFiles(t, 4, 0, 4, entries), o)
			wantRange(t, q, 0, 7)
			if q.Files() != 2 {
				t.Errorf("%d files are left", q.Files())
			}
			if log.count("level=WARN") != 1 {
				t.Errorf("log: %s", log.text.String())
			}
			put(t, q, 7, 16)
			wantRange(t, reopen(t, q, o), 0, 16)
		})
	}
}

// After an unclean shutdown, stale entries may follow a hole. They must not reappear when the hole
// is filled.
func TestOpen_StaleEntriesDoNotReappear(t *testing.T) {
	o, _ := onHeap(8)
	o.CleanShutdown = false
	entries := entriesOf(0, 8)
	entries[4] = Entry{}
	q := openQueue(t, writeFiles(t, 8, 0, 1, entries), o)
	wantRange(t, q, 0, 4)
	put(t, q, 4, 5)
	if err := q.Put(5, entryAt(20)); err != nil { // the log now has different records
		t.Fatal(err)
	}
	q = reopen(t, q, o)
	if q.Max() != 6 {
		t.Errorf("Max %d", q.Max())
	}
}

func TestOpen_RejectsMisalignedFiles(t *testing.T) {
	for name, c := range map[string]struct {
		break_ func(dir string) error
		want   []string
	}{
		"name": {
			func(dir string) error {
				return os.Rename(filepath.Join(dir, segment.FileName(80)), filepath.Join(dir, segment.FileName(100)))
			},
			[]string{segment.FileName(100), segment.FileName(80)},
		},
		"size": {
			func(dir string) error { return os.Truncate(filepath.Join(dir, segment.FileName(80)), 100) },
			[]string{segment.FileName(80), "100", "80"},
		},
		"start within an entry": {
			func(dir string) error {
				for i := range int64(3) {
					misaligned := filepath.Join(dir, segment.FileName(80*i+10))
					if err := os.Rename(filepath.Join(dir, segment.FileName(80*i)), misaligned); err != nil {
						return err
					}
				}
				return nil
			},
			[]string{segment.FileName(10)},
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := writeFiles(t, 4, 0, 3, entriesOf(0, 12))
			if err := c.break_(dir); err != nil {
				t.Fatal(err)
			}
			o, _ := onHeap(4)
			_, err := Open(dir, o)
			if err == nil {
				t.Fatal("opened")
			}
			for _, part := range c.want {
				if !strings.Contains(err.Error(), part) {
					t.Errorf("%q does not name %q", err, part)
				}
			}
		})
	}
}

// apache/rocketmq#495: after two crashes, RocketMQ's queue entries pointed at the wrong records,
// because entries past a truncation were kept.
func TestTruncateToLogEnd_RemovesEntriesPastTheLog(t *testing.T) {
	bothWays(t, func(t *testing.T, clean bool) {
		o, _ := onHeap(6)
		dir := dirtest.Scratch(t)
		q := openQueue(t, dir, o)
		put(t, q, 0, 50)
		end := int64(50)
		for round := range int64(2) {
			o.CleanShutdown = clean
			q = reopen(t, q, o)
			// The log has lost its last 20 records and half of the one before them.
			end -= 20
			if err := q.TruncateToLogEnd(end*recordBytes + recordBytes/2); err != nil {
				t.Fatal(err)
			}
			wantRange(t, q, 0, end)
			for n := end; n < end+13; n++ {
				u := entryAt(n)
				u.TagsCode = round
				if err := q.Put(n, u); err != nil {
					t.Fatal(err)
				}
			}
			q = reopen(t, q, o)
			for n := end; n < end+13; n++ {
				if u, ok := q.Read(n); !ok || u.TagsCode != round || u.PhysicalOffset != n*recordBytes {
					t.Fatalf("round %d, offset %d: %+v", round, n, u)
				}
			}
			if err := q.TruncateAt(end); err != nil {
				t.Fatal(err)
			}
			put(t, q, end, end+13)
			end += 13
			wantRange(t, q, 0, end)
		}
	})
}

// With one entry per file, RocketMQ loops forever or deletes the wrong file. An all-zero last file
// must also be accepted.
func TestTruncateToLogEnd_WorksAtAnyOffset(t *testing.T) {
	for _, perFile := range []int64{1, 2, 5, 20} {
		for n := int64(0); n <= 13; n++ {
			o, _ := onHeap(perFile)
			q := openQueue(t, dirtest.Scratch(t), o)
			put(t, q, 0, 12)
			if err := q.TruncateToLogEnd(n * recordBytes); err != nil {
				t.Fatal(err)
			}
			kept := min(n, 12)
			wantRange(t, q, 0, kept)
			if q.MaxPhysical() != kept*recordBytes {
				t.Errorf("MaxPhysical %d, expected %d", q.MaxPhysical(), kept*recordBytes)
			}
			q = reopen(t, q, o)
			wantRange(t, q, 0, kept)
			put(t, q, kept, 15)
			wantRange(t, q, 0, 15)
		}
	}
}

// A queue keeps its offsets even if all its messages are truncated.
func TestTruncateToLogEnd_KeepsTheFirstOffset(t *testing.T) {
	o, _ := onHeap(5)
	q := openQueue(t, dirtest.Scratch(t), o)
	put(t, q, 8, 20)
	if err := q.TruncateToLogEnd(0); err != nil {
		t.Fatal(err)
	}
	wantRange(t, q, 8, 8)
	wantRange(t, reopen(t, q, o), 8, 8)
}

func TestTruncateToLogEnd_RemovesTrailingPrefillEntries(t *testing.T) {
	o, _ := onHeap(5)
	q := openQueue(t, dirtest.Scratch(t), o)
	put(t, q, 0, 3)
	if err := q.SkipTo(7); err != nil {
		t.Fatal(err)
	}
	put(t, q, 7, 9)
	if err := q.TruncateToLogEnd(650); err != nil {
		t.Fatal(err)
	}
	wantRange(t, q, 0, 3)
	put(t, q, 3, 9)
	wantRange(t, q, 0, 9)
}

func TestTruncateAt_AllowsPuttingEntriesAgain(t *testing.T) {
	o, _ := onHeap(4)
	q := openQueue(t, dirtest.Scratch(t), o)
	put(t, q, 0, 10)
	if err := q.TruncateAt(5); err != nil {
		t.Fatal(err)
	}
	wantRange(t, q, 0, 5)
	if err := q.TruncateAt(7); err != nil {
		t.Fatal(err)
	}
	put(t, q, 5, 7)
	wantRange(t, reopen(t, q, o), 0, 7)
}

func TestTruncateAt_RejectsOffsetBeforeFirstFile(t *testing.T) {
	o, _ := onHeap(4)
	q := openQueue(t, dirtest.Scratch(t), o)
	put(t, q, 10, 15)
	if err := q.TruncateAt(7); !errors.Is(err, errInvalid) {
		t.Errorf("truncate at 7 of a queue whose first file starts at 8: %v", err)
	}
	wantRange(t, q, 10, 15)
}

// Truncated entries must not reappear after a power failure.
func TestTruncation_IsDurable(t *testing.T) {
	o, heap := onHeap(4)
	dir := dirtest.Scratch(t)
	q := openQueue(t, dir, o)
	put(t, q, 0, 10)
	if _, err := q.Sync(0); err != nil {
		t.Fatal(err)
	}
	if err := q.TruncateToLogEnd(300); err != nil {
		t.Fatal(err)
	}
	after := filepath.Join(dirtest.Scratch(t), "after")
	if err := heap.CrashClone(dir, after, nil); err != nil {
		t.Fatal(err)
	}
	o.CleanShutdown = false
	wantRange(t, openQueue(t, after, o), 0, 3)
}

// The first read of an unreadable page returns an error that includes the file name.
func TestFirstUse_ReportsUnreadablePages(t *testing.T) {
	perFile := int64(1024)
	dir := writeFiles(t, perFile, 0, 1, entriesOf(0, perFile))
	o := onDisk(perFile)
	o.Files.Mapper = truncateAfterMap{dir}
	q, err := Open(dir, o)
	if err != nil {
		t.Fatal(err)
	}
	defer q.Close()
	var fault *mmap.FaultError
	if _, err := q.Entries(perFile-2, 1); !errors.As(err, &fault) || !strings.HasPrefix(fault.File, dir) {
		t.Errorf("entries: %v", err)
	}
	if _, ok := q.Read(perFile - 2); ok {
		t.Error("read an entry that is gone")
	}
}

// truncateAfterMap truncates a file right after it is mapped, as another process might.
type truncateAfterMap struct{ dir string }

func (truncateAfterMap) Map(f *os.File, length int64, p mmap.Prot) (mmap.Region, error) {
	region, err := mmap.OS.Map(f, length, p)
	if err == nil {
		err = os.Truncate(f.Name(), 4096)
	}
	return region, err
}

// Simulate power failures at random moments, each losing a random subset of the unsynced sectors.
// Synced entries must survive, and all others must match the log after it has been dispatched
// again.
func TestQueue_SurvivesPowerFailures(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for -short")
	}
	for seed := range uint64(20) {
		t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) {
			rng := rand.New(rand.NewPCG(seed, 1))
			o, heap := onHeap([]int64{5, 20, 40, 300}[rng.IntN(4)])
			heap.LoseNames = true
			o.CleanShutdown = false
			dir := filepath.Join(dirtest.Scratch(t), "0")
			if err := os.Mkdir(dir, 0o755); err != nil {
				t.Fatal(err)
			}
			first, next, synced := int64(rng.IntN(20)), int64(0), int64(0)
			next = first
			for round := range 4 {
				q := openQueue(t, dir, o)
				// A clone's directory entries are already durable. The heap knows only mapped files.
				if err := errors.Join(q.files.EnsureOpen(), heap.SyncDir(dir)); err != nil {
					t.Fatal(err)
				}
				if q.Max() < synced {
					t.Fatalf("round %d: %d entries were synced, %d are left", round, synced, q.Max())
				}
				redispatch(t, q, first, next)
				check(t, q)
				for range rng.IntN(120) {
					put(t, q, next, next+1)
					next++
					if rng.IntN(25) == 0 {
						if _, err := q.Sync(0); err != nil {
							t.Fatal(err)
						}
						synced = next
					}
				}
				after := filepath.Join(dirtest.Scratch(t), "truncate")
				if err := heap.CrashClone(dir, after, rng); err != nil {
					t.Fatal(err)
				}
				q.Close()
				dir = after
			}
			q := openQueue(t, dir, o)
			redispatch(t, q, first, next)
			wantRange(t, q, first, next)
		})
	}
}

// redispatch puts the log's entries again and replaces conflicting ones, as recovery does.
func redispatch(t testing.TB, q *Queue, from, to int64) {
	t.Helper()
	for n := from; n < to; n++ {
		err := q.Put(n, entryAt(n))
		var conflict *ConflictError
		if errors.As(err, &conflict) {
			if err = q.TruncateAt(n); err == nil {
				err = q.Put(n, entryAt(n))
			}
		}
		if err != nil {
			t.Fatalf("dispatch %d again: %v", n, err)
		}
	}
}

// Entries that a killed process left in the page cache count as unsynced. The next Sync must cover
// them, but not the entries that were already durable.
func TestUncleanOpen_MarksRecentEntriesUnsynced(t *testing.T) {
	o, heap := onHeap(4)
	dir := dirtest.Scratch(t)
	q := openQueue(t, dir, o)
	put(t, q, 0, 6)
	if _, err := q.Sync(0); err != nil {
		t.Fatal(err)
	}
	put(t, q, 6, 10)
	q.Close() // written to the page cache only
	o.CleanShutdown, o.DurableLogEnd = false, entryAt(5).End()
	q = openQueue(t, dir, o)
	if n, err := q.Sync(0); n != 4*EntryBytes || err != nil {
		t.Errorf("%d bytes were left to sync (%v), want those of 4 entries", n, err)
	}
	after := filepath.Join(dirtest.Scratch(t), "after")
	if err := heap.CrashClone(dir, after, nil); err != nil {
		t.Fatal(err)
	}
	wantRange(t, openQueue(t, after, o), 0, 10)
}

// Loading scans only the files that may not be durable. Corruption in a trusted file therefore goes
// unnoticed, whereas corruption in a later file ends the queue.
func TestUncleanOpen_TrustsDurableFiles(t *testing.T) {
	o := onDisk(4)
	o.CleanShutdown, o.DurableLogEnd = false, entryAt(6).End()
	entries := entriesOf(0, 11)
	entries[2] = Entry{}
	dir := writeFiles(t, 4, 0, 3, entries)
	q, err := Open(dir, o) // bypass openQueue's invariant check
	if err != nil {
		t.Fatal(err)
	}
	defer q.Close()
	if q.Max() != 11 {
		t.Errorf("max %d, want 11", q.Max())
	}
	entries = entriesOf(0, 11)
	entries[9] = Entry{}
	dir = writeFiles(t, 4, 0, 3, entries)
	if q := openQueue(t, dir, o); q.Max() != 9 {
		t.Errorf("max %d, want 9: entries after offset 6 may be lost", q.Max())
	}
}

func TestLengthAtLogEnd_CountsEntriesBelowALogOffset(t *testing.T) {
	q := openQueue(t, writeFiles(t, 4, 4, 3, entriesOf(4, 14)), onDisk(4))
	for _, c := range []struct{ physical, want int64 }{
		{0, 0}, {entryAt(4).End() - 1, 0}, {entryAt(4).End(), 5}, {entryAt(7).End(), 8}, {entryAt(8).End() + 1, 9},
		{entryAt(12).End(), 13}, {entryAt(13).End(), 14}, {math.MaxInt64, 14},
	} {
		if got := q.LengthAtLogEnd(c.physical); got != c.want {
			t.Errorf("below %d: got %d, want %d", c.physical, got, c.want)
		}
	}
	gap := []Entry{
		entryAt(0), entryAt(1),
		prefillEntry, prefillEntry, prefillEntry, prefillEntry,
		entryAt(6), entryAt(7),
	}
	q = openQueue(t, writeFiles(t, 4, 0, 2, gap), onDisk(4))
	cases := []struct{ physical, want int64 }{
		{entryAt(0).End(), 1},
		{entryAt(1).End(), 2},
		{entryAt(5).End(), 2},
		{entryAt(6).End(), 7},
		{entryAt(7).End(), 8},
	}
	for _, c := range cases {
		if got := q.LengthAtLogEnd(c.physical); got != c.want {
			t.Errorf("with a gap, below %d: got %d, want %d", c.physical, got, c.want)
		}
	}
	if q := openQueue(t, dirtest.Scratch(t), onDisk(4)); q.LengthAtLogEnd(math.MaxInt64) != 0 {
		t.Errorf("an empty queue has %d", q.LengthAtLogEnd(math.MaxInt64))
	}
}

func TestSum_DetectsMissingQueuesAndEntries(t *testing.T) {
	root := dirtest.Scratch(t)
	table, err := OpenTable(root, onDisk(4))
	if err != nil {
		t.Fatal(err)
	}
	defer table.Close()
	fill := func(topic string, id int32, from, to int64) {
		t.Helper()
		q, err := table.GetOrCreate(topic, id)
		if err != nil {
			t.Fatal(err)
		}
		put(t, q, from, to)
	}
	limit := entryAt(5).End()
	empty := table.Sum(limit)
	fill("a", 0, 0, 6)
	fill("a", 1, 0, 3)
	fill("b", 0, 0, 1)
	sum := table.Sum(limit)
	if empty != 0 || sum == 0 {
		t.Errorf("sum of nothing %d, of three queues %d", empty, sum)
	}
	fill("a", 0, 6, 20)
	later, err := table.GetOrCreate("c", 0)
	if err == nil {
		err = later.Put(0, entryAt(30))
	}
	if err != nil {
		t.Fatal(err)
	}
	if got := table.Sum(limit); got != sum {
		t.Errorf("later entries changed the sum from %d to %d", sum, got)
	}
	if err := deleteTopic(table, "b"); err != nil {
		t.Fatal(err)
	}
	if got := table.Sum(limit); got == sum {
		t.Error("sum is the same without a queue")
	}
	fill("b", 0, 0, 1)
	if got := table.Sum(limit); got != sum {
		t.Errorf("sum is %d with the queue built again, was %d", got, sum)
	}
	if err := errors.Join(table.Get("a", 1).TruncateAt(2), table.Get("a", 0).TruncateAt(5)); err != nil {
		t.Fatal(err)
	}
	if got := table.Sum(limit); got == sum {
		t.Error("sum is the same without an entry of each of two queues")
	}
}

// A topic that is created again after its deletion continues its offsets. Its first entry used to
// change the sum for earlier log offsets.
func TestSum_IgnoresQueuesCreatedLater(t *testing.T) {
	table := openTable(t, dirtest.Scratch(t), onDisk(100))
	put(t, create(t, table, "a", 0), 0, 6)
	limit := entryAt(5).End()
	sum := table.Sum(limit)
	late := create(t, table, "late", 0)
	put(t, late, 50, 53)
	if got := table.Sum(limit); got != sum {
		t.Errorf("later entries changed the sum from %d to %d", sum, got)
	}
	cases := []struct{ physical, want int64 }{
		{0, 0},
		{entryAt(50).End() - 1, 0},
		{entryAt(50).End(), 51},
		{entryAt(52).End(), 53},
	}
	for _, c := range cases {
		if got := late.LengthAtLogEnd(c.physical); got != c.want {
			t.Errorf("below %d: got %d, want %d", c.physical, got, c.want)
		}
	}
}

// A power cut can leave the newest file empty and lose earlier ones, after which the queue is rebuilt.
func TestRebuild_RemovesAnEmptyLastFile(t *testing.T) {
	const perFile = 8
	root := t.TempDir()
	dir := filepath.Join(root, "t", "0")
	empty := filepath.Join(dir, segment.FileName(perFile*EntryBytes))
	if err := errors.Join(os.MkdirAll(dir, 0o777), os.WriteFile(empty, nil, 0o666)); err != nil {
		t.Fatal(err)
	}
	table, err := LoadTable(root, onDisk(perFile))
	if err != nil {
		t.Fatal(err)
	}
	defer table.Close()
	q := table.Get("t", 0)
	q.MarkForRebuild()
	if err := table.MakeWritable(); err != nil {
		t.Fatal(err)
	}
	put(t, q, 0, 2*perFile)
}
