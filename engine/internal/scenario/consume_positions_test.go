package scenario

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	. "commitlab/engine"
	"commitlab/engine/audit"
	"commitlab/engine/internal/storedir"
)

// consumeInBackground runs a consumer until the store closes.
func consumeInBackground(t *testing.T, s *Store, c Consumer) {
	var running sync.WaitGroup
	running.Go(func() {
		if err := s.Consume(context.Background(), c, func(*StoredMessage) error { return nil }); !errors.Is(err, ErrClosing) {
			t.Error(err)
		}
	})
	t.Cleanup(func() {
		s.Close()
		running.Wait()
	})
}

func savedPositions(t testing.TB, s *Store) []storedir.ConsumerPosition {
	t.Helper()
	saved, err := layoutOf(s).LoadConsumers()
	noErrors(t, err)
	return saved
}

func positionsFile(t testing.TB, s *Store) string {
	t.Helper()
	content, err := os.ReadFile(layoutOf(s).ConsumersPath())
	noErrors(t, err)
	return string(content)
}

// confluentinc/librdkafka#1372: an idle consumer never saved its last position.
func TestPositions_AreSavedWithinAboutASecondAtAnyRate(t *testing.T) {
	for _, flush := range []FlushMode{FlushAsync, FlushSync} {
		synctest.Test(t, func(t *testing.T) {
			o := small(Options{Flush: flush})
			o.FlushInterval = 0 // the default
			s := openStore(t, scratch(t), o)
			consumeInBackground(t, s, billing)
			var next int64
			for _, messages := range []int{500, 1, 1, 1, 30} {
				putMany(t, s, "t", messages)
				next += int64(messages)
				time.Sleep(1100 * time.Millisecond)
				synctest.Wait()
				if got := savedPositions(t, s)[0].Next; got != next {
					t.Fatalf("%s: saved %d, want %d", flush, got, next)
				}
			}
			killed := openStore(t, kill(t, s), o)
			expireAll(t, killed)
			putMany(t, killed, "t", 1)
			wantConsumed(t, killed, billing, next, next+1)
		})
	}
}

func TestPositions_AreNeverSavedAheadOfTheFlushedLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openStore(t, scratch(t), small(Options{FlushInterval: time.Hour, CommitLogFileBytes: 1 << 20}))
		consumeInBackground(t, s, billing)
		time.Sleep(time.Second) // the first flush interval ends at once
		for range 70 {          // the saved position must be a recent one, however rare the flushes are
			put(t, s, newMessage("t", 0, ""))
			time.Sleep(1100 * time.Millisecond)
		}
		noErrors(t, s.Flush())
		flushed := logOf(s).Flushed()
		for range 30 {
			put(t, s, newMessage("t", 0, "unflushed"))
		}
		time.Sleep(5 * time.Second)
		wantPosition(t, s, billing, 100)
		if got := savedPositions(t, s)[0].Next; got != 70 || logOf(s).Flushed() != flushed {
			t.Fatalf("saved %d, want 70; the log is flushed up to %d, and was up to %d", got, logOf(s).Flushed(), flushed)
		}
		noErrors(t, s.Flush())
		time.Sleep(1100 * time.Millisecond)
		if got := savedPositions(t, s)[0].Next; got != 100 {
			t.Errorf("saved %d after the flush, want 100", got)
		}
	})
}

func TestPositions_OfANewConsumerAndChangesByTheProgramAreSavedAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := small(Options{})
		s := openStore(t, scratch(t), o)
		putMany(t, s, "t", 10)
		noErrors(t, s.Flush())
		moved, forgotten := Consumer{Name: "moved", Topic: "t"}, Consumer{Name: "forgotten", Topic: "t"}
		noErrors(t, s.SetPosition(moved, 9), s.SetPosition(moved, 4), s.SetPosition(forgotten, 9), s.ForgetConsumer(forgotten))
		if err := s.Consume(t.Context(), billing, func(*StoredMessage) error { return errHandler }); !errors.Is(err, errHandler) {
			t.Fatal(err)
		}
		killed := openStore(t, kill(t, s), o)
		wantPosition(t, killed, billing, 0)
		wantPosition(t, killed, moved, 4)
		if _, known := killed.Position(forgotten); known {
			t.Error("the forgotten consumer is back")
		}
	})
}

func TestPositions_SurviveCloseAndRepair(t *testing.T) {
	t.Parallel()
	dir, o := scratch(t), small(Options{FlushInterval: time.Hour})
	s := openStore(t, dir, o)
	putMany(t, s, "t", 100)
	wantConsumed(t, s, billing, 0, 30)
	noErrors(t, s.Close())
	_, err := Repair(t.Context(), dir, o)
	noErrors(t, err)

	s = openStore(t, dir, o)
	wantConsumed(t, s, billing, 30, 60)
	noErrors(t, s.Close())
	stat, err := audit.ReadStat(t.Context(), dir)
	noErrors(t, err)
	if c := stat.Consumers[0]; c.Name != "billing" || c.Next != 60 || c.Lag != 40 {
		t.Errorf("got %+v", c)
	}
}

// tulios/kafkajs#818: after a restore, the producer passed the consumer's saved offset.
func TestPositions_SkipNoNewMessageAfterARestore(t *testing.T) {
	t.Parallel()
	for _, newerPositions := range []bool{false, true} { // true: they were copied last from a running store
		dir, o := scratch(t), small(Options{})
		s := openStore(t, dir, o)
		putMany(t, s, "t", 50)
		wantConsumed(t, s, billing, 0, 50)
		noErrors(t, s.Close())
		backup := kill(t, s)

		s = openStore(t, dir, o)
		putMany(t, s, "t", 50)
		wantConsumed(t, s, billing, 50, 100)
		noErrors(t, s.Close())
		if newerPositions {
			noErrors(t, os.WriteFile(storedir.Layout(backup).ConsumersPath(), []byte(positionsFile(t, s)), 0o600))
		}

		s = openStore(t, backup, o)
		putMany(t, s, "t", 80)
		wantConsumed(t, openStore(t, kill(t, s), o), billing, 50, 130)
	}
}

func TestPositions_ReturnToTheStartOfAQueueWhoseOffsetsRestarted(t *testing.T) {
	t.Parallel()
	dir, o := scratch(t), small(Options{})
	s := openStore(t, dir, o)
	before := put(t, s, newMessage("other", 0, ""))
	putMany(t, s, "t", 50)
	noErrors(t, s.Close())
	// The position dates from before all of the queue's messages, as it does after RocketMQ has deleted
	// the topic and created it again.
	key := storedir.ConsumerKey{Name: billing.Name, Topic: billing.Topic}
	noErrors(t, storedir.Layout(dir).SaveConsumers([]storedir.ConsumerPosition{{ConsumerKey: key, Next: 20, LogEnd: before.End()}}))
	wantConsumed(t, openStore(t, dir, o), billing, 0, 50)
}

func TestPositions_ThatAreCorruptStopOpen(t *testing.T) {
	t.Parallel()
	dir, o := scratch(t), small(Options{})
	s := openUnaudited(t, dir, o, "the test corrupts it")
	putMany(t, s, "t", 50)
	noErrors(t, s.SetPosition(billing, 20), s.Close())
	path := storedir.Layout(dir).ConsumersPath()
	noErrors(t, os.WriteFile(path, []byte(strings.Replace(positionsFile(t, s), ":20,", ":30,", 1)), 0o600))
	if _, err := Open(dir, o); err == nil || !strings.Contains(err.Error(), filepath.Base(path)) {
		t.Fatalf("got %v", err)
	}
	noErrors(t, os.Remove(path))
	wantConsumed(t, openStore(t, dir, o), billing, 0, 50)
}

func TestPositions_CostFollowsThoseThatHaveChanged(t *testing.T) {
	queues := 500
	if *long {
		queues = 10_000
	}
	synctest.Test(t, func(t *testing.T) {
		s := openUnaudited(t, scratch(t), small(Options{CommitLogFileBytes: 4 << 20}), "it has too many queues")
		consumerOf := func(i int) Consumer {
			return Consumer{Name: "c", Topic: fmt.Sprint("t", i/100), QueueID: int32(i % 100)}
		}
		for i := range queues {
			consumeInBackground(t, s, consumerOf(i))
			put(t, s, newMessage(consumerOf(i).Topic, consumerOf(i).QueueID, ""))
		}
		time.Sleep(3 * time.Second)
		saved := savedPositions(t, s)
		for _, p := range saved {
			if p.Next != 1 || len(saved) != queues {
				t.Fatalf("saved %d positions, among them %+v", len(saved), p)
			}
		}
		before := positionsFile(t, s)
		time.Sleep(time.Minute)
		if positionsFile(t, s) != before {
			t.Error("idle consumers have changed the file")
		}
		put(t, s, newMessage("t0", 0, ""))
		time.Sleep(3 * time.Second)
		if added, ok := strings.CutPrefix(positionsFile(t, s), before); !ok || strings.Count(added, `"next"`) != 1 {
			t.Errorf("one change has added %d bytes", len(added))
		}
	})
}

func TestPositions_FileDoesNotGrowWithTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openStore(t, scratch(t), small(Options{FlushInterval: 500 * time.Millisecond}))
		const consumers, rounds = 100, 30
		for i := range consumers {
			consumeInBackground(t, s, Consumer{Name: fmt.Sprint(i), Topic: "t"})
		}
		for range rounds {
			putMany(t, s, "t", 1)
			time.Sleep(2 * time.Second)
		}
		if entries := strings.Count(positionsFile(t, s), `"next"`); entries > consumers*rounds/2 {
			t.Errorf("the file has %d entries for %d consumers", entries, consumers)
		}
	})
}

func TestConsumers_ListsPositionsAndLags(t *testing.T) {
	t.Parallel()
	dir, o := scratch(t), small(Options{})
	s := openStore(t, dir, o)
	putMany(t, s, "gone", 5)
	putMany(t, s, "t", 10)
	expireAll(t, s)
	putMany(t, s, "t", 10)
	noErrors(t, s.DeleteTopic("gone"))
	want := []ConsumerStatus{
		{Consumer: Consumer{Name: "rewound", Topic: "gone"}, Next: 0, Lag: 0},
		{Consumer: Consumer{Name: "done", Topic: "t"}, Next: 20, Lag: 0},
		{Consumer: Consumer{Name: "overtaken", Topic: "t"}, Next: 3, Lag: 17},
		{Consumer: Consumer{Name: "early", Topic: "t", QueueID: 1}, Next: 0, Lag: 0},
	}
	for _, c := range want {
		noErrors(t, s.SetPosition(c.Consumer, c.Next))
	}
	noErrors(t, s.SetPosition(billing, 1), s.ForgetConsumer(billing))
	check := func() {
		t.Helper()
		if got := s.Consumers(); !slices.Equal(got, want) {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
	check()
	noErrors(t, s.Close())
	s = openStore(t, dir, o)
	check()
}
