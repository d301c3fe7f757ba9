package scenario

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	. "commitlab/engine"
	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
)

var (
	billing    = Consumer{Name: "billing", Topic: "t"}
	errHandler = errors.New("the handler has failed")
)

func taggedMessage(tags, body string) *message.Message {
	m := newMessage("t", 0, body)
	m.Properties = message.Properties("TAGS\x01" + tags + "\x02")
	return m
}

// consumeUpTo runs a consumer until it has handled the message before the queue offset end. It returns
// the offsets of the handled messages, and the error if the consumer has stopped earlier.
func consumeUpTo(t testing.TB, s *Store, c Consumer, end int64) (offsets []int64, err error) {
	ctx, stop := context.WithTimeout(t.Context(), time.Minute)
	defer stop()
	err = s.Consume(ctx, c, func(m *StoredMessage) error {
		offsets = append(offsets, m.QueueOffset)
		if m.QueueOffset >= end-1 {
			stop()
		}
		return nil
	})
	if errors.Is(err, context.Canceled) {
		err = nil
	}
	return offsets, err
}

// wantConsumed checks that a consumer handles exactly the messages [from, to) next.
func wantConsumed(t testing.TB, s *Store, c Consumer, from, to int64) {
	t.Helper()
	if got, err := consumeUpTo(t, s, c, to); err != nil || !slices.Equal(got, span(from, to)) {
		t.Fatalf("consumed %v with error %v, want [%d, %d)", got, err, from, to)
	}
}

func wantPosition(t testing.TB, s *Store, c Consumer, want int64) {
	t.Helper()
	if got, known := s.Position(c); !known || got != want {
		t.Fatalf("position %d (known: %v), want %d", got, known, want)
	}
}

func TestConsume_RepeatsOnlyTheMessageWhoseHandlerFailed(t *testing.T) {
	t.Parallel()
	s := openStore(t, scratch(t), small(Options{}))
	putMany(t, s, "t", 100)
	err := s.Consume(t.Context(), billing, func(m *StoredMessage) error {
		if m.QueueOffset == 40 {
			return errHandler
		}
		return nil
	})
	if !errors.Is(err, errHandler) {
		t.Fatal(err)
	}
	wantConsumed(t, s, billing, 40, 100)
	wantConsumed(t, s, Consumer{Name: "shipping", Topic: "t"}, 0, 100)
}

func TestConsume_CanRunAgainAfterItsHandlerPanicked(t *testing.T) {
	t.Parallel()
	s := openStore(t, scratch(t), small(Options{}))
	putMany(t, s, "t", 3)
	func() {
		defer func() { _ = recover() }()
		t.Error(s.Consume(t.Context(), billing, func(*StoredMessage) error { panic("bug") }))
	}()
	wantConsumed(t, s, billing, 0, 3)
}

func TestConsume_MovesPastMessagesThatTheFilterRejects(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openStore(t, scratch(t), small(Options{}))
		for i := range 2000 {
			put(t, s, taggedMessage(fmt.Sprint("tag", i/1000*i), "")) // tag0, and then unique tags
		}
		c := billing
		c.Filter = Tags("tag1500")
		if got, err := consumeUpTo(t, s, c, 2000); !slices.Equal(got, []int64{1500}) || !errors.Is(err, context.DeadlineExceeded) {
			t.Fatalf("consumed %v with error %v", got, err)
		}
		wantPosition(t, s, c, 2000)
	})
}

func TestConsume_LendsAMessageThatCloneKeeps(t *testing.T) {
	t.Parallel()
	s := openStore(t, scratch(t), small(Options{}))
	put(t, s, taggedMessage("paid", "two books"))
	var lent, kept *StoredMessage
	err := s.Consume(t.Context(), billing, func(m *StoredMessage) error {
		lent, kept = m, m.Clone()
		return errHandler
	})
	if !errors.Is(err, errHandler) {
		t.Fatal(err)
	}
	noErrors(t, s.Close())
	clear(lent.Bytes())
	if tags, _ := kept.Properties.Get("TAGS"); string(kept.Body) != "two books" || !kept.Topic.Is("t") || string(tags) != "paid" {
		t.Errorf("the clone is %+v", kept)
	}
}

func TestConsume_RunsOnceAtATimeAndEndsWithTheStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openStore(t, scratch(t), small(Options{}))
		done := make(chan error)
		go func() { done <- s.Consume(t.Context(), billing, func(*StoredMessage) error { return nil }) }()
		synctest.Wait()
		for _, err := range []error{s.Consume(t.Context(), billing, nil), s.SetPosition(billing, 0), s.ForgetConsumer(billing)} {
			if !errors.Is(err, ErrConsumerRunning) {
				t.Errorf("got %v", err)
			}
		}
		noErrors(t, s.Close())
		for _, err := range []error{<-done, s.Consume(t.Context(), billing, nil), s.SetPosition(billing, 0), s.ForgetConsumer(billing)} {
			if !errors.Is(err, ErrClosing) {
				t.Errorf("got %v after Close", err)
			}
		}
	})
}

func TestConsume_RejectsInvalidArguments(t *testing.T) {
	t.Parallel()
	s := openStore(t, scratch(t), small(Options{}))
	putMany(t, s, "t", 3)
	errs := []error{s.SetPosition(billing, -1), s.SetPosition(billing, 4)}
	for _, c := range []Consumer{
		{Topic: "t"}, {Name: strings.Repeat("x", 256), Topic: "t"}, {Name: "\xff", Topic: "t"},
		{Name: "c"}, {Name: "c", Topic: "a/b"}, {Name: "c", Topic: "t", QueueID: -1},
	} {
		errs = append(errs, s.Consume(t.Context(), c, nil))
	}
	for i, err := range errs {
		if !errors.Is(err, ErrInvalidArgument) {
			t.Errorf("call %d: got %v", i, err)
		}
	}
	if _, known := s.Position(billing); known {
		t.Error("a rejected call has made a position")
	}
}

// apache/pulsar#6847: retention overtook a consumer, which was not told.
func TestConsume_ReportsMissedMessagesUntilTheyAreSkipped(t *testing.T) {
	t.Parallel()
	for _, position := range []int64{0, 3} {
		s := openStore(t, scratch(t), small(Options{}))
		putMany(t, s, "t", 15)
		err := s.Consume(t.Context(), billing, func(m *StoredMessage) error {
			if m.QueueOffset == position {
				return errHandler
			}
			return nil
		})
		if !errors.Is(err, errHandler) {
			t.Fatal(err)
		}
		expireAll(t, s)
		putMany(t, s, "t", 5)
		for range 2 {
			_, err = consumeUpTo(t, s, billing, 20)
			if missedBy(err) != 15-position || !strings.Contains(err.Error(), "SetPosition moves it to 15") {
				t.Fatalf("at position %d: got %v", position, err)
			}
		}
		noErrors(t, s.SetPosition(billing, 15))
		wantConsumed(t, s, billing, 15, 20)
		wantConsumed(t, s, Consumer{Name: "new", Topic: "t"}, 15, 20)
	}
}

func TestConsume_StopsAtACorruptMessageUntilItIsSkipped(t *testing.T) {
	t.Parallel()
	u := newOldStore(t, Options{}, 400)
	u.overwriteLog(t, u.all[7].offset+100, []byte("corrupt"))
	s := u.open(t)
	got, err := consumeUpTo(t, s, billing, 400)
	if !slices.Equal(got, span(0, 7)) || !isCorruption(err) || !strings.Contains(err.Error(), "SetPosition moves it to 8") {
		t.Fatalf("consumed %v with error %v", got, err)
	}
	noErrors(t, s.SetPosition(billing, 8))
	wantConsumed(t, s, billing, 8, 400)
}

func TestConsume_WithAFilterStopsExactlyAtACorruptMessage(t *testing.T) {
	t.Parallel()
	o := small(Options{})
	s := openUnaudited(t, scratch(t), o, "the test corrupts it")
	putMany(t, s, "t", 7) // with the tag "paid"
	corrupt := put(t, s, taggedMessage("sent", text("", 100)))
	dispatched(t, s)
	overwrite(t, filepath.Join(layoutOf(s).CommitLogDir(), segment.FileName(0)), corrupt.PhysicalOffset+100, []byte("corrupt"))
	c := billing
	c.Filter = Tags("sent")
	if _, err := consumeUpTo(t, s, c, 8); !isCorruption(err) {
		t.Fatal(err)
	}
	wantPosition(t, s, c, 7)
}

func TestWaitingReaders_HoldNoFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openStore(t, scratch(t), small(Options{CleanInterval: time.Second}))
		putMany(t, s, "t", 5)
		var consumer sync.WaitGroup
		consumer.Go(func() { _, _ = consumeUpTo(t, s, billing, 6) })
		var r GetResult
		defer r.Release()
		noErrors(t, s.Get(&r, "t", 0, 0, 32, nil))
		synctest.Wait()
		expireAll(t, s)
		wantHeldFiles(t, s, time.Now(), 0)
		if got := string(r.Messages[4].Body); got != body(4) {
			t.Errorf("the result has changed to %q", got)
		}
		putMany(t, s, "t", 1)
		consumer.Wait()
	})
}

func TestFollow_RejectsANegativeOffset(t *testing.T) {
	t.Parallel()
	s := openStore(t, scratch(t), small(Options{}))
	putMany(t, s, "t", 3)
	for _, topic := range []string{"t", "absent"} {
		if err := <-followFor(t, s, topic, -1, 0); !errors.Is(err, ErrInvalidArgument) {
			t.Errorf("Follow of %s: %v", topic, err)
		}
	}
}
