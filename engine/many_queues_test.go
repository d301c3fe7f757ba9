package engine

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// oneMapped returns options with which all queues but the first are buffered, and are written only
// when the test or the cleaner asks for it.
func oneMapped(o Options) Options {
	o.MaxMappedQueues, o.FlushIntervalConsumeQueue = 1, never
	return small(o)
}

// wantBodies checks that a queue holds the messages body(0) to body(n-1).
func wantBodies(t *testing.T, s *Store, topic string, id int32, n int) {
	t.Helper()
	if first, next := s.QueueBounds(topic, id); first != 0 || next != int64(n) {
		t.Fatalf("queue %s/%d is [%d, %d), want [0, %d)", topic, id, first, next, n)
	}
	var r GetResult
	defer r.Release()
	for i := range n {
		if err := s.Get(&r, topic, id, int64(i), 1, nil); err != nil || len(r.Messages) != 1 || string(r.Messages[0].Body) != body(i) {
			t.Fatalf("queue %s/%d, offset %d: status %s, error %v", topic, id, i, r.Status, err)
		}
	}
}

func TestBufferedQueues_SurviveKillAndClose(t *testing.T) {
	o := oneMapped(Options{})
	s := openStore(t, scratch(t), o)
	const queues, each = 5, 6
	for i := range each {
		for id := range int32(queues) {
			put(t, s, newMessage(fmt.Sprint("t", id%2), id, body(i)))
		}
		if dispatched(t, s); i == each/2 {
			if err := s.queueFlush.SyncAll(); err != nil {
				t.Fatal(err)
			}
		}
	}
	killed := openStore(t, kill(t, s), o)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	closed := openStore(t, string(s.dir), o)
	for _, s := range []*Store{killed, closed} {
		for id := range int32(queues) {
			wantBodies(t, s, fmt.Sprint("t", id%2), id, each)
		}
	}
}

// The log cannot restore an entry whose record has expired, so the entry must be on disk by then.
func TestBufferedQueues_KeepTheirOffsetsIfKilledAfterADeletion(t *testing.T) {
	o := oneMapped(Options{CommitLogFileBytes: 4 << 10, MaxLogBytes: 8 << 10, CleanInterval: time.Millisecond, DeleteFileInterval: time.Millisecond})
	s := openStore(t, scratch(t), o)
	put(t, s, newMessage("busy", 0, body(0)))
	put(t, s, newMessage("quiet", 0, body(0)))
	for i := range 12 {
		put(t, s, newMessage("busy", 0, text(body(i), 1000)))
	}
	dispatched(t, s)
	eventually(t, "the deletion of the first log file", func() bool { return s.log.Min() > 0 })
	killed := openStore(t, kill(t, s), o)
	if got := put(t, killed, newMessage("quiet", 0, body(1))).QueueOffset; got != 1 {
		t.Errorf("the second message of the queue got offset %d", got)
	}
}

func TestBufferedQueues_AreRebuiltIfTheirDirectoryIsRemoved(t *testing.T) {
	o := oneMapped(Options{})
	o.Logger = new(warnings).logger()
	s := openStore(t, scratch(t), o)
	put(t, s, newMessage("mapped", 0, body(0)))
	for i := range 3 {
		put(t, s, newMessage("t", 0, body(i)))
	}
	dispatched(t, s)
	if err := s.queueFlush.SyncAll(); err != nil {
		t.Fatal(err)
	}
	if err := os.RemoveAll(filepath.Join(s.dir.ConsumeQueue(), "t")); err != nil {
		t.Fatal(err)
	}
	put(t, s, newMessage("t", 0, body(3)))
	dispatched(t, s)
	if err := s.queueFlush.SyncAll(); err == nil {
		t.Fatal("the sync succeeded without the queue's file")
	}
	eventually(t, "the repair", func() bool { return s.Snapshot().Quarantined == nil })
	wantBodies(t, s, "t", 0, 4)
}

func TestLogger_CountsRepeatedWarnings(t *testing.T) {
	dir := scratch(t)
	if err := openStore(t, dir, small(Options{})).Close(); err != nil {
		t.Fatal(err)
	}
	for i := range warningBurst + 25 {
		if err := os.WriteFile(filepath.Join(dir, "consumequeue", fmt.Sprint("stray", i)), nil, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	log := &warnings{}
	s := openUnaudited(t, dir, small(Options{Logger: log.logger()}), "the directory has stray files")
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if log.count("not a topic directory") != warningBurst+1 || log.count("not a topic directory", "repeated=25") != 1 {
		t.Errorf("want %d warnings and one with the number of the others, got:\n%s", warningBurst, log)
	}
}
