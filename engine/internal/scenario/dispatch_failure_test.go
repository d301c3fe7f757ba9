package scenario

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	. "commitlab/engine"
	"commitlab/engine/internal/dispatch"
	"commitlab/engine/message"
)

// reopenStopped closes a store whose dispatch has stopped, and opens it again.
func reopenStopped(t *testing.T, s *Store) *Store {
	t.Helper()
	if err := s.Close(); !errors.Is(err, ErrDispatchStopped) {
		t.Fatalf("Close: got %v, want ErrDispatchStopped", err)
	}
	return openUnaudited(t, dirOf(s), s.Options(), "its log may be corrupt")
}

// Another program corrupts a file of an open store. Compare apache/rocketmq#8041.
func TestDispatch_StopsAtALostFileUntilTheNextOpen(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	truncate := func(path string) error { return os.Truncate(path, 30) }
	for pattern, lose := range map[string]func(string) error{
		"index/*":            truncate,
		"consumequeue/t/0/*": truncate,
		"consumequeue/t":     os.RemoveAll,
	} {
		t.Run(pattern, func(t *testing.T) {
			s := openUnaudited(t, scratch(t), small(Options{IndexSlots: 100, IndexItems: 2000}), "a file is lost")
			acknowledged := 0
			for ; acknowledged < 150; acknowledged++ { // a queue file holds 100 entries
				put(t, s, keyedMessage("t", "", "key", body(acknowledged)))
			}
			dispatched(t, s)
			paths, err := filepath.Glob(filepath.Join(dirOf(s), pattern))
			noErrors(t, err, lose(paths[len(paths)-1]))
			eventually(t, "puts fail", func() bool {
				_ = partsOf(s).QueueFlusher.SyncAll() // may be the first to notice
				_, err := s.Put(keyedMessage("t", "", "key", body(acknowledged)))
				if err == nil {
					acknowledged++
				}
				return errors.Is(err, ErrDispatchStopped)
			})
			s = reopenStopped(t, s)
			wantBodies(t, s, "t", 0, acknowledged)
			checkDerived(t, s)
		})
	}
}

// In apache/rocketmq#8041 puts succeeded for hours while nothing was dispatched. Here the dispatch
// lag appears in the snapshot and in a warning.
func TestDispatch_ReportsThatItIsStuck(t *testing.T) {
	t.Parallel()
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
				if finder == "reader" {
					if _, err := tryGet(s, topic, 0, 20, 1, nil); !errors.Is(err, ErrDispatchStopped) {
						t.Fatalf("get at the lost entry: %v, want ErrDispatchStopped", err)
					}
					s = reopenStopped(t, s)
				}
				if topic == message.ScheduleTopic {
					stopService(s, "schedule")
					eventually(t, "all messages are delivered", func() bool {
						deliverAt(t, s, time.Now().Add(2*time.Hour).UnixMilli())
						return slices.Equal(bodies(t, s, "t", 0), want)
					})
				}
				if got := bodies(t, s, topic, 0); !slices.Equal(got, want) {
					t.Errorf("readers see %q, want %q", got, want)
				}
			})
		}
	}
}
