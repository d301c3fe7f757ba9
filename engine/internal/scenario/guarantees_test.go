package scenario

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"testing"

	. "commitlab/engine"
	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap/mmaptest"
)

// This test checks every cell of the table in the documentation of Put, including the negative
// ones. Background commits and flushes are disabled, so that only the test causes them. A kill is
// a copy of the page cache, and a power cut keeps a random subset of the unsynced sectors.
func TestPut_KeepsItsGuaranteesInEveryMode(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	type guarantees struct{ readable, survivesKill, survivesPowerCut bool }
	all := guarantees{true, true, true}
	for _, path := range syncPaths {
		for _, mode := range []string{"async", "sync", "sync WAIT=false"} {
			t.Run(string(path)+" "+mode, func(t *testing.T) {
				o := Options{}
				o.SyncPath, o.Flush = path, FlushSync
				o.FlushInterval = never
				o.CommitInterval = never
				m := keyedMessage("t", "", "key", text("body", 8000))
				want := guarantees{readable: path != SyncPwrite, survivesKill: path != SyncPwrite}
				switch mode {
				case "async":
					o.Flush = FlushAsync
				case "sync":
					want = all
				default:
					m.Properties = append(m.Properties, "WAIT\x01false\x02"...)
				}
				heap := newSeam(t) // simulates power cuts, but has no page cache that a kill would leave
				s := openStore(t, scratch(t), small(o))
				killed := openStore(t, scratch(t), small(o))
				simulated := openStore(t, scratch(t), heap.options(o))
				pos := put(t, s, m)
				put(t, killed, m)
				put(t, simulated, m)
				has := func(s *Store) bool {
					r, err := s.At(pos.PhysicalOffset)
					defer r.Release()
					return err == nil
				}
				observe := func() guarantees {
					settled(t, killed)
					got := guarantees{has(s), has(openStore(t, kill(t, killed), small(Options{}))), true}
					for seed := range uint64(3) {
						random := rand.New(rand.NewPCG(seed, 1))
						got.survivesPowerCut = got.survivesPowerCut && has(afterPowerCut(t, heap, simulated, random))
					}
					return got
				}
				if got := observe(); got != want {
					t.Errorf("when Put returns: %+v, want %+v", got, want)
				}
				if _, next := s.QueueBounds("t", 0); next > 0 && mode == "sync WAIT=false" {
					t.Error("a message that is not durable was dispatched under synchronous flush")
				}
				if err := errors.Join(s.Flush(), killed.Flush(), simulated.Flush()); err != nil {
					t.Fatal(err)
				}
				if got := observe(); got != all {
					t.Errorf("after Flush: %+v, want %+v", got, all)
				}
				if err := s.Wait(t.Context(), "t", 0, pos.QueueOffset); err != nil {
					t.Fatal(err)
				}
				queued, keyed := len(bodies(t, s, "t", 0)), len(queryAll(t, s, "t", "key"))
				if queued != 1 || keyed != 1 {
					t.Errorf("after Wait: %d messages by queue and %d by key, want 1 and 1", queued, keyed)
				}
			})
		}
	}
}

func TestPut_SurvivesAKillOnceCommitted(t *testing.T) {
	t.Parallel()
	o := Options{}
	o.SyncPath, o.FlushInterval = SyncPwrite, never
	s := openStore(t, scratch(t), small(o))
	pos := put(t, s, newMessage("t", 0, "body"))
	eventually(t, "the commit", func() bool { return logOf(s).Committed() >= pos.End() })
	read(t, s, pos.PhysicalOffset)
	read(t, openStore(t, kill(t, s), small(Options{})), pos.PhysicalOffset)
}

// A reader that sees a message in its queue must also find it by key. The test pauses the
// dispatcher while it creates the first index file, and checks the queue.
func TestWait_ReturnsOnlyWhenTheKeyIsIndexed(t *testing.T) {
	t.Parallel()
	heap := newSeam(t)
	s := openStore(t, scratch(t), heap.options(Options{}))
	indexing, resume := make(chan struct{}, 1), make(chan struct{})
	heap.SetRule(func(_ mmaptest.Op, path string) error {
		if filepath.Dir(path) == layoutOf(s).IndexDir() {
			select {
			case indexing <- struct{}{}:
			default:
			}
			<-resume
		}
		return nil
	})
	put(t, s, keyedMessage("t", "", "key", "body"))
	<-indexing
	if _, next := s.QueueBounds("t", 0); next > 0 {
		t.Error("the message is in its queue before its key is in the index")
	}
	close(resume)
}

func TestConfirm_RejectsAnOffsetPastTheEndOfTheLog(t *testing.T) {
	t.Parallel()
	s := openStore(t, scratch(t), small(Options{Replicated: true}))
	first := put(t, s, newMessage("t", 0, "first"))
	if err := s.Confirm(first.End() + 1<<20); !errors.Is(err, ErrInvalidArgument) {
		t.Errorf("got %v, want ErrInvalidArgument", err)
	}
	second := put(t, s, newMessage("t", 0, "second"))
	if got := partsOf(s).Dispatcher.Confirmed(); got != 0 {
		t.Errorf("messages up to offset %d may be dispatched, want none", got)
	}
	if err := s.Confirm(second.End()); err != nil {
		t.Fatal(err)
	}
	dispatched(t, s)
}

func TestClosedStore_FailsEveryCall(t *testing.T) {
	t.Parallel()
	s := openStore(t, scratch(t), small(Options{}))
	pos := put(t, s, keyedMessage("t", "", "key", "body"))
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	second := func(_ any, err error) error { return err }
	for name, err := range map[string]error{
		"Flush":                      s.Flush(),
		"Confirm":                    s.Confirm(pos.End()),
		"DeleteTopic":                s.DeleteTopic("t"),
		"DeleteOldest":               second(s.DeleteOldest(0)),
		"DeleteExpired":              second(s.DeleteExpired()),
		"Put":                        second(s.Put(newMessage("t", 0, "body"))),
		"At":                         second(s.At(pos.PhysicalOffset)),
		"Get":                        s.Get(new(GetResult), "t", 0, 0, 1, nil),
		"Get at the end":             s.Get(new(GetResult), "t", 0, 1, 1, nil),
		"OffsetByTime":               second(s.OffsetByTime("t", 0, 0, Lower)),
		"OffsetByTime of no queue":   second(s.OffsetByTime("none", 0, 0, Lower)),
		"Wait":                       s.Wait(t.Context(), "t", 0, 0),
		"Wait for a further message": s.Wait(t.Context(), "t", 0, 1),
	} {
		if !errors.Is(err, ErrClosing) {
			t.Errorf("%s: got %v, want ErrClosing", name, err)
		}
	}
}

func TestPut_FailsFromTheStartOnAFullDisk(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	disk := &fakeDisk{percent: 95}
	for range 20 { // the first put may race with the first check
		o := small(withDiskUsage(Options{}, disk.usage))
		o.DiskMaxUsedPercent, o.DiskCleanForciblyPercent, o.DiskWarningPercent = 0, 0, 0
		s := openStore(t, scratch(t), o)
		if _, err := s.Put(newMessage("t", 0, "body")); !errors.Is(err, ErrDiskFull) {
			t.Fatalf("got %v, want ErrDiskFull", err)
		}
	}
}

// Neither this store nor RocketMQ writes such a file, but a shortened copy of one ends like that.
func TestPut_RollsAFileThatHasNoRoomForABlankRecord(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for _, free := range []int64{0, 1, 4, 7} {
		t.Run(fmt.Sprint(free, " free bytes"), func(t *testing.T) {
			dir, records := written(t, small(Options{}), false, newMessage("t", 0, text("first", 5000)))
			o := Options{}
			o.CommitLogFileBytes = int64(records[0].size) + free
			truncateFile(t, filepath.Join(dir, "commitlog", segment.FileName(0)), o.CommitLogFileBytes)
			s := openUnaudited(t, dir, small(o), "the harness expects a blank record; package audit checks it below")
			if pos := put(t, s, newMessage("t", 0, "second")); pos.PhysicalOffset != o.CommitLogFileBytes {
				t.Errorf("put at offset %d, want %d", pos.PhysicalOffset, o.CommitLogFileBytes)
			}
			dispatched(t, s)
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			verified(t, s)
			removeQueuesAndIndex(t, s)
			s = openUnaudited(t, dir, small(o), "as above")
			if got := bodies(t, s, "t", 0); len(got) != 2 {
				t.Errorf("%d messages after a rebuild, want 2", len(got))
			}
		})
	}
}

// The cleaner visits the queues only after a batch of files, and in batches of its own.
func TestQueueBounds_NeverPointAtADeletedMessage(t *testing.T) {
	t.Parallel()
	s, all := storeForRetention(t, Options{}, 4)
	if _, err := partsOf(s).Cleaner.Step(nextPassAtFour()); err != nil || logOf(s).MinOffset() == 0 {
		t.Fatalf("no file was deleted: %v", err)
	}
	want := int64(-1)
	for i := 0; want < 0; i += 2 { // every other message is in queue 0
		if all[i].PhysicalOffset >= logOf(s).MinOffset() {
			want = all[i].QueueOffset
		}
	}
	if first, _ := s.QueueBounds("t", 0); first != want {
		t.Errorf("the queue starts at %d, want %d", first, want)
	}
	r, err := tryGet(s, "t", 1, 0, 1, nil)
	if err != nil || r.Status != OffsetTooSmall {
		t.Errorf("get of a deleted message: %v, %v; want %v", r.Status, err, OffsetTooSmall)
	}
}

func TestGet_OfRecentMessagesDoesNotSearchForTheOldest(t *testing.T) {
	t.Parallel()
	s, _ := storeForRetention(t, Options{}, 4)
	if _, err := partsOf(s).Cleaner.Step(nextPassAtFour()); err != nil || logOf(s).MinOffset() == 0 {
		t.Fatalf("no file was deleted: %v", err)
	}
	q := partsOf(s).Queues.Get("t", 0)
	for _, offset := range []int64{q.Max() - 1, q.Max()} {
		if r, _ := get(t, s, "t", 0, offset, 1, nil); r.Next != q.Max() || q.Min() != 0 {
			t.Errorf("get at %d: next %d, and the queue starts at %d; want %d and, without a search, 0",
				offset, r.Next, q.Min(), q.Max())
		}
	}
	for id, offset := range []int64{0, -1} {
		r, _ := get(t, s, "t", int32(id), offset, 1, Tags("none"))
		if first, _ := s.QueueBounds("t", int32(id)); r.Status != OffsetTooSmall || r.Next != first || r.Min != first {
			t.Errorf("get at %d: %v, next %d, minimum %d; want %v and %d",
				offset, r.Status, r.Next, r.Min, OffsetTooSmall, first)
		}
	}
}
