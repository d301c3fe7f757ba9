package index

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"commitlab/engine/fsutil/dirtest"
	"commitlab/engine/message"
)

// The golden stores were written by RocketMQ, which also recorded the results of index queries. We
// must read its files, return at least the same results, and produce the same files from the same
// records.

// goldenLayout is the index layout of all golden stores.
var goldenLayout = Layout{Slots: 100, Items: 400}

type golden struct {
	index  map[string][]byte
	log    []goldenFile
	expect []goldenLine
}

type goldenFile struct {
	offset int64
	bytes  []byte
}

type goldenLine struct {
	Type string `json:"type"`

	Checkpoint   [3]int64 `json:"checkpoint"` // this and the next two fields are in "meta" lines
	MaxPhyOffset int64    `json:"maxPhyOffset"`
	AbortPresent bool     `json:"abortPresent"`

	Name           string `json:"name"` // this and the next six fields are in "index" lines
	BeginTimestamp int64  `json:"beginTimestamp"`
	EndTimestamp   int64  `json:"endTimestamp"`
	BeginPhyOffset int64  `json:"beginPhyOffset"`
	EndPhyOffset   int64  `json:"endPhyOffset"`
	HashSlotCount  int32  `json:"hashSlotCount"`
	IndexCount     int32  `json:"indexCount"`

	Topic        string  `json:"topic"` // this and the next five fields are in "query" lines
	Key          string  `json:"key"`
	Max          int     `json:"max"`
	Begin        int64   `json:"begin"`
	End          int64   `json:"end"`
	IndexOffsets []int64 `json:"indexOffsets"`
}

func loadGolden(t testing.TB, name string) golden {
	t.Helper()
	dir, expect := dirtest.UnpackStore(t, filepath.Join("..", "..", "testdata", "rocketmq-4.x", name+".tar.gz"))
	g := golden{index: dirtest.ReadFiles(t, filepath.Join(dir, "index"))}
	for d := json.NewDecoder(bytes.NewReader(expect)); d.More(); {
		var line goldenLine
		if err := d.Decode(&line); err != nil {
			// Another type of line has a field with the same name.
			var other *json.UnmarshalTypeError
			if !errors.As(err, &other) {
				t.Fatal(err)
			}
		}
		g.expect = append(g.expect, line)
	}
	for base, content := range dirtest.ReadFiles(t, filepath.Join(dir, "commitlog")) {
		offset, err := strconv.ParseInt(base, 10, 64)
		if err != nil {
			t.Fatal(err)
		}
		g.log = append(g.log, goldenFile{offset, content})
	}
	slices.SortFunc(g.log, func(a, b goldenFile) int { return cmp.Compare(a.offset, b.offset) })
	return g
}

func (g *golden) lines(kind string) (all []goldenLine) {
	for _, l := range g.expect {
		if l.Type == kind {
			all = append(all, l)
		}
	}
	return all
}

// unpack writes the golden index files into the fixture's directory.
func (g *golden) unpack(b *fixture) {
	b.t.Helper()
	for name, content := range g.index {
		if err := os.WriteFile(filepath.Join(b.dir, name), content, 0o644); err != nil {
			b.t.Fatal(err)
		}
	}
}

// addFrom adds the records of the log from an offset on.
func (g *golden) addFrom(t testing.TB, s *Set, from int64) {
	t.Helper()
	for _, f := range g.log {
		for at := 0; ; {
			rest := f.bytes[at:]
			size, kind, err := message.Check(rest, message.CheckOptions{BlankSize: int64(len(rest))})
			if err != nil {
				return // end of the log
			}
			if kind == message.KindBlank {
				break
			}
			if f.offset+int64(at) >= from {
				addDecoded(t, s, rest[:size])
			}
			at += size
		}
	}
}

func addDecoded(t testing.TB, s *Set, b []byte) {
	t.Helper()
	r, err := message.Decode(b)
	if err != nil {
		t.Fatal(err)
	}
	unique, _ := r.Properties.Get(message.PropertyUniqueKey)
	keys, _ := r.Properties.Get(message.PropertyKeys)
	keyed := Record{
		Topic:     r.Topic,
		UniqueKey: unique,
		Keys:      keys,
		SysFlag:   r.SysFlag,
		Physical:  r.PhysicalOffset,
		StoreMs:   r.StoreTimestamp,
	}
	if _, err := s.Add(&keyed); err != nil {
		t.Fatal(err)
	}
}

// compareQueries runs all recorded queries. Our candidates must include RocketMQ's results, and
// must equal them if RocketMQ omitted nothing.
func (g *golden) compareQueries(t *testing.T, s *Set) {
	t.Helper()
	queries := g.lines("query")
	if len(queries) < 1000 {
		t.Fatalf("only %d queries", len(queries))
	}
	for _, q := range queries {
		got := search(t, s, message.KeyHash(q.Topic, q.Key), q.Begin, q.End)
		for _, want := range q.IndexOffsets {
			if !slices.Contains(got, want) {
				t.Errorf("%s#%s in [%d, %d]: candidates %v lack %d", q.Topic, q.Key, q.Begin, q.End, got, want)
			}
		}
		whole := q.Begin == 0 && q.End == forever && len(q.IndexOffsets) < min(q.Max, 64)
		if want := slices.Compact(slices.Clone(q.IndexOffsets)); whole && !slices.Equal(got, want) {
			t.Errorf("%s#%s: candidates %v, RocketMQ's %v", q.Topic, q.Key, got, want)
		}
	}
}

func TestGolden_SearchesMatchRocketMQ(t *testing.T) {
	for _, name := range []string{"clean", "clean-damaged-tail", "v4.9.4-clean"} {
		t.Run(name, func(t *testing.T) {
			g := loadGolden(t, name)
			b := newRealBed(t)
			g.unpack(b)
			s := b.open(goldenLayout)
			want := g.lines("index")
			if len(s.Files()) != len(want) || len(want) == 0 {
				t.Fatalf("%d files, want %d", len(s.Files()), len(want))
			}
			for i, f := range s.Files() {
				w := want[i]
				h := Header{
					BeginMs:       w.BeginTimestamp,
					EndMs:         w.EndTimestamp,
					BeginPhysical: w.BeginPhyOffset,
					EndPhysical:   w.EndPhyOffset,
					UsedSlots:     w.HashSlotCount,
					Count:         w.IndexCount,
				}
				if f.Name() != w.Name || f.Header() != h {
					t.Errorf("file %s %+v, want %s %+v", f.Name(), f.Header(), w.Name, h)
				}
			}
			audit(t, s)
			g.compareQueries(t, s)
			closeSet(t, s)
			for name, before := range g.index {
				after, err := os.ReadFile(filepath.Join(b.dir, name))
				if err != nil || !bytes.Equal(before, after) {
					t.Errorf("file %s changed by opening and closing (%v)", name, err)
				}
			}
		})
	}
}

// After a kill, RocketMQ discards the unfinished file, whereas we keep its intact items. This
// store's log ends early at a corrupt record.
func TestGolden_KilledStoreIsRepaired(t *testing.T) {
	g := loadGolden(t, "v4.9.4-killed-damaged-middle")
	meta := g.lines("meta")[0]
	if !meta.AbortPresent {
		t.Fatal("the store was not killed")
	}
	b := newRealBed(t)
	g.unpack(b)
	s := b.openUnclean(goldenLayout, meta.Checkpoint[2])
	if err := s.Truncate(meta.MaxPhyOffset); err != nil {
		t.Fatal(err)
	}
	if end := s.EndPhysical(); end >= meta.MaxPhyOffset || end < 500_000 {
		t.Fatalf("end is %d, want it in the last file, before %d", end, meta.MaxPhyOffset)
	}
	g.addFrom(t, s, s.EndPhysical())
	if w := g.lines("index"); s.EndPhysical() != w[len(w)-1].EndPhyOffset {
		t.Errorf("end is %d, want %d", s.EndPhysical(), w[len(w)-1].EndPhyOffset)
	}
	g.compareQueries(t, s)
}

// Indexing the log's records must produce the same bytes, with two exceptions. RocketMQ 4.3.2
// counts every item as a used slot, and RocketMQ counts the seconds of a file's first item from the
// end of the previous file.
func TestGolden_FilesAreRebuiltIdentically(t *testing.T) {
	for _, name := range []string{"clean", "v4.9.4-clean"} {
		t.Run(name, func(t *testing.T) {
			g := loadGolden(t, name)
			b := newRealBed(t)
			s := b.open(goldenLayout)
			g.addFrom(t, s, 0)
			want := g.lines("index")
			if len(s.Files()) != len(want) {
				t.Fatalf("%d files, want %d", len(s.Files()), len(want))
			}
			for i, f := range s.Files() {
				original := bytes.Clone(g.index[want[i].Name])
				h := DecodeHeader(original)
				if name == "clean" {
					if h.UsedSlots != h.Count-1 {
						t.Errorf("%s: used slots %d, expected every item counted", want[i].Name, h.UsedSlots)
					}
					h.UsedSlots = f.Header().UsedSlots
					encodeHeader(original, h)
				}
				if i > 0 {
					at := goldenLayout.itemPosition(1)
					first := DecodeItem(original[at:])
					if late := secondsBetween(want[i-1].EndTimestamp, h.BeginMs); first.Seconds != late {
						t.Errorf("%s: first item at %d s, expected %d", want[i].Name, first.Seconds, late)
					}
					first.Seconds = 0
					encodeItem(original[at:], first)
				}
				if !bytes.Equal(original, f.contents()) {
					t.Errorf("file %d differs from %s, first at byte %d",
						i, want[i].Name, firstDifference(original, f.contents()))
				}
			}
		})
	}
}

func firstDifference(a, b []byte) int {
	for i := range a {
		if a[i] != b[i] {
			return i
		}
	}
	return -1
}
