package index

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"testing"

	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
	"commitlab/engine/mmap/mmaptest"
)

// apache/rocketmq#3868: after a kill, RocketMQ discarded the whole newest index file, and its older
// keys were lost permanently. A kill does not lose written bytes.
func TestRecover_KeepsTheUnfinishedFile(t *testing.T) {
	b := newRealBed(t)
	l := Layout{Slots: 100, Items: 400}
	s := b.open(l)
	for i := range int64(300) {
		add(t, s, i*50, 1_000_000+i, fmt.Sprint("key", i))
	}
	abandon(s)
	s = b.openUnclean(l, 0)
	if end := s.EndPhysical(); end < 298*50 {
		t.Errorf("end is %d, want all but the last item or two kept", end)
	}
	for i := range int64(300) {
		if i*50 >= s.EndPhysical() {
			add(t, s, i*50, 1_000_000+i, fmt.Sprint("key", i))
		}
	}
	for i := range int64(300) {
		if got := find(t, s, fmt.Sprint("key", i), 0, forever); !slices.Equal(got, []int64{i * 50}) {
			t.Errorf("key%d: candidates %v", i, got)
		}
	}
}

// A process killed in the middle of a Put leaves an item that is counted but not reachable from a
// slot, and an outdated end offset.
func TestRecover_RepairsAnInterruptedPut(t *testing.T) {
	b := newFixture(t)
	s := b.open(small)
	add(t, s, 0, 1_000_000, "a", "b")
	name := s.Files()[0].Name()
	hash := message.KeyHash("T", "c")
	closeSet(t, s)
	item := make([]byte, ItemBytes)
	encodeItem(item, Item{Hash: hash, Physical: 100})
	b.patch(name, small.itemPosition(3), item)
	b.patch(name, countAt, word(4))
	s = b.openUnclean(small, 0)
	add(t, s, 100, 1_000_000, "c", "d")
	if n := s.Snapshot().Items; n != 4 {
		t.Errorf("%d items, want 4", n)
	}
	for _, key := range []string{"c", "d"} {
		if got := find(t, s, key, 0, forever); !slices.Equal(got, []int64{100}) {
			t.Errorf("%s: candidates %v, want 100", key, got)
		}
	}
}

// apache/rocketmq#4463: a clean shutdown did not sync the unfinished file, so a subsequent power
// failure lost keys that the checkpoint recorded as durable.
func TestClose_SyncsTheUnfinishedFile(t *testing.T) {
	b := newFixture(t)
	s := b.open(small)
	for i := range int64(10) {
		add(t, s, i, 1000, fmt.Sprint("k", i))
	}
	file := s.Files()[0].Path()
	closeSet(t, s)
	b.heap.Record(mmaptest.Event{Op: "closed"})
	var order []mmaptest.Op
	for _, e := range b.heap.Trace() {
		if e.Path == file && e.Op == mmaptest.OpSyncData || e.Op == "closed" {
			order = append(order, e.Op)
		}
	}
	if want := []mmaptest.Op{mmaptest.OpSyncData, "closed"}; !slices.Equal(order, want) {
		t.Errorf("calls %v, want %v", order, want)
	}
	b.powerCut(nil)
	s = b.open(small)
	for i := range int64(10) {
		if got := find(t, s, fmt.Sprint("k", i), 0, forever); !slices.Equal(got, []int64{i}) {
			t.Errorf("k%d: candidates %v", i, got)
		}
	}
}

// powerCut resets the fixture to the data that is on disk and abandons open files.
func (b *fixture) powerCut(rng *rand.Rand) {
	b.t.Helper()
	after := b.t.TempDir() + "/after"
	if err := b.heap.CrashClone(b.dir, after, rng); err != nil {
		b.t.Fatal(err)
	}
	if err := os.MkdirAll(after, 0o755); err != nil {
		b.t.Fatal(err)
	}
	b.dir = after
}

// The kernel reports a writeback error only once, possibly to the sync that makes a file's name
// durable. After that failure no further file may count as durable.
func TestSync_FailsAfterAFailedNameSync(t *testing.T) {
	b := newFixture(t)
	o := b.options(Layout{Slots: 3, Items: 4})
	o.Files.DeferMetadataSync = true
	s := b.openWith(o)
	for i := range int64(3) { // a full file
		add(t, s, i, 1000+i, "k")
	}
	broken := errors.New("input/output error")
	b.heap.Fail(broken, 1, mmaptest.OpSyncFile)
	if err := s.Put(1, 3, 1003); !errors.Is(err, broken) {
		t.Fatalf("put that needs the next file: %v", err)
	}
	if n, err := s.Step(b.now); n != 0 || !errors.Is(err, broken) || s.DurableMs() != 0 {
		t.Errorf("step: %d files, %v, durable to %d; want the failure and nothing durable", n, err, s.DurableMs())
	}
	abandon(s)
}

// The dispatcher rolls the index, so a sync at that moment would delay every message.
func TestRoll_WaitsForNoSyncIfStepKeepsUp(t *testing.T) {
	b := newFixture(t)
	o := b.options(Layout{Slots: 3, Items: 8})
	o.Files.DeferMetadataSync = true
	s := b.openWith(o)
	for i := range int64(7) { // a full file
		if _, err := s.Step(b.now); err != nil {
			t.Fatal(err)
		}
		add(t, s, i, 1000+i, "k")
	}
	before := len(b.heap.Trace())
	add(t, s, 7, 1007, "k")
	if len(s.Files()) != 2 {
		t.Fatal("the index did not roll")
	}
	for _, e := range b.heap.Trace()[before:] {
		if e.Op == mmaptest.OpSyncFile || e.Op == mmaptest.OpSyncDir {
			t.Errorf("the roll called %s on %s", e.Op, e.Path)
		}
	}
}

// Step syncs full files oldest first, and DurableMs advances only after each sync.
func TestStep_SyncsFullFilesInOrder(t *testing.T) {
	b := newFixture(t)
	woken := 0
	o := b.options(Layout{Slots: 3, Items: 4})
	o.Wake = func() { woken++ }
	s := b.openWith(o)
	for i := range int64(8) {
		add(t, s, i, 1000+i, "k")
	}
	if woken != 2 {
		t.Errorf("woken %d times, want once per full file", woken)
	}
	for _, want := range []struct {
		worked    int
		durableMs int64
		unsynced  int
	}{{1, 1002, 1}, {1, 1005, 0}, {0, 1005, 0}} {
		worked, err := s.Step(b.now)
		snap := s.Snapshot()
		snapshotRight := snap.DurableMs == want.durableMs && snap.UnsyncedFiles == want.unsynced
		if err != nil || worked != want.worked || !snapshotRight {
			t.Errorf("step: %d (%v), durable to %d, %d files unsynced; want %+v",
				worked, err, snap.DurableMs, snap.UnsyncedFiles, want)
		}
	}
	var synced []string
	for _, e := range b.heap.Trace() {
		if e.Op == mmaptest.OpSyncData {
			synced = append(synced, e.Path)
		}
	}
	if want := []string{s.Files()[0].Path(), s.Files()[1].Path()}; !slices.Equal(synced, want) {
		t.Errorf("synced %v, want %v", synced, want)
	}
}

// The kernel reports a writeback error only once, so a later successful sync proves nothing.
func TestSync_FailureIsPermanent(t *testing.T) {
	b := newFixture(t)
	s := b.open(Layout{Slots: 3, Items: 4})
	for i := range int64(8) {
		add(t, s, i, 1000+i, "k")
	}
	broken := errors.New("bad sector")
	b.heap.Fail(broken, 1, mmaptest.OpSync, mmaptest.OpSyncData)
	for range 3 {
		if worked, err := s.Step(b.now); worked != 0 || !errors.Is(err, broken) {
			t.Errorf("step: %d, %v; want the failure", worked, err)
		}
	}
	if got := s.DurableMs(); got != 0 {
		t.Errorf("durable to %d, want 0", got)
	}
	if s.Snapshot().SyncFailed == "" {
		t.Error("the snapshot does not report the failure")
	}
	if err := s.Close(); !errors.Is(err, broken) {
		t.Errorf("close: %v, want the failure", err)
	}
}

// alibaba/rocketmq#300: a file that a reader held during cleaning was never deleted, and blocked
// the deletion of newer files.
func TestDeleteBefore_IsNotBlockedByCursors(t *testing.T) {
	b := newFixture(t)
	s := b.open(Layout{Slots: 3, Items: 3})
	for i := range int64(10) {
		add(t, s, i*10, 1000, "k")
	}
	c := s.Search(message.KeyHash("T", "k"), 0, forever)
	for c.Next() && c.Physical() != 10 {
	}
	n, err := s.DeleteBefore(80)
	if n != 4 || err != nil {
		t.Errorf("%d files left the list (%v), want 4: the last records are at 10, 30, 50, 70", n, err)
	}
	if names := b.names(); len(names) != 1 {
		t.Errorf("names left: %v, want the newest file's", names)
	}
	if n := s.Snapshot().HeldFiles; n != 1 {
		t.Errorf("%d files are held, want the one under the cursor", n)
	}
	if got, want := find(t, s, "k", 0, forever), []int64{90, 80}; !slices.Equal(got, want) {
		t.Errorf("candidates %v, want %v", got, want)
	}
	if !c.Next() || c.Physical() != 0 {
		t.Errorf("the cursor does not continue in the file that it holds: %d", c.Physical())
	}
	c.Next()
	c.Release()
	if _, err := s.DeleteBefore(80); err != nil {
		t.Error(err)
	}
	if n := s.Snapshot().HeldFiles; n != 0 {
		t.Errorf("%d files are still held", n)
	}
}

// apache/kafka#8936: Kafka read the zeros after the last entry as an entry with time 0, and deleted
// recent data.
func TestDeleteBefore_IgnoresTrailingZeros(t *testing.T) {
	b := newFixture(t)
	s := b.open(small)
	add(t, s, 1000, 5_000_000, "k")
	closeSet(t, s)
	s = b.open(small)
	if n, err := s.DeleteBefore(1000); n != 0 || err != nil {
		t.Errorf("%d files deleted (%v)", n, err)
	}
	if n, err := s.DeleteBefore(forever); n != 0 || err != nil {
		t.Errorf("%d files deleted (%v), want the newest kept", n, err)
	}
	if s.EndMs() != 5_000_000 || s.EndPhysical() != 1000 || s.BeginPhysical() != 1000 {
		t.Errorf("set ends at %d, %d", s.EndPhysical(), s.EndMs())
	}
}

// A file is kept if its last record is the first record of the log.
func TestDeleteBefore_KeepsFileWithFirstLiveRecord(t *testing.T) {
	b := newFixture(t)
	s := b.open(Layout{Slots: 3, Items: 3})
	for i := range int64(6) {
		add(t, s, i*10, 1000, "k")
	}
	for _, c := range []struct {
		min  int64
		want int
	}{{10, 0}, {11, 1}, {30, 0}, {1000, 1}} {
		if n, err := s.DeleteBefore(c.min); n != c.want || err != nil {
			t.Errorf("below %d: %d files (%v), want %d", c.min, n, err, c.want)
		}
	}
}

// The log can end before the index does, after a power failure or if its directory was emptied.
// Items past the end must be removed from all files, and new records at the same offsets must be
// indexed.
func TestTruncate_RemovesItemsPastTheLog(t *testing.T) {
	l := Layout{Slots: 3, Items: 6}
	for limit := int64(0); limit <= 230; limit += 5 {
		b := newFixture(t)
		s := b.open(l)
		for i := range int64(22) {
			add(t, s, i*10, 1_000_000+i*1000, "k", fmt.Sprint("k", i))
		}
		closeSet(t, s)
		s = b.open(l)
		if err := s.Truncate(limit); err != nil {
			t.Fatal(err)
		}
		audit(t, s)
		if end := s.EndPhysical(); end >= limit && end != -1 || end < limit-30 && end != 210 {
			t.Errorf("limit %d: end is %d", limit, end)
		}
		var want []int64
		for i := range int64(22) {
			if i*10 < limit {
				if i*10 >= s.EndPhysical() {
					add(t, s, i*10, 1_000_000+i*1000, "k", fmt.Sprint("k", i))
				}
				want = append(want, i*10)
			}
		}
		for at := limit; at < 250; at += 7 {
			add(t, s, at, 2_000_000, "k")
			want = append(want, at)
		}
		slices.Reverse(want)
		if got := find(t, s, "k", 0, forever); !slices.Equal(got, slices.Compact(want)) {
			t.Errorf("limit %d: candidates %v, want %v", limit, got, want)
		}
		closeSet(t, s)
	}
}

// Truncating the whole index is allowed, because it is rebuilt from the log.
func TestTruncate_CanEmptyTheIndex(t *testing.T) {
	b := newFixture(t)
	s := b.open(small)
	add(t, s, 50, 1000, "k")
	if err := s.Truncate(0); err != nil {
		t.Fatal(err)
	}
	if s.EndPhysical() != -1 || s.BeginPhysical() != -1 || s.EndMs() != 0 || len(b.names()) != 0 {
		t.Errorf("%+v is left, files %v", s.Snapshot(), b.names())
	}
	add(t, s, 0, 1000, "k")
	if got := find(t, s, "k", 0, forever); !slices.Equal(got, []int64{0}) {
		t.Errorf("candidates %v, want 0", got)
	}
}

// Truncating a mapped file from outside must cause errors, not a crash.
func TestSet_ReturnsPageFaultsAsErrors(t *testing.T) {
	b := newRealBed(t)
	s := b.open(Layout{Slots: 5000, Items: 5000})
	add(t, s, 0, 1000, "k")
	if err := os.Truncate(s.Files()[0].Path(), 0); err != nil {
		t.Fatal(err)
	}
	var fault *mmap.FaultError
	c := s.Search(message.KeyHash("T", "k"), 0, forever)
	for c.Next() {
		t.Errorf("candidate %d", c.Physical())
	}
	if c.Next() || !errors.As(c.Err(), &fault) {
		t.Errorf("search: %v, want a fault", c.Err())
	}
	c.Release()
	if _, err := s.Add(record(1, 1000, "k")); !errors.As(err, &fault) {
		t.Errorf("add: %v, want a fault", err)
	}
	if _, err := s.Add(record(0, 1000, "k", "other")); !errors.As(err, &fault) {
		t.Errorf("add again: %v, want a fault", err)
	}
	abandon(s)
}

// A new file of the default size uses disk space and memory only for the pages that have been
// written.
func TestSet_CreatesDefaultSizeFilesSparsely(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for -short")
	}
	b := newRealBed(t)
	o := b.options(Layout{Slots: DefaultSlots, Items: DefaultItems})
	o.Files.Allocate = segment.Sparse
	s := b.openWith(o)
	add(t, s, 0, 1000, "k")
	if got := find(t, s, "k", 0, forever); !slices.Equal(got, []int64{0}) {
		t.Errorf("candidates %v, want 0", got)
	}
	cached := mmaptest.CachedPages(t, s.Files()[0].seg.Resident, s.Layout().FileBytes())
	// Readahead loads more than the three pages that were touched.
	if limit := s.Layout().FileBytes() / int64(os.Getpagesize()) / 10; cached > limit {
		t.Errorf("%d pages in memory, want less than a tenth of the file, %d", cached, limit)
	}
	abandon(s)
}
