package index

import (
	"bytes"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"testing"

	"commitlab/engine/message"

	"pgregory.net/rapid"
)

// A model tracks a log of records and its durable part alongside a real Set. After any sequence of
// events, and once the records from EndPhysical on have been added again, a search must return
// exactly the records with a matching key, newest first.
type model struct {
	t       *rapid.T
	fixture *fixture
	layout  Layout
	set     *Set
	records []*Record // the log, from its first record on
	next    int64     // physical offset of the next record
	clock   int64
	minimum int64 // first physical offset of the log
	durable int64 // the checkpoint's index timestamp
}

// There are few keys, so that chains are long. Two pairs of them have the same hash.
var modelKeys = []string{"a", "b", "c", "Aa", "BB", "AaBB", "BBAa", "d", "e"}

func TestSet_MatchesModel(t *testing.T) {
	if testing.Short() {
		t.Skip("skipped with -short: it creates many files")
	}
	// Each check creates many files, so run few by default. Use -rapid.checks for more.
	if f := flag.Lookup("rapid.checks"); f.Value.String() == f.DefValue {
		if err := flag.Set(f.Name, "20"); err != nil {
			t.Fatal(err)
		}
	}
	rapid.Check(t, func(rt *rapid.T) {
		b := newFixture(t)
		m := &model{t: rt, fixture: b, clock: 1_700_000_000_000, layout: Layout{
			Slots: rapid.IntRange(1, 9).Draw(rt, "slots"),
			Items: rapid.SampledFrom([]int{3, 7, 40, 90}).Draw(rt, "items"),
		}}
		m.open(false)
		defer func() { abandon(m.set) }()
		rt.Repeat(map[string]func(*rapid.T){
			"add": m.add, "": m.check, "sync": m.sync, "reopen": m.reopen,
			"power cut": m.powerCut, "truncate": m.truncate, "delete": m.delete,
		})
		if err := m.set.Close(); err != nil {
			rt.Fatal(err)
		}
	})
}

func (m *model) open(unclean bool) {
	o := m.fixture.options(m.layout)
	o.Unclean, o.DurableMs = unclean, m.durable
	s, err := Open(m.fixture.dir, o)
	if err != nil {
		m.t.Fatal(err)
	}
	m.set = s
}

func (m *model) add(t *rapid.T) {
	for range rapid.IntRange(1, 30).Draw(t, "records") {
		m.clock += rapid.SampledFrom([]int64{0, 1, 400, 1700, 90_000, -5000}).Draw(t, "passes")
		r := record(m.next, m.clock, rapid.SliceOfN(rapid.SampledFrom(modelKeys), 0, 4).Draw(t, "keys")...)
		m.next += rapid.Int64Range(1, 1000).Draw(t, "bytes")
		m.records = append(m.records, r)
		if _, err := m.set.Add(r); err != nil {
			t.Fatal(err)
		}
	}
}

// sync runs one round of the background sync and saves the checkpoint.
func (m *model) sync(t *rapid.T) {
	if _, err := m.set.Step(m.fixture.now); err != nil {
		t.Fatal(err)
	}
	m.durable = m.set.DurableMs()
}

func (m *model) reopen(t *rapid.T) {
	if err := m.set.Close(); err != nil {
		t.Fatal(err)
	}
	m.durable = m.set.DurableMs()
	m.open(false)
}

// powerCut discards the unsynced data of the set and of the log.
func (m *model) powerCut(t *rapid.T) {
	seed := rapid.Uint64().Draw(t, "seed")
	after := fmt.Sprint(m.fixture.dir, "-")
	if err := m.fixture.heap.CrashClone(m.fixture.dir, after, rand.New(rand.NewPCG(seed, seed))); err != nil {
		t.Fatal(err)
	}
	if err := os.MkdirAll(after, 0o755); err != nil {
		t.Fatal(err)
	}
	m.fixture.dir = after
	m.open(true)
	// The heap does not track which file names survived.
	if err := m.fixture.heap.SyncDir(after); err != nil {
		t.Fatal(err)
	}
	m.shorten(t)
}

func (m *model) truncate(t *rapid.T) {
	if err := m.set.Close(); err != nil {
		t.Fatal(err)
	}
	m.open(false)
	m.shorten(t)
}

// shorten truncates the log by a few records, as recovery does, and adds the remaining records
// again.
func (m *model) shorten(t *rapid.T) {
	if lost := rapid.IntRange(0, min(len(m.records), 10)).Draw(t, "lost records"); lost > 0 {
		m.records = m.records[:len(m.records)-lost]
		m.next = m.minimum
		if n := len(m.records); n > 0 {
			m.next = m.records[n-1].Physical + 1
		}
	}
	if err := m.set.Truncate(m.next); err != nil {
		t.Fatal(err)
	}
	m.durable = m.set.DurableMs()
	from := m.set.EndPhysical()
	if from >= m.next {
		t.Fatalf("end %d is not below the end of the log, %d", from, m.next)
	}
	for _, r := range m.records {
		if r.Physical >= from {
			if _, err := m.set.Add(r); err != nil {
				t.Fatal(err)
			}
		}
	}
}

func (m *model) delete(t *rapid.T) {
	n := rapid.IntRange(0, len(m.records)).Draw(t, "deleted records")
	m.records = m.records[n:]
	m.minimum = m.next
	if len(m.records) > 0 {
		m.minimum = m.records[0].Physical
	}
	if _, err := m.set.DeleteBefore(m.minimum); err != nil {
		t.Fatal(err)
	}
	m.durable = m.set.DurableMs()
}

func (m *model) check(t *rapid.T) {
	for _, f := range m.set.Files() {
		f.layout.Audit(f.contents(), false, func(what string) { t.Fatalf("%s: %s", f.Path(), what) })
	}
	byLogOffset := func(a, b *File) int { return int(a.Header().BeginPhysical - b.Header().BeginPhysical) }
	if !slices.IsSortedFunc(m.set.Files(), byLogOffset) {
		t.Fatal("files are out of order")
	}
	for _, key := range modelKeys {
		hash := message.KeyHash("T", key)
		var want []int64
		for _, r := range slices.Backward(m.records) {
			if hasHash(r, hash) {
				want = append(want, r.Physical)
			}
		}
		var got []int64
		for c := m.set.Search(hash, 0, forever); c.Next(); {
			if c.Physical() < m.minimum {
				c.Release()
				break // its file also holds later records
			}
			got = append(got, c.Physical())
		}
		if !slices.Equal(got, want) {
			t.Fatalf("%s: candidates %v, want %v", key, got, want)
		}
	}
	for _, r := range m.records {
		keys := bytes.Fields(r.Keys)
		if len(keys) == 0 {
			continue
		}
		key := keys[0]
		found := false
		for c := m.set.Search(message.KeyHash(r.Topic, key), r.StoreMs, r.StoreMs); c.Next(); {
			found = found || c.Physical() == r.Physical
		}
		if !found {
			t.Fatalf("record at %d is not found by %s at its time, %d", r.Physical, key, r.StoreMs)
		}
	}
}

func hasHash(r *Record, hash int32) bool {
	for _, key := range bytes.Fields(r.Keys) {
		if message.KeyHash(r.Topic, key) == hash {
			return true
		}
	}
	return false
}
