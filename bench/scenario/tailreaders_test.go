package scenario

import (
	"context"
	"errors"
	"path/filepath"
	"testing"
	"time"

	"commitlab/bench/workload"
	"commitlab/engine"
)

// The tail readers receive every message of every queue, and waiting for more messages than exist
// times out.
func TestTailReaders_ReceiveEveryMessage(t *testing.T) {
	data, err := workload.New(workload.Spec{Topics: 2, Queues: 3})
	if err != nil {
		t.Fatal(err)
	}
	s, err := engine.Open(filepath.Join(t.TempDir(), "store"), engine.Options{
		CommitLogFileBytes:    1 << 20,
		ConsumeQueueFileBytes: 2000,
		IndexSlots:            1000, IndexItems: 4000,
	})
	if err != nil {
		t.Fatal(err)
	}
	readers := followTails(s, data.Spec())
	const messages = 500
	g := data.Generator(0)
	for range messages {
		if _, err := s.Put(g.Next()); err != nil {
			t.Fatal(err)
		}
	}
	if err := readers.await(t.Context(), messages); err != nil {
		t.Error(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	if err := readers.await(ctx, messages+1); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("waiting for one more: %v", err)
	}
	readers.stop()
	if got := readers.read.Load(); got != messages || readers.failure.get() != nil {
		t.Errorf("read %d of %d messages, failure %v", got, messages, readers.failure.get())
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
}

func TestTailReaders_ReportAFailedReader(t *testing.T) {
	s, err := engine.Open(filepath.Join(t.TempDir(), "store"), engine.Options{
		CommitLogFileBytes:    1 << 20,
		ConsumeQueueFileBytes: 2000,
		IndexSlots:            1000, IndexItems: 4000,
	})
	if err != nil {
		t.Fatal(err)
	}
	readers := followTails(s, workload.Spec{Topics: 1, Queues: 1})
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if err := readers.await(t.Context(), 1); !errors.Is(err, engine.ErrClosing) {
		t.Errorf("got %v, want ErrClosing", err)
	}
	readers.stop()
}
