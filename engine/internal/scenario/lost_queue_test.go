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

func TestOpen_ContinuesTheOffsetsOfAnExpiredQueueWhoseFilesAreLost(t *testing.T) {
	t.Parallel()
	for _, lost := range []string{"consumequeue", "consumequeue/t", "consumequeue/t/0/" + segment.FileName(2000)} {
		for _, event := range []string{"closed", "killed", "repaired", "without checkpoint"} {
			t.Run(lost+" "+event, func(t *testing.T) {
				var log warnings
				o := small(Options{Logger: log.logger()})
				s := openStore(t, scratch(t), o)
				putMany(t, s, "t", 150)
				putMany(t, s, "used again", 5)
				expireAll(t, s)
				putMany(t, s, "used again", 5)
				dir := dirOf(s)
				if event == "killed" {
					saveCheckpoint(t, s)
					noErrors(t, partsOf(s).QueueFlusher.SyncAll())
					dir = kill(t, s)
				}
				noErrors(t, s.Close())
				remove(t, filepath.Join(dir, lost))
				switch event {
				case "repaired":
					_, err := Repair(t.Context(), dir, o)
					noErrors(t, err)
				case "without checkpoint":
					remove(t, filepath.Join(dir, "checkpoint"))
				}
				s = openStore(t, dir, o)
				putMany(t, s, "t", 1)
				if got, want := followTo(t, s, 140, 150, nil), "missed 10, 150"; got != want {
					t.Errorf("got %s, want %s", got, want)
				}
				if first, bodies := queueBodies(t, s, "used again", 0); first != 5 || len(bodies) != 5 {
					t.Errorf("the other queue has %d messages from offset %d, want 5 from 5", len(bodies), first)
				}
				if log.count("queueDir=") > 0 {
					t.Errorf("Open warned of a loss: %s", &log)
				}
			})
		}
	}
}

func TestOpen_WarnsOfALostQueueThatItCannotRebuild(t *testing.T) {
	t.Parallel()
	for lost, want := range map[string]bool{"expired/0/" + segment.FileName(0): true, "expired": true, "live": false} {
		s := storeWithExpiredQueue(t)
		remove(t, filepath.Join(layoutOf(s).ConsumeQueueDir(), lost))
		remove(t, layoutOf(s).ExpiredQueuesPath())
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

func TestOpen_ContinuesALostQueueThatExpiredJustBeforeAKill(t *testing.T) {
	t.Parallel()
	o := small(Options{CommitLogFileBytes: fileBytes})
	s := openStore(t, scratch(t), o)
	stopService(s, "clean")
	for i := range 3 {
		put(t, s, newMessage("quiet", 0, body(i)))
	}
	for range 5 {
		put(t, s, newMessage("busy", 0, text("filler", 1000)))
	}
	dispatched(t, s)
	noErrors(t, s.Flush(), partsOf(s).QueueFlusher.SyncAll())
	if start, err := s.DeleteOldest(fileBytes); start != fileBytes || err != nil {
		t.Fatalf("the log starts at %d, %v", start, err)
	}
	dir := kill(t, s)
	remove(t, filepath.Join(dir, "consumequeue"))
	if got := put(t, openStore(t, dir, o), newMessage("quiet", 0, "next")).QueueOffset; got != 3 {
		t.Errorf("the queue continues at offset %d, want 3", got)
	}
}
