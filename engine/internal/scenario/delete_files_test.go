package scenario

import (
	"testing"

	. "commitlab/engine"
	"commitlab/engine/message"
)

func deleteOldest(t *testing.T, s *Store, belowFile, wantFile int64) {
	t.Helper()
	start, err := s.DeleteOldest(belowFile * s.Options().CommitLogFileBytes)
	if err != nil || start != wantFile*s.Options().CommitLogFileBytes {
		t.Fatalf("the log starts at %d (%v), want file %d", start, err, wantFile)
	}
}

func TestDeleteOldest_DeletesOneFileBelowTheLimit(t *testing.T) {
	t.Parallel()
	s, _ := storeForRetention(t, Options{}, 3)
	if err := s.Flush(); err != nil {
		t.Fatal(err)
	}
	deleteOldest(t, s, 0, 0)
	deleteOldest(t, s, 9, 1)
	deleteOldest(t, s, 1, 1)
	deleteOldest(t, s, 9, 2)
	deleteOldest(t, s, 9, 2) // the third file is being written
	if first, _ := s.QueueBounds("t", 0); first == 0 {
		t.Error("the queue still starts at a deleted message")
	}
}

func TestDeleteOldest_KeepsUndeliveredDelayedMessages(t *testing.T) {
	t.Parallel()
	s := openStore(t, scratch(t), small(Options{DelayLevels: "1h"}))
	put(t, s, &message.Message{Topic: "t", Properties: message.Properties("DELAY\x011\x02")})
	for logOf(s).LastFileEnd() < 2*s.Options().CommitLogFileBytes {
		put(t, s, newMessage("t", 0, text("filler", 500)))
	}
	dispatched(t, s)
	if err := s.Flush(); err != nil {
		t.Fatal(err)
	}
	deleteOldest(t, s, 9, 0)
}

func TestDeleteOldest_WaitsForReadersIfBlocking(t *testing.T) {
	t.Parallel()
	s, _ := storeForRetention(t, Options{Destroy: DestroyBlocking}, 3)
	if err := s.Flush(); err != nil {
		t.Fatal(err)
	}
	held, err := holdRecord(s, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer held.Release()
	deleteOldest(t, s, 1, 0)
	held.Release()
	deleteOldest(t, s, 1, 1)
}
