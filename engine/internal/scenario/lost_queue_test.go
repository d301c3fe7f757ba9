package scenario

import (
	"math"
	"path/filepath"
	"testing"

	. "commitlab/engine"
	"commitlab/engine/enginetest"
	"commitlab/engine/internal/segment"
)

// storeWithExpiredQueue returns a store with the topics "expired" and "live". Only the second still
// has messages.
func storeWithExpiredQueue(t *testing.T) *Store {
	t.Helper()
	s := openUnaudited(t, scratch(t), small(Options{}), "the test removes queues")
	put(t, s, newMessage("expired", 0, "body"))
	for range 30 {
		put(t, s, newMessage("live", 0, text("body", 1000)))
	}
	eventually(t, "the first log file is deleted", func() bool {
		start, err := s.DeleteOldest(math.MaxInt64)
		noErrors(t, err, s.Flush())
		return start > 0
	})
	noErrors(t, s.Close())
	return s
}

// warnsOfLostQueue opens the store in dir, and reports whether it warns about its queue directory.
func warnsOfLostQueue(t *testing.T, dir string) bool {
	t.Helper()
	var log warnings
	s := openUnaudited(t, dir, small(Options{Logger: log.logger()}), "the test removes queues")
	noErrors(t, s.Close())
	return log.count("queueDir=") > 0
}

func TestOpen_WarnsOfALostQueueThatItCannotRebuild(t *testing.T) {
	t.Parallel()
	for lost, want := range map[string]bool{"expired/0/" + segment.FileName(0): true, "expired": true, "live": false} {
		s := storeWithExpiredQueue(t)
		remove(t, filepath.Join(layoutOf(s).ConsumeQueueDir(), lost))
		if got := warnsOfLostQueue(t, dirOf(s)); got != want {
			t.Errorf("without %s: warned %v, want %v", lost, got, want)
		}
		if warnsOfLostQueue(t, dirOf(s)) {
			t.Errorf("without %s: the second Open warned", lost)
		}
	}
}

func TestOpen_DoesNotMistakeADeletedOrRepairedQueueForALostOne(t *testing.T) {
	t.Parallel()
	dir := dirOf(storeWithExpiredQueue(t))
	var log warnings
	if _, err := Repair(t.Context(), dir, small(Options{Logger: log.logger()})); err != nil || log.count("queueDir=") > 0 {
		t.Errorf("Repair: got %v and the warnings %s", err, &log)
	}
	s := openUnaudited(t, dir, enginetest.HoldLoops(small(Options{}), "queue-flush"), "it is killed")
	noErrors(t, s.DeleteTopic("expired"))
	if warnsOfLostQueue(t, kill(t, s)) {
		t.Error("Open warned after DeleteTopic and a kill")
	}
}
