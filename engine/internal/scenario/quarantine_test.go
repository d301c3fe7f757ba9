package scenario

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	. "commitlab/engine"
	"commitlab/engine/internal/dispatch"
	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
)

// indexFailures lists ways to break the index of an open store, and how to undo each.
var indexFailures = map[string]struct{ begin, heal func(dir string) error }{
	"directory replaced by a file": { // swapped atomically, because the store recreates a missing directory
		func(dir string) error {
			return errors.Join(os.WriteFile(hiddenPath(dir), nil, 0o644), exchange(dir, hiddenPath(dir)))
		},
		func(dir string) error { return errors.Join(exchange(dir, hiddenPath(dir)), os.Remove(hiddenPath(dir))) },
	},
	"active file truncated": {
		func(dir string) error {
			files, err := filepath.Glob(filepath.Join(dir, "*"))
			return errors.Join(err, os.Truncate(files[len(files)-1], 100))
		},
		func(string) error { return nil },
	},
}

// In apache/rocketmq#8041 an index failure stopped the dispatch of all messages. Here it affects
// only key queries and is logged once, and Close and Open still work. The index has all keys again
// once the failure is over, or after the next Open.
func TestQuarantine_IndexFailureAffectsOnlyKeyQueries(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	const messages = 900
	for name, failure := range indexFailures {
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
				if err := failure.begin(layoutOf(s).IndexDir()); err != nil {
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
					s = openStore(t, dirOf(s), o)
				}
				if err := failure.heal(layoutOf(s).IndexDir()); err != nil {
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

// This is apache/rocketmq#8041 for a consume queue: its file is truncated
// externally, or its directory is replaced by a file. All other queues continue, and the failed
// queue has all its messages once the failure is over.
func TestQuarantine_FailedQueueDoesNotBlockOthers(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	const failing = "sick"
	s := openStore(t, t.TempDir(), small(Options{}))
	dir := filepath.Join(layoutOf(s).ConsumeQueueDir(), failing)
	const n = 250
	puts := 0
	putBoth := func() {
		t.Helper()
		for range n {
			put(t, s, newMessage(failing, 0, body(puts)))
			put(t, s, newMessage("well", 0, body(puts)))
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
	if s.Dispatched() >= logOf(s).Committed() || s.Snapshot().Quarantined[failing+"/0"] == "" {
		t.Errorf("dispatched %d of %d, quarantined %v; want the failed queue to be listed",
			s.Dispatched(), logOf(s).Committed(), s.Snapshot().Quarantined)
	}
	eventually(t, "the services sleep until the next attempt", func() bool { return partsOf(s).UntilGrowth() > 0 })
	if err := os.Remove(dir); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the queue is repaired", ends(failing, n))

	for _, file := range []int64{0, 2} { // a full file and the last file
		err := os.Truncate(filepath.Join(dir, "0", segment.FileName(file*s.Options().ConsumeQueueFileBytes)), 30)
		if err != nil {
			t.Fatal(err)
		}
	}
	putBoth()
	eventually(t, "both queues reach their expected ends", func() bool {
		return ends("well", 2*n)() && ends(failing, 2*n)()
	})
	for next := int64(0); next < 2*n; {
		r, err := tryGet(s, failing, 0, next, 32, nil)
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

	for _, file := range []int64{4, 2} { // while the store is closed; the last file first
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		err := os.Truncate(filepath.Join(dir, "0", segment.FileName(file*s.Options().ConsumeQueueFileBytes)), 30)
		if err != nil {
			t.Fatal(err)
		}
		s = openStore(t, dirOf(s), s.Options())
		checkDerived(t, s)
	}
}

// A queue whose directory was removed continues with its next file.
func TestQueue_ContinuesAfterItsDirectoryIsRemoved(t *testing.T) {
	s := openUnaudited(t, t.TempDir(), small(Options{}), "the first files of a queue are lost")
	fill := func(end int64) {
		t.Helper()
		for range 150 { // a queue file holds 100 entries
			put(t, s, newMessage("t", 0, "x"))
		}
		eventually(t, "dispatch", func() bool { _, max := s.QueueBounds("t", 0); return max == end })
	}
	fill(150)
	if err := os.RemoveAll(filepath.Join(layoutOf(s).ConsumeQueueDir(), "t")); err != nil {
		t.Fatal(err)
	}
	fill(300)
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}

// In apache/rocketmq#8041 puts succeeded for hours while nothing was dispatched. Here the dispatch
// lag appears in the snapshot and in a warning.
func TestDispatch_ReportsThatItIsStuck(t *testing.T) {
	var log warnings
	blocked := make(chan struct{})
	unblock := sync.OnceFunc(func() { close(blocked) })
	defer unblock()
	o := small(Options{Logger: log.logger()})
	o.OnArrived = func(_ message.Topic, _ int32, offset int64) {
		if offset > 0 {
			<-blocked
		}
	}
	s := openStore(t, t.TempDir(), o)
	stopService(s, "watch")
	first := put(t, s, newMessage("t", 0, "dispatched, and the last one for long"))
	eventually(t, "dispatch of the first message", func() bool { return partsOf(s).Dispatcher.CompleteBelow() > 0 })
	for range 300 { // more than one log file, so that the lag includes a blank record
		put(t, s, newMessage("t", 0, "waits"))
	}
	watch := dispatch.NewLagWatch(partsOf(s).Dispatcher, o.Logger)
	check := func(after time.Duration) { watch.Check(time.Now().Add(after)) }
	check(0)
	if lag := s.Snapshot().Lag; lag.Messages != 300 || lag.Bytes != logOf(s).Committed()-first.End() || lag.Ms == 0 {
		t.Errorf("lag %+v, want 300 messages from offset %d to %d", lag, first.End(), logOf(s).Committed())
	}
	put(t, s, newMessage("t", 0, "accepted"))
	for range 2 {
		check(2 * time.Minute)
	}
	if n := log.count("far behind", "messages=301"); n != 1 {
		t.Errorf("%d warnings with the lag, want 1:\n%s", n, log.String())
	}
	unblock()
	eventually(t, "dispatch of the remaining records", func() bool { return s.Snapshot().Lag == Lag{} })
}

// A queue entry that is lost together with its record blocks neither readers nor delayed messages,
// and the lost entries around it are restored. The test zeroes entries 20 to 29 and corrupts the
// records of the first, a middle and the last one. The zeros are found either by the Open that
// skips the records or later by a reader.
func TestGet_SkipsAnEntryLostWithItsRecord(t *testing.T) {
	skipIfShort(t)
	for topic, create := range map[string]func(body string) *message.Message{
		"t":                   func(body string) *message.Message { return newMessage("t", 0, body) },
		message.ScheduleTopic: func(body string) *message.Message { return delayedMessage("t", 0, 1, body) },
	} {
		for _, finder := range []string{"open", "reader"} {
			t.Run(topic+" "+finder, func(t *testing.T) {
				t.Parallel()
				o := small(Options{DelayLevels: "1h", OnCorruption: CorruptionSkip, RecoverFrom: RecoverFirst})
				var messages []*message.Message
				for i := range 150 { // a queue file holds 100 entries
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
					if err := openUnaudited(t, dir, o, "its log is corrupt").Close(); err != nil {
						t.Fatal(err)
					}
					o.RecoverFrom = RecoverDurable
				}
				loseEntries(t, dir, topic, 20, 10)
				s := openUnaudited(t, dir, o, "its log is corrupt")
				if topic == message.ScheduleTopic {
					stopService(s, "schedule")
					eventually(t, "all messages are delivered", func() bool {
						deliverAt(t, s, time.Now().Add(2*time.Hour).UnixMilli())
						return slices.Equal(bodies(t, s, "t", 0), want)
					})
				} else if finder == "reader" {
					if _, err := tryGet(s, topic, 0, 20, 1, nil); !errors.Is(err, ErrUnreadable) {
						t.Fatalf("get at the lost entry: %v, want ErrUnreadable", err)
					}
					eventually(t, "the queue is repaired", func() bool { return s.Snapshot().Quarantined == nil })
				}
				if got := bodies(t, s, topic, 0); !slices.Equal(got, want) {
					t.Errorf("readers see %q, want %q", got, want)
				}
			})
		}
	}
}

// hiddenPath returns a temporary name for a store subdirectory. The name starts with a dot, so that
// Open accepts it.
func hiddenPath(dir string) string { return filepath.Join(filepath.Dir(dir), ".away") }
