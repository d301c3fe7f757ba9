package engine

import (
	"context"
	"testing"
	"time"
)

// With the timers off, only WakeCommit can make buffered messages visible.
func TestWakeCommit_DispatchesWithoutTheTimer(t *testing.T) {
	s := openStore(t, scratch(t), small(Options{SyncPath: SyncPwrite, WakeCommit: true, CommitInterval: time.Hour, FlushInterval: time.Hour, CommitLogFileBytes: 1 << 20}))
	first := put(t, s, newMessage("t", 0, text("first", 5000)))
	for range 4 {
		put(t, s, newMessage("t", 0, text("more", 5000)))
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if err := s.Wait(ctx, "t", 0, first.QueueOffset); err != nil {
		t.Fatal(err)
	}
}
