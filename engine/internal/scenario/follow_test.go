package scenario

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"testing"
	"time"

	. "commitlab/engine"
)

// followFor calls Follow in a goroutine. Once that is blocked, it returns a channel that receives
// nil if the first message has the queue offset want, and otherwise an error.
func followFor(t testing.TB, s *Store, topic string, from, want int64) <-chan error {
	t.Helper()
	before, _ := partsOf(s).Waiters.Len()
	done := make(chan error, 1)
	go func() {
		for m, err := range s.Follow(t.Context(), topic, 0, from) {
			if err == nil && m.QueueOffset != want {
				err = fmt.Errorf("got queue offset %d, want %d", m.QueueOffset, want)
			}
			done <- err
			return
		}
	}()
	eventually(t, "reader waits", func() bool {
		readers, _ := partsOf(s).Waiters.Len()
		return readers > before || len(done) > 0
	})
	return done
}

func TestFollow_YieldsEveryMessageOnceAndInOrder(t *testing.T) {
	t.Parallel()
	const from, total = 7, 300
	s := openStore(t, scratch(t), small(Options{}))
	for i := range from {
		put(t, s, newMessage("t", 0, text(body(i), 300)))
	}
	followed := make(chan []StoredMessage)
	go func() {
		var all []StoredMessage
		for m, err := range s.Follow(t.Context(), "t", 0, from) {
			if err != nil {
				t.Error(err)
			}
			all = append(all, m)
			if len(all) == total-from {
				break
			}
		}
		followed <- all
	}()
	for i := from; i < total; i++ {
		put(t, s, newMessage("t", 0, text(body(i), 300)))
	}
	all := <-followed
	if err := s.Close(); err != nil { // the messages outlive the store
		t.Fatal(err)
	}
	for i, m := range all {
		if m.QueueOffset != int64(from+i) || string(m.Body) != text(body(from+i), 300) {
			t.Fatalf("message %d: queue offset %d, body %q", from+i, m.QueueOffset, m.Body)
		}
	}
}

func TestFollow_SkipsDeletedMessages(t *testing.T) {
	t.Parallel()
	s, _ := storeForRetention(t, Options{}, 4)
	put(t, s, newMessage("t", 0, "last")) // so that the queue is not empty
	dispatched(t, s)
	pass(t, s, at(4, 4))
	first, _ := s.QueueBounds("t", 0)
	for m, err := range s.Follow(t.Context(), "t", 0, 0) {
		if err != nil || first == 0 || m.QueueOffset != first {
			t.Errorf("got queue offset %d, %v; the queue starts at %d", m.QueueOffset, err, first)
		}
		break
	}
}

func TestFollow_EndsWithOneError(t *testing.T) {
	t.Parallel()
	const backlog = 100
	for _, want := range []error{context.Canceled, ErrClosing} {
		s := openStore(t, scratch(t), small(Options{}))
		for i := range backlog {
			put(t, s, newMessage("t", 0, body(i)))
		}
		dispatched(t, s)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		var results []error
		for _, err := range s.Follow(ctx, "t", 0, 0) {
			results = append(results, err)
			if want == ErrClosing {
				s.Close()
			} else {
				cancel()
			}
		}
		n := len(results)
		if n > backlog || !errors.Is(results[n-1], want) || errors.Join(results[:n-1]...) != nil {
			t.Errorf("got %v, want part of the backlog and then %v", results, want)
		}
	}
}

// A consumer whose saved offset lies past the end of the queue would miss the messages up to it.
func TestFollow_RejectsAnOffsetThatPutHasNotReached(t *testing.T) {
	s := openStore(t, scratch(t), small(Options{}))
	put(t, s, newMessage("t", 0, "body"))
	for topic, from := range map[string]int64{"t": 2, "unknown": 1} {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		var results []error
		for _, err := range s.Follow(ctx, topic, 0, from) {
			results = append(results, err)
		}
		if len(results) != 1 || !errors.Is(results[0], ErrInvalidArgument) {
			t.Errorf("%s from %d: got %v, want ErrInvalidArgument", topic, from, results)
		}
	}
}

func TestFollow_WaitsForAnOffsetThatIsNotDispatchedYet(t *testing.T) {
	t.Parallel()
	// Nothing is dispatched before the first flush.
	o := small(Options{SyncPath: SyncPwrite, CommitInterval: time.Hour, FlushInterval: time.Hour})
	s := openStore(t, scratch(t), o)
	followers := []<-chan error{followFor(t, s, "t", 0, 0)}
	for i := range 2 {
		put(t, s, newMessage("t", 0, body(i)))
	}
	followers = append(followers, followFor(t, s, "t", 1, 1), followFor(t, s, "t", 2, 2))
	if _, next := s.QueueBounds("t", 0); next != 0 {
		t.Fatalf("%d messages were dispatched before the flush", next)
	}
	put(t, s, newMessage("t", 0, body(2)))
	dispatched(t, s)
	for i, done := range followers {
		if err := within(t, done); err != nil {
			t.Errorf("follower %d: %v", i, err)
		}
	}
}

func TestFollow_ContinuesAfterADeletedTopic(t *testing.T) {
	s := openUnaudited(t, scratch(t), small(Options{}), "the log has records of a deleted topic")
	put(t, s, newMessage("t", 0, "deleted"))
	put(t, s, newMessage("t", 0, "deleted"))
	if err := s.DeleteTopic("t"); err != nil {
		t.Fatal(err)
	}
	followers := []<-chan error{followFor(t, s, "t", 0, 2), followFor(t, s, "t", 2, 2)}
	put(t, s, newMessage("t", 0, "new"))
	for i, done := range followers {
		if err := within(t, done); err != nil {
			t.Errorf("follower %d: %v", i, err)
		}
	}
}

func TestFollow_StopsAtOnceDuringABacklog(t *testing.T) {
	t.Parallel()
	s := openStore(t, scratch(t), small(Options{}))
	for i := range 10 {
		put(t, s, newMessage("t", 0, body(i)))
	}
	dispatched(t, s)
	check := func(ctx context.Context, stop func(), want error) {
		var got []error
		for _, err := range s.Follow(ctx, "t", 0, 0) {
			got = append(got, err)
			stop()
		}
		if len(got) != 2 || !errors.Is(got[1], want) {
			t.Errorf("got %v, want one message and then %v", got, want)
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	check(ctx, cancel, context.Canceled)
	check(t.Context(), func() { s.Close() }, ErrClosing)
}

// To validate an offset beyond the dispatched messages, Follow needs the append lock.
func TestFollow_EndsWithItsContextWhileAnAppendIsStalled(t *testing.T) {
	c := newBatchScene(t, Options{})
	c.log.protect(t, syscall.PROT_READ)
	c.log.beforePage.Store(new(func() error { // runs within the append
		c.log.beforePage.Store(nil)
		ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		defer cancel()
		ended := make(chan error, 1)
		go func() {
			for _, err := range c.store.Follow(ctx, "t", 0, 5) {
				ended <- err
			}
		}()
		eventually(t, "Follow ends", func() bool { return len(ended) > 0 })
		if err := <-ended; !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v, want the error of the context", err)
		}
		return nil
	}))
	if _, err := c.store.PutBatch(c.batch); err == nil {
		t.Fatal("the append did not fault")
	}
}
