package engine

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
)

// indexTroubles are accidents of the index of an open store, and how each heals.
var indexTroubles = map[string]struct{ begin, heal func(dir string) error }{
	"directory replaced by a file": { // atomically, since the store creates a directory that is missing
		func(dir string) error {
			return errors.Join(os.WriteFile(away(dir), nil, 0o644), exchange(dir, away(dir)))
		},
		func(dir string) error { return errors.Join(exchange(dir, away(dir)), os.Remove(away(dir))) },
	},
	"live file cut": {
		func(dir string) error {
			files, err := filepath.Glob(filepath.Join(dir, "*"))
			return errors.Join(err, os.Truncate(files[len(files)-1], 100))
		},
		func(string) error { return nil },
	},
}

// apache/rocketmq#8041: trouble of the index stopped the dispatch of all messages. It
// costs key queries alone, is logged once, and Close and Open work; the index has all
// keys again when the trouble is over, or after the next Open.
func TestTroubleOfTheIndexCostsKeyQueriesAlone(t *testing.T) {
	const messages = 900
	for name, trouble := range indexTroubles {
		for _, reopened := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s reopened=%v", name, reopened), func(t *testing.T) {
				var log warnings
				o := small(Options{Logger: log.logger(), IndexSlots: 100, IndexItems: 200})
				s := openStore(t, t.TempDir(), o)
				next := 0
				putSome := func() {
					t.Helper()
					for range messages / 3 {
						put(t, s, keyedMessage(fmt.Sprint("t", next%3), "", fmt.Sprint("key-", next), body(next)))
						next++
					}
					dispatched(t, s)
				}
				putSome()
				if err := trouble.begin(s.dir.Index()); err != nil {
					t.Fatal(err)
				}
				putSome()
				for i := range 3 {
					if _, max := s.QueueBounds(fmt.Sprint("t", i), 0); max != int64(next/3) {
						t.Errorf("queue t%d ends at %d, want %d", i, max, next/3)
					}
				}
				if n := log.count("is quarantined"); n != 1 {
					t.Errorf("%d warnings, want 1:\n%s", n, log.String())
				}
				if reopened {
					if err := s.Close(); err != nil {
						t.Errorf("close: %v", err)
					}
					s = openStore(t, string(s.dir), o)
				}
				if err := trouble.heal(s.dir.Index()); err != nil {
					t.Fatal(err)
				}
				putSome()
				eventually(t, "the index has all keys", func() bool { return s.Snapshot().Quarantined == nil })
				for i := range next {
					if got := queryAll(t, s, fmt.Sprint("t", i%3), fmt.Sprint("key-", i)); len(got) != 1 {
						t.Fatalf("key-%d: found %d messages, want 1", i, len(got))
					}
				}
			})
		}
	}
}

// apache/rocketmq#8041, of a consume queue, a light one too: its file is cut from outside, or
// the place of its directory taken. All other queues go on, it loses no message, and has all
// of them when the trouble is over.
func TestTroubleOfOneQueueHoldsUpNoOther(t *testing.T) {
	for _, sick := range []string{"sick", "%LMQ%sick"} {
		t.Run(sick, func(t *testing.T) { troubleOfOneQueue(t, sick) })
	}
}

func troubleOfOneQueue(t *testing.T, sick string) {
	s := openStore(t, t.TempDir(), small(Options{}))
	dir := filepath.Join(s.dir.ConsumeQueue(), sick)
	const n = 250
	puts := 0
	putBoth := func() {
		t.Helper()
		for range n {
			if sick == "sick" {
				put(t, s, newMessage(sick, 0, body(puts)))
				put(t, s, newMessage("well", 0, body(puts)))
			} else {
				put(t, s, lightMessage("well", 0, body(puts), sick))
			}
			puts++
		}
		if err := s.Flush(); err != nil {
			t.Fatal(err)
		}
	}
	ends := func(topic string, want int64) func() bool {
		return func() bool { _, max := s.QueueBounds(topic, 0); return max == want }
	}
	if err := os.WriteFile(dir, nil, 0o644); err != nil {
		t.Fatal(err)
	}
	putBoth()
	eventually(t, "the other queue has all messages", ends("well", n))
	if s.Dispatched() >= s.log.Committed() || s.Snapshot().Quarantined[sick+"/0"] == "" {
		t.Errorf("dispatched %d of %d, set aside %v; want the queue to be named", s.Dispatched(), s.log.Committed(), s.Snapshot().Quarantined)
	}
	if err := os.Remove(dir); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the queue is repaired", ends(sick, n))

	for _, file := range []int64{0, 2} { // one that is full, and the last one
		if err := os.Truncate(filepath.Join(dir, "0", segment.FileName(file*s.opt.ConsumeQueueFileBytes)), 30); err != nil {
			t.Fatal(err)
		}
	}
	putBoth()
	eventually(t, "both queues end where they should", func() bool { return ends("well", 2*n)() && ends(sick, 2*n)() })
	for next := int64(0); next < 2*n; {
		r, err := tryGet(s, sick, 0, next, 32, nil)
		if err != nil && !errors.Is(err, ErrUnreadable) {
			t.Fatal(err)
		}
		if err == nil && (r.Status != Found || r.Next != next+int64(len(r.Messages))) {
			t.Fatalf("at %d: %s with %d messages, next is %d; want all", next, r.Status, len(r.Messages), r.Next)
		}
		next = r.Next
		r.Release()
	}
	eventually(t, "the queue is repaired", func() bool { return s.Snapshot().Quarantined == nil })
	checkDerived(t, s)

	for _, file := range []int64{4, 2} { // while it is closed; the last one first
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		if err := os.Truncate(filepath.Join(dir, "0", segment.FileName(file*s.opt.ConsumeQueueFileBytes)), 30); err != nil {
			t.Fatal(err)
		}
		s = openStore(t, string(s.dir), s.opt)
		checkDerived(t, s)
	}
}

// A queue whose directory was removed goes on with its next file.
func TestAQueueGoesOnWithoutItsDirectory(t *testing.T) {
	s := openUnaudited(t, t.TempDir(), small(Options{}), "the first files of a queue are lost")
	fill := func(end int64) {
		t.Helper()
		for range 150 { // a file holds 100
			put(t, s, newMessage("t", 0, "x"))
		}
		eventually(t, "dispatch", func() bool { _, max := s.QueueBounds("t", 0); return max == end })
	}
	fill(150)
	if err := os.RemoveAll(filepath.Join(s.dir.ConsumeQueue(), "t")); err != nil {
		t.Fatal(err)
	}
	fill(300)
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}

// apache/rocketmq#8041, as its operators saw it: puts went on for hours while nothing was
// dispatched. The lag is in the snapshot and a warning has it; beyond maxDispatchLag puts
// are refused until the queues have followed.
func TestPutsAreRefusedBeyondTheLagOfDispatch(t *testing.T) {
	var log warnings
	blocked := make(chan struct{})
	unblock := sync.OnceFunc(func() { close(blocked) })
	defer unblock()
	o := small(Options{MaxDispatchLag: time.Minute, Logger: log.logger()})
	o.OnDispatched = func(int64) { <-blocked }
	s := openStore(t, t.TempDir(), o)
	stopService(s, "lag-watch")
	first := put(t, s, newMessage("t", 0, "dispatched, and the last one for long"))
	eventually(t, "dispatch stands still", func() bool { return s.dispatch.Offset() > 0 })
	for range 300 { // more than a file, so that a blank record is in the way
		put(t, s, newMessage("t", 0, "waits"))
	}
	look := func(after time.Duration) {
		if _, err := s.lagWatch.Step(time.Now().Add(after)); err != nil {
			t.Fatal(err)
		}
	}
	look(0)
	if lag := s.Snapshot().Lag; lag.Messages != 300 || lag.Bytes != s.log.Committed()-first.End() || lag.Ms == 0 {
		t.Errorf("lag %+v, want 300 messages from offset %d to %d", lag, first.End(), s.log.Committed())
	}
	put(t, s, newMessage("t", 0, "accepted"))
	for range 2 {
		look(2 * time.Minute)
		if _, err := s.Put(newMessage("t", 0, "too late")); !errors.Is(err, ErrDispatchBehind) {
			t.Errorf("put: %v, want ErrDispatchBehind", err)
		}
	}
	if n := log.count("far behind", "messages=301"); n != 1 {
		t.Errorf("%d warnings with the lag, want 1:\n%s", n, log.String())
	}
	unblock()
	eventually(t, "dispatch of the rest", func() bool { return s.Snapshot().Lag == Lag{} })
	look(2 * time.Minute)
	put(t, s, newMessage("t", 0, "accepted again"))
}

// Goal: a unit that is lost together with its record holds up no reader and no delayed message,
// and the lost units around it come back. Method: units 20 to 29 are zeros, and the first, one
// in the middle and the last of their records are damaged. Either the Open that skips the
// records meets the zeros, or a reader does, later.
func TestReadersPassAEntryThatIsLostWithItsRecord(t *testing.T) {
	for topic, create := range map[string]func(body string) *message.Message{
		"t":                   func(body string) *message.Message { return newMessage("t", 0, body) },
		"%LMQ%t":              func(body string) *message.Message { return lightMessage("t", 0, body, "%LMQ%t") },
		message.ScheduleTopic: func(body string) *message.Message { return delayedMessage("t", 0, 1, body) },
	} {
		for _, finder := range []string{"open", "reader"} {
			t.Run(topic+" "+finder, func(t *testing.T) {
				t.Parallel()
				o := small(Options{DelayLevels: "1h", OnCorruption: CorruptionSkip, RecoverFrom: RecoverFirst})
				var messages []*message.Message
				for i := range 150 { // a file holds 100
					messages = append(messages, create(body(i)))
				}
				dir, records := written(t, o, false, messages...)
				var want []string
				for i, r := range records {
					if i == 20 || i == 25 || i == 29 {
						patch(t, dir, o.CommitLogFileBytes, r.offset+90, func(b []byte) { b[0] ^= 1 })
					} else {
						want = append(want, body(i))
					}
				}
				if finder == "reader" {
					if err := openUnaudited(t, dir, o, "its log is damaged").Close(); err != nil {
						t.Fatal(err)
					}
					o.RecoverFrom = RecoverDurable
				}
				loseEntries(t, dir, topic, 20, 10)
				s := openUnaudited(t, dir, o, "its log is damaged")
				if topic == message.ScheduleTopic {
					stopService(s, "schedule")
					eventually(t, "all are delivered", func() bool {
						deliverAt(t, s, time.Now().Add(2*time.Hour).UnixMilli())
						return slices.Equal(bodies(t, s, "t", 0), want)
					})
				} else if finder == "reader" {
					if _, err := tryGet(s, topic, 0, 20, 1, nil); !errors.Is(err, ErrUnreadable) {
						t.Fatalf("get at the lost unit: %v, want ErrUnreadable", err)
					}
					eventually(t, "the queue is mended", func() bool { return s.Snapshot().Quarantined == nil })
				}
				if got := bodies(t, s, topic, 0); !slices.Equal(got, want) {
					t.Errorf("readers see %q, want %q", got, want)
				}
			})
		}
	}
}

// away is a place for a directory of a store, hidden so that Open accepts it.
func away(dir string) string { return filepath.Join(filepath.Dir(dir), ".away") }
