package index

import (
	"bytes"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"commitlab/engine/fsutil/dirtest"
	"commitlab/engine/internal/optional"
	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
	"commitlab/engine/mmap/mmaptest"
)

const forever = math.MaxInt64

// small is a layout with few slots, so that chains are long, and with items that span sectors.
var small = Layout{Slots: 7, Items: 60}

// A fixture is the environment of a test's Set: a directory, a file system that can fail or lose
// power, a clock, and the log output.
type fixture struct {
	t    testing.TB
	dir  string
	heap *mmaptest.Heap // nil for the real file system
	now  time.Time
	log  *logBuffer
}

func newFixture(t testing.TB) *fixture {
	b := newRealBed(t)
	b.dir = dirtest.Scratch(t)
	b.heap = mmaptest.NewHeap()
	b.heap.LoseNames = true
	return b
}

func newRealBed(t testing.TB) *fixture {
	return &fixture{t: t, dir: t.TempDir(), now: time.Date(2026, 11, 29, 12, 0, 0, 0, time.UTC), log: &logBuffer{}}
}

func (b *fixture) options(l Layout) Options {
	o := Options{
		Slots:  l.Slots,
		Items:  l.Items,
		Now:    func() time.Time { return b.now },
		Logger: slog.New(slog.NewTextHandler(b.log, nil)),
		Files: segment.Options{
			Allocate: segment.Fallocate, Advise: segment.AdviseNormal,
			Mapper: mmap.OS, Disk: segment.OSDisk{}, OptionalCalls: optional.NewCalls(nil),
		},
	}
	if b.heap != nil {
		o.Files.Mapper, o.Files.Disk = b.heap, b.heap
	}
	return o
}

// open opens the set as after a clean shutdown. When the test ends, the set is audited and closed
// unless it is closed already.
func (b *fixture) open(l Layout) *Set { return b.openWith(b.options(l)) }

// openUnclean opens the set after a crash, with the checkpoint's timestamp.
func (b *fixture) openUnclean(l Layout, durableMs int64) *Set {
	o := b.options(l)
	o.Unclean, o.DurableMs = true, durableMs
	return b.openWith(o)
}

func (b *fixture) openWith(o Options) *Set {
	b.t.Helper()
	s, err := Open(b.dir, o)
	if err != nil {
		b.t.Fatal(err)
	}
	b.t.Cleanup(func() {
		if b.t.Failed() || s.Files() == nil {
			return
		}
		audit(b.t, s)
		if err := s.Close(); err != nil {
			b.t.Error(err)
		}
	})
	return s
}

// names returns the names of the files in the directory.
func (b *fixture) names() (names []string) {
	b.t.Helper()
	entries, err := os.ReadDir(b.dir)
	if err != nil {
		b.t.Fatal(err)
	}
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}

// patch overwrites bytes of a file that is not open.
func (b *fixture) patch(name string, at int, content []byte) {
	b.t.Helper()
	f, err := os.OpenFile(filepath.Join(b.dir, name), os.O_RDWR, 0)
	if err != nil {
		b.t.Fatal(err)
	}
	defer f.Close()
	if _, err := f.WriteAt(content, int64(at)); err != nil {
		b.t.Fatal(err)
	}
}

// faultsOf returns the faults that Audit reports for a file.
func faultsOf(l Layout, b []byte) (faults []string) {
	l.Audit(b, false, func(what string) { faults = append(faults, what) })
	return faults
}

// contents returns a copy of the file that includes the slots in memory.
func (f *File) contents() []byte {
	t := f.slotTable.Load()
	if t == nil {
		return f.mapped
	}
	b := bytes.Clone(f.mapped)
	copy(b[HeaderBytes:], t.encoded)
	return b
}

// audit checks every file of an open set against the format.
func audit(t testing.TB, s *Set) {
	t.Helper()
	for _, f := range s.Files() {
		if f.corruptionReported.Load() {
			continue // the test corrupted this file on purpose
		}
		f.layout.Audit(f.contents(), false, func(what string) { t.Errorf("%s: %s", f.Path(), what) })
		if h := DecodeHeader(f.mapped); h != f.Header() && f.Len() > 0 {
			t.Errorf("%s: header %+v, in memory %+v", f.Path(), h, f.Header())
		}
	}
}

// Put adds one item with the given hash.
func (s *Set) Put(hash int32, physical, storeMs int64) error {
	_, err := s.put([]newItem{{hash, physical, storeMs}})
	return err
}

// add adds a record of topic T with the given keys.
func add(t testing.TB, s *Set, physical, storeMs int64, keys ...string) {
	t.Helper()
	if _, err := s.Add(record(physical, storeMs, keys...)); err != nil {
		t.Fatal(err)
	}
}

func record(physical, storeMs int64, keys ...string) *Record {
	return &Record{Topic: []byte("T"), Keys: []byte(strings.Join(keys, " ")), Physical: physical, StoreMs: storeMs}
}

// find returns the candidates of a key of topic T in a time range.
func find(t testing.TB, s *Set, key string, beginMs, endMs int64) []int64 {
	t.Helper()
	return search(t, s, message.KeyHash("T", key), beginMs, endMs)
}

func search(t testing.TB, s *Set, hash int32, beginMs, endMs int64) (all []int64) {
	t.Helper()
	c := s.Search(hash, beginMs, endMs)
	defer c.Release()
	for c.Next() {
		all = append(all, c.Physical())
	}
	if err := c.Err(); err != nil {
		t.Fatal(err)
	}
	return all
}

// closeSet closes a set that the test will reopen.
func closeSet(t testing.TB, s *Set) {
	t.Helper()
	audit(t, s)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
}

// A logBuffer collects log output and is safe for concurrent use.
type logBuffer struct {
	mu  sync.Mutex
	buf bytes.Buffer
}

func (l *logBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.buf.Write(p)
}

// warnings returns the number of warnings that contain text.
func (l *logBuffer) warnings(text string) (n int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for line := range strings.Lines(l.buf.String()) {
		if strings.Contains(line, "level=WARN") && strings.Contains(line, text) {
			n++
		}
	}
	return n
}

// abandon closes a set without syncing it, as if the process were killed.
func abandon(s *Set) { s.setFiles(nil) }

// Layout returns the layout of the set's files.
func (s *Set) Layout() Layout { return s.layout }

// Open calls [Load] and [Set.Recover].
func Open(dir string, o Options) (*Set, error) {
	s, err := Load(dir, o)
	if err != nil {
		return nil, err
	}
	if err := s.Recover(); err != nil {
		for _, f := range s.Files() {
			f.close()
		}
		return nil, err
	}
	return s, nil
}

// Corrupt reports whether the cursor met a corrupt link, so that candidates may be missing.
func (c *Cursor) Corrupt() bool { return c.Fault() != nil }

// Name returns the file's base name, which is its creation time.
func (f *File) Name() string { return filepath.Base(f.seg.Path()) }
