package scenario

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	. "commitlab/engine"
)

// As with RocketMQ's duplicationEnable, readers see messages only up to the confirm offset, which
// is saved in the checkpoint. This holds after a clean shutdown, a kill and a lost queue, under
// every recovery rule. Unconfirmed messages keep their log and queue offsets, and become visible
// when they are confirmed or the option is turned off.
func TestConfirm_LimitsWhatReadersSee(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for _, rule := range []RecoveryStart{RecoverDurable, RecoverFirst} {
		for _, end := range []string{"closed", "killed", "queues lost"} {
			t.Run(string(rule)+" "+end, func(t *testing.T) {
				o := small(Options{Replicated: true, RecoverFrom: rule})
				open := func(dir string) *Store { return openUnaudited(t, dir, o, "messages wait to be confirmed") }
				s := open(scratch(t))
				var all []PutResult
				putSome := func() {
					for range 5 {
						all = append(all, put(t, s, keyedMessage("t", "", fmt.Sprint("key", len(all)), body(len(all)))))
					}
				}
				check := func(confirmed int) {
					t.Helper()
					eventually(t, "dispatch", func() bool { return s.Dispatched() >= all[confirmed-1].End() })
					var want []string
					for i := range confirmed {
						want = append(want, body(i))
					}
					if got := bodies(t, s, "t", 0); !slices.Equal(got, want) {
						t.Errorf("readers see %q, want %q", got, want)
					}
					for i, p := range all {
						read(t, s, p.PhysicalOffset)
						if got := len(queryAll(t, s, "t", fmt.Sprint("key", i))); got == 1 != (i < confirmed) {
							t.Errorf("key %d: found %d messages with %d confirmed", i, got, confirmed)
						}
					}
				}
				putSome()
				s.Confirm(all[2].End())
				s.Confirm(all[0].End()) // a lower offset has no effect
				check(3)
				dir := dirOf(s)
				if end == "killed" {
					stopService(s, "checkpoint")
					_, err := partsOf(s).Checkpointer.Step(time.Now())
					if err != nil || readCheckpoint(t, dir).ConfirmOffset != all[2].End() {
						t.Fatalf("the checkpoint has confirm offset %d (%v), want %d",
							readCheckpoint(t, dir).ConfirmOffset, err, all[2].End())
					}
					dir = kill(t, s)
				}
				if err := s.Close(); err != nil {
					t.Fatal(err)
				}
				if end == "queues lost" {
					remove(t, layoutOf(s).ConsumeQueueDir())
				}
				s = open(dir)
				check(3)
				putSome()
				s.Confirm(all[7].End())
				check(8)
				if err := s.Close(); err != nil {
					t.Fatal(err)
				}
				o.Replicated, o.ForgetOptions = false, true
				s = openStore(t, dir, o)
				check(10)
				checkDerived(t, s)
			})
		}
	}
}

// A replica may end in the middle of a message. That message stays unconfirmed, which is not an
// error.
func TestConfirm_HidesAPartlyConfirmedMessage(t *testing.T) {
	t.Parallel()
	o := small(Options{Replicated: true})
	s := openUnaudited(t, scratch(t), o, "messages wait to be confirmed")
	first := put(t, s, newMessage("t", 0, "first"))
	second := put(t, s, newMessage("t", 0, "second"))
	for _, confirmed := range []int64{first.End() + 1, second.End() - 1} {
		s.Confirm(confirmed)
		eventually(t, "dispatch", func() bool { return s.Dispatched() == first.End() })
		if _, err := partsOf(s).Dispatcher.Step(time.Now()); err != nil {
			t.Errorf("confirmed up to %d of [%d, %d): %v", confirmed, first.End(), second.End(), err)
		}
		if err := s.Close(); err != nil {
			t.Error(err)
		}
		s = openUnaudited(t, dirOf(s), o, "messages wait to be confirmed")
		if got := bodies(t, s, "t", 0); !slices.Equal(got, []string{"first"}) {
			t.Errorf("readers see %q", got)
		}
		if lag := s.Snapshot().Lag; lag.Messages != 1 {
			t.Errorf("%d messages wait, want 1", lag.Messages)
		}
	}
}

// The dispatcher also finds nothing to read if the writer is just finishing a file. It must not keep
// a reference then, because the file's space would not be freed when it is deleted.
func TestDispatch_HoldsNoFileWhileItWaitsForARecord(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	o := small(Options{Replicated: true, CommitLogFileBytes: fileBytes, FileReserved: time.Millisecond})
	s := openUnaudited(t, scratch(t), o, "the audit does not confirm messages")
	last := put(t, s, newMessage("t", 0, "partly confirmed"))
	s.Confirm(last.End() - 1)
	if _, err := partsOf(s).Dispatcher.Step(time.Now()); err != nil {
		t.Fatal(err)
	}
	for last.PhysicalOffset < fileBytes {
		last = put(t, s, newMessage("t", 0, text("filler", 500)))
	}
	s.Confirm(last.End())
	dispatched(t, s)
	if err := s.Flush(); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the first file is deleted and no longer held", func() bool {
		if _, err := s.DeleteExpired(); err != nil {
			t.Fatal(err)
		}
		return logOf(s).MinOffset() == fileBytes && partsOf(s).Cleaner.Stats().HeldFiles == 0
	})
}

// After a clean shutdown Open verifies only the last log files. Unconfirmed messages in earlier
// files must still reach their queues once they are confirmed.
func TestConfirm_DispatchesMessagesOfOlderFiles(t *testing.T) {
	t.Parallel()
	for _, rule := range []RecoveryStart{RecoverDurable, RecoverFirst} {
		o := small(Options{Replicated: true, CommitLogFileBytes: fileBytes, RecoverFrom: rule})
		s := openUnaudited(t, scratch(t), o, "messages wait to be confirmed")
		var want []string
		var last PutResult
		for i := range 40 {
			want = append(want, text(body(i), 500))
			last = put(t, s, newMessage("t", 0, want[i]))
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		s = openUnaudited(t, dirOf(s), o, "the audit does not confirm messages")
		s.Confirm(last.End())
		dispatched(t, s)
		if got := bodies(t, s, "t", 0); !slices.Equal(got, want) {
			t.Errorf("%s: readers see %d messages, want %d", rule, len(got), len(want))
		}
		checkDerived(t, s)
	}
}

func TestOpen_RestoresLostEntriesWhileMessagesAreUnconfirmed(t *testing.T) {
	t.Parallel()
	o := small(Options{Replicated: true})
	s := openUnaudited(t, scratch(t), o, "messages wait to be confirmed")
	var want []string
	for i := range 150 { // a queue file holds 100 entries
		want = append(want, body(i))
		s.Confirm(put(t, s, newMessage("t", 0, body(i))).End())
	}
	last := put(t, s, newMessage("free", 0, "free"))
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	remove(t, layoutOf(s).IndexDir()) // forces dispatch from the start of the log, for the index only
	loseEntries(t, dirOf(s), "t", 20, 10)
	s = openUnaudited(t, dirOf(s), o, "the audit does not confirm messages")
	if _, err := tryGet(s, "t", 0, 20, 10, nil); !errors.Is(err, ErrDispatchStopped) {
		t.Fatalf("get at the lost entry: %v, want ErrDispatchStopped", err)
	}
	s = reopenStopped(t, s)
	if got := bodies(t, s, "t", 0); !slices.Equal(got, want) {
		t.Errorf("readers see %q, want %q", got, want)
	}
	s.Confirm(last.End())
	dispatched(t, s)
	checkDerived(t, s)
}
