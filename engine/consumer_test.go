package engine_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"commitlab/engine"
	"commitlab/engine/message"
)

var consumers = map[string]consumer{"Follow": consumeAll, "Get": consumePaid}

func openAt(t *testing.T, dir string) *engine.Store {
	t.Helper()
	store, err := engine.Open(dir, engine.Options{
		CommitLogFileBytes: 1 << 20, DisableIndex: true, DiskWarningPercent: 100, Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { store.Close() })
	return store
}

// savedIn returns the position that is kept in *saved.
func savedIn(store *engine.Store, saved *int64) *position {
	return &position{store: store, next: *saved, write: func(next int64) error { *saved = next; return nil }}
}

// expire makes retention delete all messages that have been put so far.
func expire(t *testing.T, store *engine.Store) {
	t.Helper()
	var last engine.PutResult
	for range 2 { // they do not fit in one file
		var err error
		last, err = store.Put(&message.Message{Topic: "filler", Body: make([]byte, 600<<10)})
		check(err)
	}
	check(errors.Join(store.Flush(), store.Wait(t.Context(), "filler", 0, last.QueueOffset)))
	for start := int64(0); start < last.PhysicalOffset; {
		var err error
		start, err = store.DeleteOldest(last.PhysicalOffset)
		check(err)
	}
}

// receive resumes a consumer, calls produce, and returns the bodies up to last.
func receive(t *testing.T, consume consumer, store *engine.Store, saved *int64, last string, produce func()) (bodies []string) {
	t.Helper()
	p := savedIn(store, saved)
	ctx, stop := context.WithTimeout(t.Context(), time.Minute)
	defer stop()
	done := make(chan error)
	go func() {
		done <- consume(ctx, p, func(m engine.StoredMessage) error {
			if bodies = append(bodies, string(m.Body)); string(m.Body) == last {
				stop()
			}
			return nil
		})
	}()
	produce()
	if err := <-done; !errors.Is(err, context.Canceled) {
		t.Fatalf("the consumer ended with %v after %q", err, bodies)
	}
	return bodies
}

func TestConsumers_GetEachMessageOnceAcrossRestartsAndDeletions(t *testing.T) {
	for name, consume := range consumers {
		t.Run(name, func(t *testing.T) {
			var saved int64
			dir := t.TempDir()
			for round, event := range []string{"start", "restart", "deletion", "restart", "deletion and expiry"} {
				store := openAt(t, dir)
				if strings.HasPrefix(event, "deletion") {
					putOrder(store, "paid", "deleted")
					check(store.DeleteTopic("orders"))
				}
				if event == "deletion and expiry" {
					expire(t, store)
					check(store.Close())
					store = openAt(t, dir)
				}
				var want []string
				for i := range 50 {
					want = append(want, fmt.Sprint(round, "-", i))
				}
				got := receive(t, consume, store, &saved, want[len(want)-1], func() {
					for _, body := range want {
						putOrder(store, "paid", body)
					}
				})
				if !slices.Equal(got, want) {
					t.Errorf("after a %s, got %q", event, got)
				}
				check(store.Close())
			}
		})
	}
}

// stopsWith runs a consumer that must stop before it handles a message, and returns its error.
func stopsWith(t *testing.T, consume consumer, store *engine.Store, saved *int64) error {
	ctx, stop := context.WithTimeout(t.Context(), time.Minute)
	defer stop()
	return consume(ctx, savedIn(store, saved), func(m engine.StoredMessage) error {
		return fmt.Errorf("handled message %d", m.QueueOffset)
	})
}

// apache/pulsar#6847: retention overtook a consumer, which was not told.
func TestConsumers_AreToldOfMissedMessagesAndCanSkipThem(t *testing.T) {
	for name, consume := range consumers {
		store := openAt(t, t.TempDir())
		for range 15 {
			putOrder(store, "paid", "expired")
		}
		expire(t, store)
		putOrder(store, "paid", "kept")
		saved := int64(3)
		err := stopsWith(t, consume, store, &saved)
		missed, ok := errors.AsType[*engine.MissedError](err)
		if !ok || missed.Count != 12 || saved != 3 {
			t.Fatalf("%s: got %v and the saved offset %d, want 12 missed messages and 3", name, err, saved)
		}
		for _, saved := range []int64{missed.Next, 0} {
			if got := receive(t, consume, store, &saved, "kept", func() {}); len(got) != 1 {
				t.Errorf("%s: got %q", name, got)
			}
		}
	}
}

// nats-io/nats-server#6124: a consumer's position was reset because its stream was behind it.
func TestConsumers_KeepAPositionPastTheEnd(t *testing.T) {
	for name, consume := range consumers {
		for _, messages := range []int{0, 50} { // an empty mount point, and an old backup
			store := openAt(t, t.TempDir())
			for range messages {
				putOrder(store, "paid", "")
			}
			saved := int64(60)
			if err := stopsWith(t, consume, store, &saved); !errors.Is(err, engine.ErrInvalidArgument) || saved != 60 {
				t.Errorf("%s, %d messages: got %v and the saved offset %d", name, messages, err, saved)
			}
		}
	}
}

// A consumer that flushed for each message handled a tenth of its load on a cloud disk.
func TestConsumers_DoNotFlushForEachMessage(t *testing.T) {
	const messages = 500
	for name, consume := range consumers {
		store := openAt(t, t.TempDir())
		var saves int
		p := &position{store: store, write: func(int64) error { saves++; return nil }}
		errDone := errors.New("done")
		began := time.Now()
		putOrder(store, "paid", "")
		err := consume(t.Context(), p, func(m engine.StoredMessage) error {
			if m.QueueOffset == messages {
				return errDone
			}
			putOrder(store, "paid", "")
			return nil
		})
		if most := 2 + int(time.Since(began).Seconds()); !errors.Is(err, errDone) || saves > most || p.next != messages {
			t.Errorf("%s: got %v at offset %d after %d saves, want at most %d", name, err, p.next, saves, most)
		}
	}
}

func TestReadme_ShowsTheConsumersOfTheExamples(t *testing.T) {
	readme, err := os.ReadFile("README.md")
	check(err)
	examples, err := os.ReadFile("example_consumer_test.go")
	check(err)
	_, section, _ := strings.Cut(string(readme), "## Consumers")
	blocks := strings.Split(section, "```go\n")[1:]
	if len(blocks) == 0 {
		t.Error("the README has no consumers")
	}
	for _, block := range blocks {
		if code, _, _ := strings.Cut(block, "```"); !strings.Contains(string(examples), code) {
			t.Errorf("the examples do not have:\n%s", code)
		}
	}
}
