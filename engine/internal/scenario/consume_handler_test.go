package scenario

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"sync"
	"testing"
	"time"

	. "commitlab/engine"
	"commitlab/engine/message"
)

func TestConsume_LetsAHandlerDecryptInPlace(t *testing.T) {
	t.Parallel()
	const messages = 100
	block, err := aes.NewCipher(make([]byte, 16))
	noErrors(t, err)
	gcm, err := cipher.NewGCMWithRandomNonce(block)
	noErrors(t, err)
	s := openStore(t, scratch(t), small(Options{})) // whose cleanup verifies the log
	for i := range messages {
		put(t, s, &message.Message{Topic: "t", Body: gcm.Seal(nil, nil, []byte(body(i)), nil)})
	}
	for _, name := range []string{"first", "second"} {
		next := 0
		err := s.Consume(t.Context(), Consumer{Name: name, Topic: "t"}, func(m *StoredMessage) error {
			plain, err := gcm.Open(m.Body[:0], nil, m.Body, nil)
			if err != nil || string(plain) != body(next) {
				return fmt.Errorf("got %q with the error %v", plain, err)
			}
			_ = append(m.Bytes(), text("past the end", 200)...)
			*m = StoredMessage{}
			if next++; next == messages {
				return errHandler
			}
			return nil
		})
		if !errors.Is(err, errHandler) {
			t.Fatal(err)
		}
	}
}

// Each handler waits with a backlog in a log file of its own.
func TestConsume_HandlersThatWaitDoNotBreakTheLimitOfTheLog(t *testing.T) {
	t.Parallel()
	const fileBytes, handlers = 64 << 10, 12
	s := openUnaudited(t, scratch(t), small(Options{
		CommitLogFileBytes: fileBytes, MaxLogBytes: 4 * fileBytes, DeleteFileInterval: time.Millisecond,
	}), "its cleaner deletes files that the audit reads")
	ctx, stop := context.WithCancel(t.Context())
	var consumers sync.WaitGroup
	defer consumers.Wait()
	defer stop()
	for queue := range int32(handlers) {
		for range 3 {
			put(t, s, newMessage("quiet", queue, "order"))
		}
		dispatched(t, s)
		waiting := make(chan struct{})
		consumers.Go(func() {
			_ = s.Consume(ctx, Consumer{Name: "slow", Topic: "quiet", QueueID: queue}, func(m *StoredMessage) error {
				close(waiting)
				<-ctx.Done()
				if string(m.Body) != "order" {
					t.Errorf("the body became %q", m.Body)
				}
				return errHandler
			})
		})
		<-waiting
		for range fileBytes / 4000 {
			put(t, s, newMessage("busy", 0, text("x", 4000)))
		}
	}
	eventually(t, "the deleted files are freed", func() bool {
		return logOf(s).MinOffset() >= (handlers-5)*fileBytes && s.Snapshot().Retention.HeldFiles == 0
	})
}

func TestConsume_KeepsAHandlersErrorApartFromItsOwn(t *testing.T) {
	t.Parallel()
	s := openStore(t, scratch(t), small(Options{}))
	putMany(t, s, "other", 10)
	expireAll(t, s)
	putMany(t, s, "t", 3)
	dispatched(t, s)
	_, missed := tryGet(s, "other", 0, 1, 1, nil)
	if missedBy(missed) == 0 {
		t.Fatal(missed)
	}
	own := &fs.PathError{Op: "open", Path: "receipt", Err: fs.ErrNotExist}
	sentinels := []error{ErrClosing, ErrConsumerRunning, ErrInvalidArgument, ErrUnreadable, ErrDispatchStopped}
	fromHandler := errors.Join(missed, &CorruptionError{}, errors.Join(sentinels...), own, ErrDiskFull)

	err := s.Consume(t.Context(), billing, func(*StoredMessage) error { return fromHandler })
	if missedBy(err) != 0 || isCorruption(err) {
		t.Errorf("the error looks like a fault of the consumer's queue: %v", err)
	}
	for _, sentinel := range sentinels {
		if errors.Is(err, sentinel) {
			t.Errorf("the error matches %q", sentinel)
		}
	}
	if found, _ := errors.AsType[*fs.PathError](err); found != own || !errors.Is(err, fromHandler) || !errors.Is(err, ErrDiskFull) {
		t.Errorf("the handler's other errors are not found in %v", err)
	}
	if failure, ok := errors.AsType[*HandlerError](err); !ok || failure.Err != fromHandler || failure.QueueOffset != 0 {
		t.Errorf("got %#v, want a HandlerError for message 0", err)
	}
}

func TestConsume_StopsNormallyIfItsHandlerMeetsTheClosingStore(t *testing.T) {
	t.Parallel()
	s := openStore(t, scratch(t), small(Options{}))
	putMany(t, s, "t", 1)
	err := s.Consume(t.Context(), billing, func(*StoredMessage) error {
		noErrors(t, s.Close())
		_, err := s.Put(newMessage("results", 0, ""))
		return err
	})
	if !errors.Is(err, ErrClosing) {
		t.Error(err)
	}
}

func TestConsume_RefusesAFilterThatWouldSkipMessagesByMistake(t *testing.T) {
	t.Parallel()
	s := openStore(t, scratch(t), small(Options{}))
	putMany(t, s, "t", 3) // with the tag "paid"
	for i, c := range []struct {
		filter Filter
		advice string
	}{
		{Tags(), "leave Filter nil"},
		{TagFilter{}, "leave Filter nil"},
		{Tags(""), "leave Filter nil"},
		{Tags("*"), "leave Filter nil"},
		{new(Tags("sent", " * ")), "leave Filter nil"},
		{Tags("paid || sent"), `Tags("paid", "sent")`},
		{Tags("sent", " paid"), "spaces"},
	} {
		ctx, stop := context.WithCancel(t.Context())
		stop() // an accepted filter must not make the test wait
		err := s.Consume(ctx, Consumer{Name: "billing", Topic: "t", Filter: c.filter}, nil)
		if _, known := s.Position(billing); known || !errors.Is(err, ErrInvalidArgument) || !strings.Contains(err.Error(), c.advice) {
			t.Errorf("filter %d: got %v, and a position: %v", i, err, known)
		}
	}
	wantConsumed(t, s, Consumer{Name: "billing", Topic: "t", Filter: Tags("paid", "")}, 0, 3)
}
