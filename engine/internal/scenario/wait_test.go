package scenario

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	. "commitlab/engine"
)

// waitFor calls Wait in a goroutine. Once that is blocked, it returns a channel for the result.
func waitFor(t testing.TB, s *Store, ctx context.Context, topic string, id int32, offset int64) <-chan error {
	t.Helper()
	before, _ := partsOf(s).Waiters.Len()
	done := make(chan error, 1)
	go func() { done <- s.Wait(ctx, topic, id, offset) }()
	eventually(t, "reader waits", func() bool { readers, _ := partsOf(s).Waiters.Len(); return readers > before })
	return done
}

// within returns the error received from done, and fails the test on timeout.
func within(t testing.TB, done <-chan error) (err error) {
	t.Helper()
	eventually(t, "a reader to be woken", func() bool {
		select {
		case err = <-done:
			return true
		default:
			return false
		}
	})
	return err
}

func TestWait_ReturnsWhenTheMessageIsReadable(t *testing.T) {
	t.Parallel()
	for _, flush := range []FlushMode{FlushAsync, FlushSync} {
		t.Run(string(flush), func(t *testing.T) {
			s := openStore(t, scratch(t), small(Options{Flush: flush}))
			second := waitFor(t, s, t.Context(), "t", 1, 1) // the queue does not exist yet
			first := waitFor(t, s, t.Context(), "t", 1, 0)
			put(t, s, newMessage("t", 0, "of another queue"))
			put(t, s, newMessage("u", 1, "of another topic"))
			put(t, s, newMessage("t", 1, "first"))
			if err := within(t, first); err != nil {
				t.Fatal(err)
			}
			if r, at := get(t, s, "t", 1, 0, 1, nil); r.Status != Found || len(at) != 1 {
				t.Errorf("after Wait: %v", r.Status)
			}
			select {
			case err := <-second:
				t.Fatalf("Wait for offset 1 returned with one message there: %v", err)
			default:
			}
			put(t, s, newMessage("t", 1, "second"))
			if err := within(t, second); err != nil {
				t.Fatal(err)
			}
			if err := s.Wait(t.Context(), "t", 1, 0); err != nil {
				t.Fatalf("the message is there: %v", err)
			}
		})
	}
}

func TestWait_EndsOnCancelOrClose(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	s := openStore(t, scratch(t), small(Options{}))
	put(t, s, newMessage("t", 0, "body"))
	ctx, cancel := context.WithCancel(t.Context())
	for i := range 100 { // cancelled waits must not leak
		cancelled := waitFor(t, s, ctx, fmt.Sprint("unknown", i), 0, 0)
		defer func() {
			if err := within(t, cancelled); !errors.Is(err, context.Canceled) {
				t.Errorf("got %v, want the error of the context", err)
			}
		}()
	}
	closing := waitFor(t, s, t.Context(), "t", 0, 1)
	cancel()
	eventually(t, "readers gone", func() bool { readers, _ := partsOf(s).Waiters.Len(); return readers == 1 })
	if _, n := partsOf(s).Waiters.Len(); n != 1 {
		t.Errorf("%d queues have wait lists, want 1", n)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if err := within(t, closing); !errors.Is(err, ErrClosing) {
		t.Errorf("got %v, want ErrClosing", err)
	}
}

// The messages of a deleted topic will never be dispatched, so waiting for them must end.
func TestWait_ReturnsForTheMessagesOfADeletedTopic(t *testing.T) {
	const reason = "the log has records of a deleted topic"
	// Nothing is dispatched without a flush.
	o := small(Options{SyncPath: SyncPwrite, CommitInterval: time.Hour, FlushInterval: time.Hour})
	s := openUnaudited(t, scratch(t), o, reason)
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	put(t, s, newMessage("t", 0, "dispatched"))
	dispatched(t, s)
	put(t, s, newMessage("t", 0, "not dispatched"))
	blocked := waitFor(t, s, ctx, "t", 0, 1)
	if err := s.DeleteTopic("t"); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(within(t, blocked), s.Wait(ctx, "t", 0, 0), s.Close()); err != nil {
		t.Error(err)
	}

	s = openUnaudited(t, dirOf(s), o, reason)
	if err := s.Wait(ctx, "t", 0, 1); err != nil {
		t.Fatalf("after a restart: %v", err)
	}
	next := waitFor(t, s, ctx, "t", 0, 2)
	put(t, s, newMessage("t", 0, "new"))
	if len(next) > 0 {
		t.Error("Wait returned before the next message was dispatched")
	}
	dispatched(t, s)
	if err := within(t, next); err != nil {
		t.Error(err)
	}
}

// Readers follow their queues with Wait and Get while writers put. Every reader must see every
// message once, in order.
func TestWait_LosesNoWakeUp(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	const queues, readersEach, messages = 2, 3, 300
	for _, o := range []Options{{}, {Flush: FlushSync}, {SyncPath: "pwrite"}} {
		m := newSeam(t) // makes the log's memory visible to the race detector
		s := openStore(t, scratch(t), m.options(o))
		var group sync.WaitGroup
		for id := range int32(queues) {
			group.Go(func() {
				for i := range messages {
					if _, err := s.Put(unwaited("t", id, body(i))); err != nil {
						t.Error(err)
						return
					}
				}
			})
			for range readersEach {
				group.Go(func() {
					var r GetResult
					for at := int64(0); at < messages; {
						err := s.Wait(t.Context(), "t", id, at)
						if err == nil {
							err = s.Get(&r, "t", id, at, 7, nil)
						}
						if err != nil || r.Status != Found {
							t.Errorf("at %d: %v, %v", at, r.Status, err)
							return
						}
						for i := range r.Messages {
							if v := &r.Messages[i]; v.QueueOffset != at || string(v.Body) != body(int(at)) {
								t.Errorf("at %d: offset %d, body %q", at, v.QueueOffset, v.Body)
							}
							at++
						}
						r.Release()
					}
				})
			}
		}
		group.Wait()
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	}
}

// In emqx/emqx#16961, a consumer of deleted messages spun on a CPU.
func TestWait_SleepsAtTheNextOfADeletedTopic(t *testing.T) {
	s := openUnaudited(t, scratch(t), small(Options{}), "the log has records of a deleted topic")
	put(t, s, newMessage("t", 0, "deleted"))
	noErrors(t, s.DeleteTopic("t"))
	r, err := tryGet(s, "t", 0, 0, 1, nil)
	if err != nil || r.Next != 1 {
		t.Fatalf("got the next offset %d and %v, want 1", r.Next, err)
	}
	done := waitFor(t, s, t.Context(), "t", 0, r.Next)
	put(t, s, newMessage("t", 0, "new"))
	noErrors(t, within(t, done))
}

// A loop of Wait and Get must end even if it never catches up.
func TestWait_EndsWithItsContextDuringABacklog(t *testing.T) {
	s := openStore(t, scratch(t), small(Options{}))
	put(t, s, newMessage("t", 0, "body"))
	dispatched(t, s)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := s.Wait(ctx, "t", 0, 0); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want the error of the context", err)
	}
}

// An errgroup cancels its context with the error of another goroutine, which may be of any store.
func TestContext_CauseIsNotTakenForAnErrorOfTheStore(t *testing.T) {
	s := openStore(t, scratch(t), small(Options{}))
	for _, cause := range []error{&CorruptionError{Reason: errors.New("elsewhere")}, ErrClosing} {
		ctx, cancel := context.WithCancelCause(t.Context())
		cancel(cause)
		_, putErr := s.PutContext(ctx, newMessage("t", 0, "body"))
		errs := []error{putErr, s.Wait(ctx, "t", 0, 0)}
		for _, err := range s.Follow(ctx, "t", 0, 0) {
			if errs = append(errs, err); len(errs) > 3 {
				t.Fatalf("Follow continues after %v", err)
			}
		}
		for _, err := range errs {
			if !errors.Is(err, context.Canceled) || errors.Is(err, cause) {
				t.Errorf("got %v, want only the error of the context", err)
			}
		}
	}
}

func TestWaitAndFollow_RejectAQueueThatCannotExist(t *testing.T) {
	s := openStore(t, scratch(t), small(Options{}))
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	for _, q := range []QueueName{{Topic: ""}, {Topic: "sensors/#"}, {Topic: text("long", 300)}, {Topic: "t", ID: -1}} {
		errs := []error{s.Wait(ctx, q.Topic, q.ID, 0)}
		for _, err := range s.Follow(ctx, q.Topic, q.ID, 0) {
			errs = append(errs, err)
		}
		if len(errs) != 2 || !errors.Is(errs[0], ErrInvalidArgument) || !errors.Is(errs[1], ErrInvalidArgument) {
			t.Errorf("%+v: got %v, want ErrInvalidArgument twice", q, errs)
		}
	}
}
