package engine

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"testing"

	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/message"
)

// extended are options with an extension of few units to a file.
func extended(on bool) Options {
	o := small(Options{})
	o.ConsumeQueueExt, o.ConsumeQueueExtFileBytes = on, 50*20+4
	return o
}

// tagged puts n messages, each with one of two tags, and returns the bodies of those with
// tag 1.
func tagged(t testing.TB, s *Store, from, n int) (want []string) {
	t.Helper()
	for i := from; i < from+n; i++ {
		m := newMessage("topic", 0, body(i))
		m.Properties = message.Properties(fmt.Sprintf("TAGS\x01%d\x02", i%2))
		if put(t, s, m); i%2 == 1 {
			want = append(want, body(i))
		}
	}
	dispatched(t, s)
	return want
}

// byTag reads the messages of the queue with tag 1.
func byTag(t testing.TB, s *Store, filter Filter) (bodies []string) {
	t.Helper()
	for offset, next := s.QueueBounds("topic", 0); offset < next; {
		r, err := tryGet(s, "topic", 0, offset, 100, filter)
		if err != nil || r.Next <= offset {
			t.Fatalf("get at %d, before %d: %+v, %v", offset, next, r, err)
		}
		for i := range r.Messages {
			bodies = append(bodies, string(r.Messages[i].Body))
		}
		offset = r.Next
		r.Release()
	}
	return bodies
}

// unitsOnly passes messages by the tags code alone.
type unitsOnly struct{ TagFilter }

func (unitsOnly) MatchRecord(*message.Record) bool { return true }

// With the extension on, the tags code of a unit is an address there, and readers get
// the real one. It does not matter when the extension was on or off, lost, or lost with its
// queue: no address leads to another message.
func TestExtensionOfAQueue(t *testing.T) {
	lose := func(names ...string) func(dir string) error {
		return func(dir string) (err error) {
			for _, name := range names {
				err = errors.Join(err, os.RemoveAll(filepath.Join(dir, name)))
			}
			return err
		}
	}
	for name, c := range map[string]struct {
		second  bool // the option while the second part is put
		between func(dir string) error
		lacks   bool // extension units of the first part
	}{
		"on":             {true, lose(), false},
		"off between":    {false, lose(), false},
		"queue lost":     {true, lose("consumequeue"), false},
		"extension lost": {true, lose("consumequeue_ext"), true},
		"both lost":      {true, lose("consumequeue", "consumequeue_ext"), false},
		"killed":         {true, func(dir string) error { return os.WriteFile(filepath.Join(dir, "abort"), nil, 0o644) }, false},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			var want []string
			for part, on := range []bool{true, c.second, true} {
				s := openStore(t, dir, extended(on))
				want = append(want, tagged(t, s, 130*part, 130)...)
				if got := byTag(t, s, Tags("1")); !slices.Equal(got, want) {
					t.Fatalf("part %d: %d messages with the tag, want %d", part, len(got), len(want))
				}
				if got := byTag(t, s, unitsOnly{Tags("1")}); on && !c.lacks && !slices.Equal(got, want) {
					t.Fatalf("part %d: %d messages by tags code alone, want %d", part, len(got), len(want))
				}
				if part == 2 {
					break // it is audited
				}
				if err := errors.Join(s.Close(), c.between(dir)); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}

// bitFilter passes messages whose bit map has bit 0.
type bitFilter struct{}

func (bitFilter) MatchBitMap(bits []byte) bool         { return bits[0]&1 != 0 }
func (bitFilter) MatchEntry(int64) bool                { return true }
func (bitFilter) MatchRecord(rec *message.Record) bool { return true }

// A broker of RocketMQ writes bit maps of the subscriptions that a message matches; a filter
// may go by them.
func TestFilterByBitMap(t *testing.T) {
	dir := t.TempDir()
	s := openStore(t, dir, extended(true))
	tagged(t, s, 0, 40)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	// The same extension as a broker writes it: 21 bytes a unit.
	path := filepath.Join(dir, "consumequeue_ext/topic/0/00000000000000000000")
	old, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	units := filepath.Join(dir, "consumequeue/topic/0/00000000000000000000")
	queue, err := os.ReadFile(units)
	if err != nil {
		t.Fatal(err)
	}
	mapped := make([]byte, 0, len(old))
	for i := range 40 {
		unit := consumequeue.DecodeEntry(queue[i*20:])
		unit.TagsCode += int64(i)
		consumequeue.EncodeEntry(queue[i*20:], unit)
		b := slices.Clone(old[i*20 : i*20+20])
		b[1], b[19] = 21, 1
		mapped = append(append(mapped, b...), byte(i%2))
	}
	mapped = append(mapped, make([]byte, len(old)-len(mapped))...)
	if err := errors.Join(os.WriteFile(path, mapped, 0o644), os.WriteFile(units, queue, 0o644)); err != nil {
		t.Fatal(err)
	}
	s = openStore(t, dir, extended(true))
	got := byTag(t, s, bitFilter{})
	if len(got) != 20 || got[0] != body(1) {
		t.Errorf("got %q, want every second message", got)
	}
}

// The extension goes with the units that lead to it: its files with those of its queue, and
// all of it with its topic.
func TestExtensionIsDeletedWithItsQueue(t *testing.T) {
	dir, o := t.TempDir(), extended(true)
	o.MaxLogBytes = 2 * o.CommitLogFileBytes
	s := openStore(t, dir, o)
	tagged(t, s, 0, 900)
	if _, err := s.DeleteExpired(); err != nil {
		t.Fatal(err)
	}
	ext := filepath.Join(dir, "consumequeue_ext/topic")
	if files := names(t, filepath.Join(ext, "0")); len(files) > 12 {
		t.Errorf("%d files of the extension are left: %v", len(files), files)
	}
	if err := s.DeleteTopic("topic"); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(ext); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("extension of the deleted topic: %v", err)
	}
}

// Whatever a power cut leaves of an extension, no filter misses a message for it: what is
// lost there is looked up in the record, and no address leads to the unit of another message.
func TestPowerCutHidesNoMessageOfAnExtension(t *testing.T) {
	for seed := range uint64(20) {
		rng := rand.New(rand.NewPCG(seed, 15))
		m := newSeam()
		m.LoseNames = true
		s := openUnaudited(t, scratch(t), m.options(extended(true)), "a copy of it is read")
		tagged(t, s, 0, rng.IntN(100))
		if _, err := s.queues.Sync(0, nil); err != nil {
			t.Fatal(err)
		}
		tagged(t, s, 100, 60+rng.IntN(100))
		clone := filepath.Join(scratch(t), "clone")
		if err := errors.Join(m.CrashClone(string(s.dir), clone, rng), s.Close()); err != nil {
			t.Fatal(err)
		}
		for range 2 { // the second time after a clean end
			again := openStore(t, clone, extended(true))
			tagged(t, again, 1000, 60)
			var want []string
			for _, r := range scan(t, again) {
				if r.properties == "TAGS\x011\x02" {
					want = append(want, r.body)
				}
			}
			if got := byTag(t, again, Tags("1")); !slices.Equal(got, want) {
				t.Fatalf("seed %d: %d messages with the tag, want %d", seed, len(got), len(want))
			}
			if err := again.Close(); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// Readers open and read an extension while the dispatcher writes it.
func TestExtensionIsReadWhileItIsWritten(t *testing.T) {
	s := openStore(t, scratch(t), newSeam().options(extended(true)))
	var reading sync.WaitGroup
	for range 2 {
		reading.Go(func() {
			for offset := int64(0); offset < 300; {
				r, err := tryGet(s, "topic", 0, offset, 20, unitsOnly{Tags("1")})
				if err != nil {
					t.Errorf("get at %d: %v", offset, err)
					return
				}
				for i := range r.Messages {
					if tag := string(r.Messages[i].Properties); tag != "TAGS\x011\x02" {
						t.Errorf("message %d has properties %q", r.Messages[i].QueueOffset, tag)
					}
				}
				offset = max(offset, r.Next)
				r.Release()
				runtime.Gosched()
			}
		})
	}
	tagged(t, s, 0, 300)
	reading.Wait()
}

// A power cut may take the lower half of an address in the last unit of a queue, which then
// leads to the first unit of the extension. Goal: it does so no more when the store was opened
// without the extension meanwhile, which cannot be compared then.
func TestATornAddressIsNotKeptWhileTheExtensionIsOff(t *testing.T) {
	dir, o := t.TempDir(), extended(true)
	o.RecoverFrom = RecoverFirst
	s := openStore(t, dir, o)
	want := tagged(t, s, 0, 10)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	f, err := os.OpenFile(filepath.Join(dir, "consumequeue/topic/0/00000000000000000000"), os.O_WRONLY, 0)
	if err == nil {
		_, err = f.WriteAt(make([]byte, 4), 10*consumequeue.EntryBytes-4)
	}
	if err := errors.Join(err, f.Close(), os.WriteFile(filepath.Join(dir, "abort"), nil, 0o644)); err != nil {
		t.Fatal(err)
	}
	for _, on := range []bool{false, true} {
		o.ConsumeQueueExt = on
		s = openStore(t, dir, o)
		if got := byTag(t, s, Tags("1")); !slices.Equal(got, want) {
			t.Errorf("extension %v: %q have the tag, want %q", on, got, want)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		o.RecoverFrom = RecoverDurable // what was compared then is not again
	}
}
