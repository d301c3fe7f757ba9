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

// receive resumes a consumer, calls produce, and returns the bodies up to last.
func receive(t *testing.T, consume consumer, store *engine.Store, saved *int64, last string, produce func()) (bodies []string) {
	t.Helper()
	p, err := resume(store, *saved, func(next int64) error { *saved = next; return nil })
	if err != nil {
		t.Fatal(err)
	}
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
			for round, event := range []string{"start", "restart", "deletion", "restart", "new offsets"} {
				if event == "new offsets" { // as after the log of a deleted topic has expired
					dir = t.TempDir()
				}
				store := openAt(t, dir)
				if event == "deletion" {
					putOrder(store, "paid", "deleted")
					check(store.DeleteTopic("orders"))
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
