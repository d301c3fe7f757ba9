package index

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"commitlab/engine/message"
	"commitlab/engine/mmap/mmaptest"

	"github.com/google/go-cmp/cmp"
)

func TestSearch_ReturnsNewestFirstAcrossFiles(t *testing.T) {
	s := newFixture(t).open(Layout{Slots: 3, Items: 5})
	for i := range int64(30) {
		add(t, s, i*10, 1000+i, []string{"a", "b", "c"}[i%3])
	}
	if n := len(s.Files()); n != 8 {
		t.Errorf("%d files, want 8 of up to 4 items", n)
	}
	want := []int64{280, 250, 220, 190, 160, 130, 100, 70, 40, 10}
	if got := find(t, s, "b", 0, forever); !slices.Equal(got, want) {
		t.Errorf("candidates %v, want %v", got, want)
	}
	if got := find(t, s, "nobody", 0, forever); got != nil {
		t.Errorf("candidates of a key that nobody has: %v", got)
	}
}

func TestAdd_IndexesUniqueKeyFirstAndSkipsEmptyKeys(t *testing.T) {
	s := newFixture(t).open(small)
	keyed := Record{
		Topic:     []byte("T"),
		UniqueKey: []byte("id"),
		Keys:      []byte(" a  b "),
		Physical:  7,
		StoreMs:   1000,
	}
	if _, err := s.Add(&keyed); err != nil {
		t.Fatal(err)
	}
	var got []int32
	f := s.Files()[0]
	for n := 1; n <= f.Len(); n++ {
		got = append(got, f.layout.Item(f.mapped, n).Hash)
	}
	want := []int32{message.KeyHash("T", "id"), message.KeyHash("T", "a"), message.KeyHash("T", "b")}
	if !slices.Equal(got, want) {
		t.Errorf("hashes %v, want %v", got, want)
	}
	if got := find(t, s, "", 0, forever); got != nil {
		t.Errorf("the empty key has candidates %v", got)
	}
}

func TestAdd_SkipsRolledBackRecords(t *testing.T) {
	s := newFixture(t).open(small)
	states := []message.Transaction{
		message.TransactionNone,
		message.TransactionPrepared,
		message.TransactionCommit,
		message.TransactionRollback,
	}
	for i, state := range states {
		r := record(int64(i), 1000, "k")
		r.SysFlag = int32(state)
		if _, err := s.Add(r); err != nil {
			t.Fatal(err)
		}
	}
	if got, want := find(t, s, "k", 0, forever), []int64{2, 1, 0}; !slices.Equal(got, want) {
		t.Errorf("candidates %v, want %v", got, want)
	}
}

func TestAdd_IsIdempotent(t *testing.T) {
	s := newFixture(t).open(Layout{Slots: 3, Items: 5})
	adds := func() {
		add(t, s, 10, 1000, "a", "b")
		add(t, s, 20, 1000, "a", "a", "b", "c", "a", "d", "e", "f", "g", "h") // over three files
	}
	adds()
	before := s.Snapshot()
	adds()
	if d := cmp.Diff(before, s.Snapshot()); d != "" {
		t.Errorf("added again (-before +after):\n%s", d)
	}
	if before.Items != 12 {
		t.Errorf("%d items, want 12", before.Items)
	}
}

// apache/rocketmq#1141: an index file held one item fewer than configured, so the last key was
// lost.
func TestAdd_LosesNoKeyWhenAFileFills(t *testing.T) {
	b := newFixture(t)
	s := b.open(Layout{Slots: 100, Items: 400})
	for i := range 400 {
		add(t, s, int64(i), 1000, fmt.Sprint("key", i))
	}
	if got := s.Snapshot(); got.Rolls != 2 || got.Items != 400 || s.Files()[0].Len() != 399 {
		t.Errorf("%d rolls, %d items, %d of them in the first file; want 2, 400, 399",
			got.Rolls, got.Items, s.Files()[0].Len())
	}
	for i := range 400 {
		if got := find(t, s, fmt.Sprint("key", i), 0, forever); !slices.Equal(got, []int64{int64(i)}) {
			t.Errorf("key%d: candidates %v", i, got)
		}
	}
	if h := DecodeHeader(s.Files()[0].mapped); h.Count != 400 {
		t.Errorf("a full file has count %d, want 400 as in RocketMQ", h.Count)
	}
}

// apache/rocketmq#3613: a lookup returned a message of another topic with the same key hash. The
// index must return all records with the hash, so that the caller can compare their keys.
func TestSearch_ReturnsAllHashCollisions(t *testing.T) {
	s := newFixture(t).open(small)
	colliding := []Record{
		{Topic: []byte("AaTopic"), Keys: []byte("Aa")},
		{Topic: []byte("BBTopic"), Keys: []byte("BB")},
	}
	for i, r := range colliding {
		r.Physical, r.StoreMs = int64(i+1)*100, 1000
		if _, err := s.Add(&r); err != nil {
			t.Fatal(err)
		}
	}
	for _, q := range [][2]string{{"AaTopic", "Aa"}, {"AaTopic", "BB"}, {"BBTopic", "BB"}} {
		hash := message.KeyHash(q[0], q[1])
		if got, want := search(t, s, hash, 0, forever), []int64{200, 100}; !slices.Equal(got, want) {
			t.Errorf("%s#%s: candidates %v, want %v", q[0], q[1], got, want)
		}
	}
}

// mxsm/rocketmq-rust#10428: a message with a repeated key was returned once for each repetition.
func TestSearch_ReturnsEachRecordOnce(t *testing.T) {
	s := newFixture(t).open(Layout{Slots: 3, Items: 5})
	add(t, s, 100, 1000, "k", "x", "k", "y", "k", "k")
	r := record(200, 1000, "id", "k")
	r.UniqueKey = []byte("id")
	if _, err := s.Add(r); err != nil {
		t.Fatal(err)
	}
	if got, want := find(t, s, "k", 0, forever), []int64{200, 100}; !slices.Equal(got, want) {
		t.Errorf("candidates of k %v, want %v", got, want)
	}
	if got, want := find(t, s, "id", 0, forever), []int64{200}; !slices.Equal(got, want) {
		t.Errorf("candidates of id %v, want %v", got, want)
	}
}

// apache/rocketmq#10831: a key whose hash is the smallest int32 got a negative slot number.
func TestAdd_HandlesTheSmallestHash(t *testing.T) {
	s := newFixture(t).open(small)
	if h := message.KeyHash("TopicA", "hiuckti"); h != 0 {
		t.Fatalf("hash %d, want 0", h)
	}
	keys := []string{"hiuckti", "早い", "grün", "😀", "a😀b"}
	for i, key := range keys {
		keyed := Record{Topic: []byte("TopicA"), Keys: []byte(key), Physical: int64(i), StoreMs: 1000}
		if _, err := s.Add(&keyed); err != nil {
			t.Fatal(err)
		}
	}
	for i, key := range keys {
		if got := search(t, s, message.KeyHash("TopicA", key), 0, forever); !slices.Equal(got, []int64{int64(i)}) {
			t.Errorf("%s: candidates %v, want %d", key, got, i)
		}
	}
}

// apache/rocketmq#5174: a query by time missed a message, because item times are rounded down to
// whole seconds.
func TestSearch_RoundingOnlyWidensTheRange(t *testing.T) {
	const T = 1_700_000_000_000
	b := newFixture(t)
	s := b.open(small)
	add(t, s, 0, T, "first")
	add(t, s, 100, T+1999, "k")
	for range 2 {
		if got := find(t, s, "k", T+1500, T+2500); !slices.Equal(got, []int64{100}) {
			t.Errorf("candidates in [T+1500, T+2500]: %v, want 100", got)
		}
		if got := find(t, s, "k", T+1999, T+1999); !slices.Equal(got, []int64{100}) {
			t.Errorf("candidates at T+1999: %v, want 100", got)
		}
		if got := find(t, s, "k", T+2000, forever); got != nil {
			t.Errorf("candidates from T+2000 on: %v", got)
		}
		if got := find(t, s, "k", 0, T+999); got != nil {
			t.Errorf("candidates up to T+999: %v", got)
		}
		closeSet(t, s)
		s = b.open(small)
	}
}

// In RocketMQ's files, the first item's time is too late by the gap since the previous file. The
// header has the correct time.
func TestSearch_UsesHeaderTimeForFirstItem(t *testing.T) {
	const T = 1_700_000_000_000
	b := newFixture(t)
	s := b.open(small)
	add(t, s, 0, T+9000, "k")
	name := s.Files()[0].Name()
	closeSet(t, s)
	b.patch(name, small.itemPosition(1)+secondsAt, []byte{0, 0, 0, 9})
	s = b.open(small)
	if got := find(t, s, "k", T+8500, T+9500); !slices.Equal(got, []int64{0}) {
		t.Errorf("candidates around the true time: %v, want 0", got)
	}
}

// Items stored while the clock was wrong must be found by their stored times, anywhere in a file,
// both before and after reopening.
func TestSearch_FindsItemsAfterClockJumpsBack(t *testing.T) {
	const T, day = 1_700_000_000_000, 86_400_000
	times := []int64{T, T + day, T + 1000, T - day, T + 2000, T + 2*day, T - 1, T + 3000}
	for _, items := range []int{3, 5, 60} {
		b := newFixture(t)
		l := Layout{Slots: 2, Items: items}
		s := b.open(l)
		for i, at := range times {
			add(t, s, int64(i), at, "k")
		}
		for range 2 {
			for i, at := range times {
				if got := find(t, s, "k", at, at); !slices.Contains(got, int64(i)) {
					t.Errorf("%d items per file: record %d is not among the candidates at its time: %v", items, i, got)
				}
			}
			closeSet(t, s)
			s = b.open(l)
		}
	}
}

// If store times never decrease, a search skips the files and chain tails that lie outside the time
// range.
func TestSearch_SkipsItemsOutsideTheRange(t *testing.T) {
	const T = 1_700_000_000_000
	s := newFixture(t).open(Layout{Slots: 1, Items: 11})
	for i := range int64(100) {
		add(t, s, i, T+i*1000, "k")
	}
	want := []int64{50, 49, 48, 47}
	if got := find(t, s, "k", T+47_999, T+50_000); !slices.Equal(got, want) {
		t.Errorf("candidates %v, want %v", got, want)
	}
	if got := find(t, s, "k", T+200_000, forever); got != nil {
		t.Errorf("candidates after the end: %v", got)
	}
	if got := find(t, s, "k", 0, T-1); got != nil {
		t.Errorf("candidates before the begin: %v", got)
	}
}

func TestPut_RejectsDecreasingOffsets(t *testing.T) {
	s := newFixture(t).open(small)
	if err := s.Put(5, 100, 1000); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		hash     int32
		physical int64
	}{{-1, 200}, {5, 99}, {5, -1}} {
		if err := s.Put(c.hash, c.physical, 1000); err == nil {
			t.Errorf("put of hash %d at %d is accepted", c.hash, c.physical)
		}
	}
}

// Test the extreme times that an item can represent.
func TestSearch_HandlesExtremeStoreTimes(t *testing.T) {
	s := newFixture(t).open(small)
	const far = int64(math.MaxInt32)*1000 + 5_000_000
	add(t, s, 0, 1, "a")
	add(t, s, 1, far, "k")
	add(t, s, 2, math.MaxInt64, "k")
	if got := find(t, s, "k", far, far); !slices.Equal(got, []int64{2, 1}) {
		t.Errorf("candidates %v, want both: their times do not fit into items", got)
	}
	if it := small.Item(s.Files()[0].mapped, 3); it.Seconds != math.MaxInt32 {
		t.Errorf("seconds %d, want the most that fits", it.Seconds)
	}
}

// In RocketMQ, two files created in the same millisecond get the same name, and a new file sorts
// before older ones if the clock goes back.
func TestRoll_NeverReusesAName(t *testing.T) {
	b := newFixture(t)
	s := b.open(Layout{Slots: 3, Items: 3})
	for i := range int64(10) {
		b.now = b.now.Add(-time.Duration(i) * time.Hour)
		add(t, s, i*2, 1000, "a", "b")
	}
	names := b.names()
	if len(names) != 10 || !slices.IsSorted(names) {
		t.Fatalf("files %v, want 10", names)
	}
	for i, f := range s.Files() {
		if f.Name() != names[i] {
			t.Errorf("file %d is %s, want %s", i, f.Name(), names[i])
		}
	}
}

// apache/rocketmq#7539: if mapping a new file failed, every retry left another large file after
// until the disk was full.
func TestRoll_CleansUpAfterFailure(t *testing.T) {
	b := newFixture(t)
	s := b.open(Layout{Slots: 3, Items: 3})
	add(t, s, 0, 1000, "a", "b")
	broken := errors.New("no memory for a mapping")
	b.heap.Fail(broken, 3, mmaptest.OpMap)
	maps := func() (n int) {
		for _, e := range b.heap.Trace() {
			if e.Op == mmaptest.OpMap {
				n++
			}
		}
		return n
	}
	before := maps()
	for range 3 {
		_, err := s.Add(record(1, 1000, "c", "d", "e"))
		if !errors.Is(err, errUnavailable) || !errors.Is(err, broken) {
			t.Fatalf("error %v, want ErrUnavailable with its cause", err)
		}
		if n := len(b.names()); n != 1 {
			t.Fatalf("%d files are left, want the one that was there", n)
		}
		if got := find(t, s, "b", 0, forever); len(got) != 1 {
			t.Fatalf("search failed: %v", got)
		}
	}
	add(t, s, 1, 1000, "c", "d", "e")
	if got := maps() - before; got != 5 {
		t.Errorf("%d files were mapped, want 3 that failed and 2", got)
	}
	for _, key := range []string{"c", "d", "e"} {
		if got := find(t, s, key, 0, forever); !slices.Equal(got, []int64{1}) {
			t.Errorf("%s: candidates %v, want 1", key, got)
		}
	}
}

func TestLoad_IgnoresUnrelatedFiles(t *testing.T) {
	b := newFixture(t)
	for _, name := range []string{"notes.txt", "2026112922521663", "2026112922521663x"} {
		if err := os.WriteFile(filepath.Join(b.dir, name), []byte("x"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Mkdir(filepath.Join(b.dir, "20261129225216638"), 0o755); err != nil {
		t.Fatal(err)
	}
	s := b.open(small)
	add(t, s, 0, 1000, "k")
	if n := len(b.names()); n != 5 {
		t.Errorf("%d entries, want the 4 foreign ones and a file", n)
	}
	if n := b.log.warnings("not an index file"); n != 4 {
		t.Errorf("%d warnings, want 4", n)
	}
}

// A file with another layout cannot be read, because the header does not record the layout. A
// larger file was created with other options and is an error. A shorter file may have been
// truncated, so it and all later files are treated as lost.
func TestLoad_RejectsLargerAndDropsShorterFiles(t *testing.T) {
	b := newFixture(t)
	s := b.open(Layout{Slots: 3, Items: 3})
	for i := range int64(6) {
		add(t, s, i, 1000, "k")
	}
	middle := s.Files()[1].Path()
	closeSet(t, s)
	if _, err := Open(b.dir, b.options(Layout{Slots: 2, Items: 3})); !errors.Is(err, errSize) {
		t.Fatalf("error %v, want ErrSize", err)
	}
	if err := os.Truncate(middle, 80); err != nil {
		t.Fatal(err)
	}
	s = b.open(Layout{Slots: 3, Items: 3})
	if got := find(t, s, "k", 0, forever); !slices.Equal(got, []int64{1, 0}) {
		t.Errorf("candidates %v, want those of the first file", got)
	}
	if n := len(b.names()); n != 1 {
		t.Errorf("%d files are left, want 1", n)
	}
}

// Observed with RocketMQ 5.5.1: if the last index file had a zero header because the process was
// killed just after creating it, RocketMQ indexed the whole log again.
func TestRoll_PresetsHeaderFromPreviousFile(t *testing.T) {
	b := newFixture(t)
	s := b.open(Layout{Slots: 3, Items: 3})
	add(t, s, 5, 1000, "a")
	add(t, s, 7, 2000, "b")
	want := Header{BeginMs: 2000, EndMs: 2000, BeginPhysical: 7, EndPhysical: 7, Count: 1}
	f, err := s.create(b.now)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := readListed(f.Path()); err != nil || got.Header != want {
		t.Errorf("header %+v, %v, want %+v", got.Header, err, want)
	}
	f.close()
}

// A crash during file creation leaves a zero-length file or a file without items.
func TestRecover_RemovesEmptyFiles(t *testing.T) {
	b := newFixture(t)
	s := b.open(small)
	add(t, s, 5, 1000, "k")
	kept := s.Files()[0].Name()
	closeSet(t, s)
	preset := make([]byte, small.FileBytes())
	encodeHeader(preset, Header{BeginMs: 1000, EndMs: 1000, BeginPhysical: 5, EndPhysical: 5, Count: 1})
	emptyFiles := map[string][]byte{
		"20991129225216638": nil,
		"20991129225216639": make([]byte, small.FileBytes()),
		"20991129225216640": preset,
	}
	for name, content := range emptyFiles {
		if err := os.WriteFile(filepath.Join(b.dir, name), content, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	s = b.open(small)
	if got := b.names(); !slices.Equal(got, []string{kept}) {
		t.Errorf("files %v, want %s", got, kept)
	}
	if got := s.EndPhysical(); got != 5 {
		t.Errorf("end is %d, want 5", got)
	}
}
