package scenario

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"os"
	"runtime"
	"slices"
	"sync"
	"testing"
	"time"

	. "commitlab/engine"
	"commitlab/engine/audit"
	"commitlab/engine/internal/recovery"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
	"commitlab/engine/mmap/mmaptest"
)

// queueBodies reads a queue from its first offset on.
func queueBodies(t testing.TB, s *Store, topic string, id int32) (first int64, bodies []string) {
	t.Helper()
	first, next := s.QueueBounds(topic, id)
	for offset := first; offset < next; {
		r, err := tryGet(s, topic, id, offset, 100, nil)
		if err != nil || r.Status != Found {
			t.Fatalf("get at %d of [%d, %d): %v, %v", offset, first, next, r.Status, err)
		}
		for i := range r.Messages {
			if got, want := r.Messages[i].QueueOffset, offset+int64(i); got != want {
				t.Fatalf("message %d has queue offset %d", want, got)
			}
			bodies = append(bodies, string(r.Messages[i].Body))
		}
		offset = r.Next
		r.Release()
	}
	return first, bodies
}

// waysToReopen are the events after which a store must behave as before. Each returns an open store.
var waysToReopen = map[string]func(*testing.T, *Store) *Store{
	"open": func(_ *testing.T, s *Store) *Store { return s },
	"closed": func(t *testing.T, s *Store) *Store {
		noErrors(t, s.Close())
		return openStore(t, dirOf(s), s.Options())
	},
	"killed": func(t *testing.T, s *Store) *Store {
		dispatched(t, s)
		return openStore(t, kill(t, s), s.Options())
	},
	"repaired": func(t *testing.T, s *Store) *Store {
		noErrors(t, s.Close())
		_, err := Repair(t.Context(), dirOf(s), s.Options())
		noErrors(t, err)
		return openStore(t, dirOf(s), s.Options())
	},
}

// putMany puts n messages with the tag "paid" into queue 0 of a topic, and waits for their dispatch.
func putMany(t testing.TB, s *Store, topic string, n int) {
	t.Helper()
	for i := range n {
		m := newMessage(topic, 0, body(i))
		m.Properties = message.Properties("TAGS\x01paid\x02")
		put(t, s, m)
	}
	dispatched(t, s)
}

// expireAll makes retention delete all messages that have been put so far.
func expireAll(t testing.TB, s *Store) {
	t.Helper()
	end := logOf(s).LastFileEnd()
	for logOf(s).Appended() <= end {
		put(t, s, newMessage("filler", 0, text("filler", 4000)))
	}
	dispatched(t, s)
	eventually(t, "the log files are deleted", func() bool {
		start, err := s.DeleteOldest(math.MaxInt64)
		noErrors(t, err, s.Flush())
		return start >= end
	})
	pass(t, s, time.Now())
}

// A deleted topic stays empty after a restart or a kill, although the log still has its records. It
// holds only messages put later, and its queue offsets continue.
func TestDeleteTopic_SurvivesRestartsAndKills(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for _, flush := range []FlushMode{FlushAsync, FlushSync} {
		for _, again := range []string{"open", "closed", "killed"} {
			t.Run(string(flush)+" "+again, func(t *testing.T) {
				o := small(Options{Flush: flush})
				s := openStore(t, scratch(t), o)
				for i := range 120 {
					put(t, s, newMessage("gone", int32(i%2), text(body(i), 300)))
					put(t, s, newMessage("kept", 0, text(body(i), 300)))
				}
				if flush == FlushSync { // otherwise some messages are still undispatched
					dispatched(t, s)
				}
				if err := s.DeleteTopic("gone"); err != nil {
					t.Fatal(err)
				}
				reopen := func() {
					switch again {
					case "killed":
						dispatched(t, s)
						s = openStore(t, kill(t, s), o)
					case "closed":
						if err := s.Close(); err != nil {
							t.Fatal(err)
						}
						s = openStore(t, dirOf(s), o)
					}
				}
				reopen()
				if r, err := tryGet(s, "gone", 0, 0, 10, nil); err != nil || r.Status != NoMessageInQueue {
					t.Fatalf("get of a deleted topic: %v, %v", r.Status, err)
				}
				for i := range 5 {
					if p := put(t, s, newMessage("gone", 0, body(i))); p.QueueOffset != int64(60+i) {
						t.Errorf("queue offset %d, want %d", p.QueueOffset, 60+i)
					}
				}
				for range 2 {
					dispatched(t, s)
					first, bodies := queueBodies(t, s, "gone", 0)
					want := fmt.Sprint([]string{body(0), body(1), body(2), body(3), body(4)})
					if first != 60 || fmt.Sprint(bodies) != want {
						t.Errorf("from offset %d the topic has %v", first, bodies)
					}
					if first, next := s.QueueBounds("gone", 1); first != 60 || next != 60 {
						t.Errorf("the other queue has the bounds [%d, %d), want 60 for both", first, next)
					}
					if _, bodies := queueBodies(t, s, "kept", 0); len(bodies) != 120 {
						t.Errorf("the other topic has %d messages, want 120", len(bodies))
					}
					reopen()
				}
			})
		}
	}
}

func TestDeleteTopic_HandlesUnknownTopics(t *testing.T) {
	s := openStore(t, scratch(t), small(Options{}))
	if err := s.DeleteTopic("unknown"); err != nil {
		t.Errorf("unknown topic: %v", err)
	}
	if err := s.DeleteTopic("SCHEDULE_TOPIC_XXXX"); !errors.Is(err, ErrIllegalMessage) {
		t.Errorf("topic of the store: %v", err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if err := s.DeleteTopic("t"); !errors.Is(err, ErrClosing) {
		t.Errorf("closed: %v", err)
	}
}

// Open removes the queue files left by a crash during a topic deletion.
func TestDeleteTopic_IsFinishedByOpenAfterACrash(t *testing.T) {
	t.Parallel()
	seam := newSeam(t)
	s := openUnaudited(t, scratch(t), seam.options(Options{}), "its disk fails to remove files")
	for i := range 50 {
		put(t, s, newMessage("gone", int32(i%4), body(i)))
	}
	dispatched(t, s)
	removed := 0
	seam.SetRule(func(op mmaptest.Op, path string) error {
		if op == mmaptest.OpRemove {
			removed++
			if removed > 2 {
				return os.ErrPermission
			}
		}
		return nil
	})
	if err := s.DeleteTopic("gone"); !errors.Is(err, os.ErrPermission) {
		t.Fatalf("delete: %v", err)
	}
	s = openStore(t, kill(t, s), small(Options{}))
	for id := range int32(4) {
		if first, next := s.QueueBounds("gone", id); next != first {
			t.Errorf("queue %d has messages up to %d", id, next)
		}
	}
}

// The offsets continue however long ago the topic was deleted. Only a deletion without offsets is
// forgotten.
func TestDeleteTopic_KeepsTheOffsetsAfterItsRecordsHaveExpired(t *testing.T) {
	t.Parallel()
	for name, reopen := range waysToReopen {
		t.Run(name, func(t *testing.T) {
			s := openStore(t, scratch(t), small(Options{}))
			putMany(t, s, "t", 100)
			noErrors(t, s.DeleteTopic("t"), s.DeleteTopic("unknown"))
			expireAll(t, s)
			s = reopen(t, s)
			pass(t, s, time.Now())
			noErrors(t, s.Close())
			if got, err := layoutOf(s).LoadDeletedTopics(); err != nil || len(got) != 1 {
				t.Errorf("recorded deletions: %v, %v; want only t", got, err)
			}
			s = reopen(t, openStore(t, dirOf(s), s.Options()))
			putMany(t, s, "t", 150)
			if first, bodies := queueBodies(t, s, "t", 0); first != 100 || len(bodies) != 150 {
				t.Errorf("the topic has %d messages from offset %d, want 150 from 100", len(bodies), first)
			}
		})
	}
}

func TestDeleteTopic_HidesItsMessagesFromEveryRead(t *testing.T) {
	t.Parallel()
	withKey := func(body, properties string) *message.Message {
		m := newMessage("t", 0, body)
		m.Properties = message.Properties("KEYS\x01k\x02" + properties)
		return m
	}
	prepared := withKey("deleted", "")
	prepared.SysFlag = 4
	for kind, deleted := range map[string]*message.Message{
		"ordinary": withKey("deleted", ""), "delayed": withKey("deleted", "DELAY\x011\x02"), "prepared": prepared,
	} {
		for name, reopen := range waysToReopen {
			t.Run(kind+" "+name, func(t *testing.T) {
				s := openStore(t, scratch(t), small(Options{DelayLevels: "1h"}))
				put(t, s, deleted)
				noErrors(t, s.DeleteTopic("t"))
				put(t, s, withKey("new", ""))
				s = reopen(t, s)
				dispatched(t, s)
				for topic, want := range map[string]string{"t": "[new new]", message.ScheduleTopic: "[]"} {
					found, err := tryQuery(s, Query{Topic: topic, Key: "k", Limit: 10})
					got, getErr := tryGet(s, topic, 0, 0, 10, nil)
					if len(got.Messages) == 0 && getErr == nil {
						got, getErr = tryGet(s, topic, 0, got.Next, 10, nil)
					}
					noErrors(t, err, getErr)
					var bodies []string
					for _, m := range slices.Concat(found.Messages, got.Messages) {
						bodies = append(bodies, string(m.Body))
					}
					found.Release()
					got.Release()
					if fmt.Sprint(bodies) != want {
						t.Errorf("%s: Query and Get found %v, want %s", topic, bodies, want)
					}
				}
				noErrors(t, s.Close())
				var bodies []string
				collect := func(line fmt.Stringer) error {
					bodies = append(bodies, string(line.(audit.RecordLine).Body))
					return nil
				}
				for _, q := range s.Queues() {
					query := audit.Query{Topic: q.Topic, Body: true}
					noErrors(t, query.ByKey(t.Context(), dirOf(s), "k", collect),
						query.ByOffset(t.Context(), dirOf(s), q.ID, 0, collect),
						query.ByTime(t.Context(), dirOf(s), q.ID, 0, collect))
				}
				if fmt.Sprint(bodies) != "[new new new]" {
					t.Errorf("package audit found %v, want the new message three times", bodies)
				}
			})
		}
	}
}

// If a power cut loses the end of the log, offsets before a recorded deletion are assigned again,
// and the deletion must not apply to those new messages. The test combines the durable list of
// deleted topics with an older copy of the log.
func TestDeleteTopic_SparesMessagesPutAfterAPowerCut(t *testing.T) {
	t.Parallel()
	o := small(Options{})
	s := openStore(t, scratch(t), o)
	put(t, s, newMessage("gone", 0, body(0)))
	dispatched(t, s)
	dir := kill(t, s)
	for i := range 5 {
		put(t, s, newMessage("gone", 0, text(body(i), 300)))
	}
	if err := s.DeleteTopic("gone"); err != nil {
		t.Fatal(err)
	}
	deleted, err := layoutOf(s).LoadDeletedTopics()
	if err == nil {
		err = storedir.Layout(dir).SaveDeletedTopics(deleted)
	}
	if err != nil {
		t.Fatal(err)
	}
	again := openUnaudited(t, dir, o, "a power cut left a gap in a topic's queue offsets")
	if p := put(t, again, newMessage("gone", 0, "after")); p.PhysicalOffset >= deleted["gone"].Before {
		t.Fatalf("put at %d, want an offset below %d", p.PhysicalOffset, deleted["gone"].Before)
	}
	for range 2 {
		dispatched(t, again)
		if _, bodies := queueBodies(t, again, "gone", 0); fmt.Sprint(bodies) != "[after]" {
			t.Errorf("the topic has %v, want what was put after the power cut", bodies)
		}
		again = openUnaudited(t, kill(t, again), o, "a power cut left a gap in a topic's queue offsets")
	}
}

// After a deletion, even of an unknown topic, Open reads no more than without it, and the queue
// offsets still continue.
func TestDeleteTopic_DoesNotMakeOpenReadMore(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for _, killed := range []bool{false, true} {
		t.Run(fmt.Sprint("killed=", killed), func(t *testing.T) {
			o := small(Options{
				FlushIntervalConsumeQueue:         10 * time.Millisecond,
				FlushConsumeQueueThoroughInterval: never,
			})
			s := openStore(t, scratch(t), o)
			for i := range 60 {
				put(t, s, newMessage("gone", int32(i%2), body(i)))
			}
			for i := range 300 {
				put(t, s, newMessage("other", 0, text(body(i), 500)))
			}
			dispatched(t, s)
			file := func(offset int64) int64 { return offset / o.CommitLogFileBytes }
			eventually(t, "the queues are durable up to the last file", func() bool {
				return file(checkpointNow(t, s).Positions.QueuesDurable) == file(logOf(s).Appended())
			})
			noErrors(t, s.DeleteTopic("unknown"), s.DeleteTopic("gone"))
			dir := dirOf(s)
			if killed {
				eventually(t, "the checkpoint covers the remaining queues", func() bool {
					p, end := checkpointNow(t, s).Positions, logOf(s).Appended()
					return p.QueuesDurable == end && p.DelaysSaved == end && p.QueuesSum == partsOf(s).Queues.Sum(end)
				})
				dir = kill(t, s)
			}
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			s = openStore(t, dir, o)
			const maxScanned = recovery.CleanVerifyFiles
			if r := s.Snapshot().Recovery; r.FilesScanned > maxScanned || r.Files <= 2*maxScanned {
				t.Errorf("%d files of %d were read (%s), want at most %d",
					r.FilesScanned, r.Files, r.Reason, maxScanned)
			}
			for id := range int32(2) {
				if p := put(t, s, newMessage("gone", id, "after")); p.QueueOffset != 30 {
					t.Errorf("queue %d continues at %d, want 30", id, p.QueueOffset)
				}
			}
			dispatched(t, s)
			if first, bodies := queueBodies(t, s, "gone", 0); first != 30 || fmt.Sprint(bodies) != "[after]" {
				t.Errorf("from offset %d the topic has %v", first, bodies)
			}
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			verified(t, s)
		})
	}
}

// The queue offsets recorded with a deletion match its position in the log, despite concurrent
// puts. This matters because a crash may keep any part of the later records.
func TestDeleteTopic_RecordsConsistentQueueOffsets(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	s := openStore(t, scratch(t), small(Options{CommitLogFileBytes: 1 << 20}))
	const puts = 40 // per writer, concurrently with each deletion
	var remembered []storedir.DeletedTopic
	for range 200 {
		var writers sync.WaitGroup
		begun := make(chan struct{}, 2)
		for id := range int32(2) {
			writers.Go(func() {
				for i := range puts {
					if i == puts/4 {
						begun <- struct{}{}
					}
					if _, err := s.Put(newMessage("t", id, "x")); err != nil {
						t.Errorf("put: %v", err)
					}
				}
			})
		}
		<-begun
		if err := s.DeleteTopic("t"); err != nil {
			t.Error(err)
		}
		all, err := layoutOf(s).LoadDeletedTopics()
		if err != nil {
			t.Error(err)
		}
		remembered = append(remembered, all["t"])
		writers.Wait()
	}
	records := scan(t, s)
	for _, deletion := range remembered {
		want := make(map[int32]int64)
		for _, r := range records {
			if r.offset < deletion.Before {
				want[r.id] = r.queueOffset + 1
			}
		}
		if !slices.Equal(deletion.Next, storedir.NextOffsets{}.With(want)) {
			t.Errorf("at log offset %d the next queue offsets are %v, but %v were recorded",
				deletion.Before, want, deletion.Next)
		}
	}
}

// RocketMQ reuses the queue offsets of a deleted topic. With both sequences in the log, the next
// message must continue the newer one. No queue would accept the older, so dispatch would stall.
func TestOpen_ContinuesAfterReusedQueueOffsets(t *testing.T) {
	t.Parallel()
	var messages []*message.Message
	for i := range 5 {
		messages = append(messages, newMessage("t", 0, body(i)))
	}
	o := small(Options{DisableAppendCRC: true})
	dir, records := written(t, o, false, messages...)
	const queueOffsetAt = 20 // byte position within a record
	for i, r := range records[3:] {
		patch(t, dir, o.CommitLogFileBytes, r.offset+queueOffsetAt, func(b []byte) {
			binary.BigEndian.PutUint64(b, uint64(i))
		})
	}
	if err := os.RemoveAll(storedir.Layout(dir).ConsumeQueueDir()); err != nil {
		t.Fatal(err)
	}
	forgetDurable(t, dir) // as RocketMQ does
	s := openUnaudited(t, dir, o, "its records have queue offsets that were assigned twice")
	if p := put(t, s, newMessage("t", 0, "next")); p.QueueOffset != 2 {
		t.Errorf("queue offset %d, want 2", p.QueueOffset)
	}
	dispatched(t, s)
	if _, bodies := queueBodies(t, s, "t", 0); fmt.Sprint(bodies) != fmt.Sprint([]string{body(3), body(4), "next"}) {
		t.Errorf("the queue has %v", bodies)
	}
}

// RocketMQ does not read the list of deletions. Its recovery may put the records of a deleted
// topic back into the queue, which then also gets new messages.
func TestOpen_RemovesDeletedMessagesThatRocketMQRestored(t *testing.T) {
	t.Parallel()
	o := small(Options{})
	newer := newMessage("t", 0, "new")
	dir, records := written(t, o, false, newMessage("t", 0, body(0)), newMessage("t", 0, body(1)), newer)
	deleted := storedir.DeletedTopics{"t": {Before: records[2].offset, Next: storedir.NextOffsets{{Offset: 2}}}}
	if err := storedir.Layout(dir).SaveDeletedTopics(deleted); err != nil {
		t.Fatal(err)
	}
	checkAgreement(t, dir, o, func(s *Store) bool {
		first, bodies := queueBodies(t, s, "t", 0)
		return first == 2 && fmt.Sprint(bodies) == "[new]"
	})
}

func TestOpen_DoesNotRecreateQueuesOfADeletedTopic(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for _, rule := range []RecoveryStart{RecoverDurable, RecoverFirst} {
		for _, killed := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s killed=%v", rule, killed), func(t *testing.T) {
				o := small(Options{RecoverFrom: rule})
				s := openStore(t, scratch(t), o)
				for i := range 6 {
					put(t, s, newMessage("gone", int32(i%2), body(i)))
					put(t, s, newMessage("kept", 0, body(i)))
				}
				dispatched(t, s)
				if err := s.DeleteTopic("gone"); err != nil {
					t.Fatal(err)
				}
				dir := dirOf(s)
				if killed {
					dir = kill(t, s)
				}
				if err := s.Close(); err != nil {
					t.Fatal(err)
				}
				s = openStore(t, dir, o)
				if got := names(t, layoutOf(s).ConsumeQueueDir()); fmt.Sprint(got) != "[kept]" {
					t.Errorf("topics with queues: %v, want only kept", got)
				}
				if p := put(t, s, newMessage("gone", 1, "after")); p.QueueOffset != 3 {
					t.Errorf("queue offset %d, want 3", p.QueueOffset)
				}
				dispatched(t, s)
				if first, bodies := queueBodies(t, s, "gone", 1); first != 3 || fmt.Sprint(bodies) != "[after]" {
					t.Errorf("from offset %d the topic has %v", first, bodies)
				}
			})
		}
	}
}

// JSON stores invalid UTF-8 as U+FFFD, which is a valid name.
func TestDeleteTopic_WithAnInvalidNameDeletesNoOtherTopic(t *testing.T) {
	dir, o := scratch(t), small(Options{})
	s := openStore(t, dir, o)
	put(t, s, newMessage("caf\ufffd", 0, "kept"))
	noErrors(t, s.DeleteTopic("caf\xe9"), s.Close())
	if _, bodies := queueBodies(t, openStore(t, dir, o), "caf\ufffd", 0); len(bodies) != 1 {
		t.Errorf("got the messages %q, want one", bodies)
	}
}

// The test is not parallel, because it measures the heap.
func TestDeleteTopic_KeepsLittleMoreThanTheNameAndTheOffsets(t *testing.T) {
	skipIfShort(t)
	const topics = 400
	s := openUnaudited(t, scratch(t), small(Options{DisableIndex: true, CommitLogFileBytes: 1 << 20}), "that would create the topics again")
	heapAfterJobs := func(prefix string) int64 {
		for i := range topics {
			topic := fmt.Sprint(prefix, i)
			putMany(t, s, topic, 1)
			noErrors(t, s.DeleteTopic(topic))
		}
		eventually(t, "the files are freed", func() bool {
			held, err := partsOf(s).Queues.Reap()
			return held == 0 && err == nil
		})
		var stats runtime.MemStats
		runtime.GC()
		runtime.GC() // empties the pools
		runtime.ReadMemStats(&stats)
		return int64(stats.HeapAlloc)
	}
	before := heapAfterJobs("warm-up-")
	if each := (heapAfterJobs("job-") - before) / topics; each > 200 {
		t.Errorf("a deleted topic keeps %d bytes", each)
	}
}
