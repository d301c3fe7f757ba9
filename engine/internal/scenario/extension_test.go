package scenario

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

	. "commitlab/engine"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/message"
)

// extended returns options with small consume queue extension files.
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
		put(t, s, m)
		if i%2 == 1 {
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

// entriesOnly is a filter that matches by tags code alone, without checking the record.
type entriesOnly struct{ TagFilter }

func (entriesOnly) MatchRecord(*message.Record) bool { return true }

// With the extension enabled, a queue entry stores an extension address in place of its tags code,
// and readers still get the real tags code. No address may point to another message, even if the
// extension was toggled, lost, or lost together with its queue.
func TestExtension_SurvivesOptionChangesAndLoss(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	lose := func(names ...string) func(dir string) error {
		return func(dir string) (err error) {
			for _, name := range names {
				err = errors.Join(err, os.RemoveAll(filepath.Join(dir, name)))
			}
			return err
		}
	}
	for name, c := range map[string]struct {
		second     bool // whether the extension is enabled while the second part is put
		between    func(dir string) error
		incomplete bool // the extension entries of the first part are missing
	}{
		"on":             {true, lose(), false},
		"off between":    {false, lose(), false},
		"queue lost":     {true, lose("consumequeue"), false},
		"extension lost": {true, lose("consumequeue_ext"), true},
		"both lost":      {true, lose("consumequeue", "consumequeue_ext"), false},
		"killed": {true, func(dir string) error {
			return os.WriteFile(filepath.Join(dir, "abort"), nil, 0o644)
		}, false},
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
				if got := byTag(t, s, entriesOnly{Tags("1")}); on && !c.incomplete && !slices.Equal(got, want) {
					t.Fatalf("part %d: %d messages by tags code alone, want %d", part, len(got), len(want))
				}
				if part == 2 {
					break // leave the store open for the audit
				}
				if err := errors.Join(s.Close(), c.between(dir)); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}

// bitFilter matches messages whose bit map has bit 0 set.
type bitFilter struct{}

func (bitFilter) MatchBitMap(bits []byte) bool         { return bits[0]&1 != 0 }
func (bitFilter) MatchEntry(int64) bool                { return true }
func (bitFilter) MatchRecord(rec *message.Record) bool { return true }

// A RocketMQ broker writes a bit map of the subscriptions that each message matches. A filter can
// use these bit maps.
func TestExtension_FiltersByBitMap(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := openStore(t, dir, extended(true))
	tagged(t, s, 0, 40)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	// Rewrite the extension as a broker would write it, with 21 bytes per entry.
	path := filepath.Join(dir, "consumequeue_ext/topic/0/00000000000000000000")
	old, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	queueFile := filepath.Join(dir, "consumequeue/topic/0/00000000000000000000")
	queue, err := os.ReadFile(queueFile)
	if err != nil {
		t.Fatal(err)
	}
	mapped := make([]byte, 0, len(old))
	for i := range 40 {
		e := consumequeue.DecodeEntry(queue[i*20:])
		e.TagsCode += int64(i)
		consumequeue.EncodeEntry(queue[i*20:], e)
		b := slices.Clone(old[i*20 : i*20+20])
		b[1], b[19] = 21, 1
		mapped = append(append(mapped, b...), byte(i%2))
	}
	mapped = append(mapped, make([]byte, len(old)-len(mapped))...)
	if err := errors.Join(os.WriteFile(path, mapped, 0o644), os.WriteFile(queueFile, queue, 0o644)); err != nil {
		t.Fatal(err)
	}
	s = openStore(t, dir, extended(true))
	got := byTag(t, s, bitFilter{})
	if len(got) != 20 || got[0] != body(1) {
		t.Errorf("got %q, want every second message", got)
	}
}

// Extension files are deleted with the queue files that point to them, and the whole extension is
// deleted with its topic.
func TestExtension_IsDeletedWithItsQueue(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	o := extended(true)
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

// After a power cut, a filter misses no message, whatever remains of the extension. Lost values are
// read from the record, and no address points to the extension entry of another message.
func TestPowerCut_HidesNoMessageFromAnExtensionFilter(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for seed := range uint64(20) {
		rng := rand.New(rand.NewPCG(seed, 15))
		m := newSeam(t)
		m.LoseNames = true
		s := openUnaudited(t, scratch(t), m.options(extended(true)), "a copy of it is read")
		tagged(t, s, 0, rng.IntN(100))
		if _, err := partsOf(s).Queues.Sync(0, nil); err != nil {
			t.Fatal(err)
		}
		tagged(t, s, 100, 60+rng.IntN(100))
		clone := filepath.Join(scratch(t), "clone")
		if err := errors.Join(m.CrashClone(dirOf(s), clone, rng), s.Close()); err != nil {
			t.Fatal(err)
		}
		for range 2 { // the second round follows a clean shutdown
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
func TestExtension_IsReadableWhileWritten(t *testing.T) {
	t.Parallel()
	s := openStore(t, scratch(t), newSeam(t).options(extended(true)))
	var reading sync.WaitGroup
	for range 2 {
		reading.Go(func() {
			for offset := int64(0); offset < 300; {
				r, err := tryGet(s, "topic", 0, offset, 20, entriesOnly{Tags("1")})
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

// A power cut may zero the lower half of the address in the last queue entry, which then points to
// the first extension entry. Open must drop that address even while the extension is disabled and
// cannot be compared.
func TestExtension_DropsATornAddressWhileDisabled(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	o := extended(true)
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
		o.RecoverFrom = RecoverDurable // entries that were verified before are not verified again
	}
}
