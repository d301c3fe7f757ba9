package scenario

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"pgregory.net/rapid"

	. "commitlab/engine"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/segment"
)

// In apache/rocketmq#4890 a search by time failed when several messages had the same store time and
// spanned two queue files.
func TestOffsetByTime_HandlesEqualStoreTimes(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	const t1, t2, t3 = 1_700_000_000_001, 1_700_000_000_002, 1_700_000_000_003
	for _, perFile := range []int64{1, 2, 3, 4, 100} {
		t.Run(fmt.Sprintf("entries per file=%d", perFile), func(t *testing.T) {
			s := openStore(t, scratch(t), small(Options{ConsumeQueueFileBytes: perFile * consumequeue.EntryBytes}))
			times := make(map[int64]int64)
			for i, ms := range []int64{t1, t1, t1, t3, t3} {
				times[put(t, s, newMessage("t", 0, body(i))).PhysicalOffset] = ms
			}
			dispatched(t, s)
			s = reopenWithTimes(t, s, times)
			for _, c := range []struct{ ms, lower, upper int64 }{
				{0, 0, 0}, {t1 - 1, 0, 0}, {t1, 0, 2}, {t2, 3, 2}, {t3, 3, 4}, {t3 + 1, 5, 4}, {1 << 62, 5, 4},
			} {
				for bound, want := range map[Bound]int64{Lower: c.lower, Upper: c.upper} {
					if got, err := s.OffsetByTime("t", 0, c.ms, bound); got != want || err != nil {
						t.Errorf("t1%+d, bound %d: got %d, %v; want %d", c.ms-t1, bound, got, err, want)
					}
				}
			}
		})
	}
}

func TestOffsetByTime_ReturnsZeroForAnUnknownQueue(t *testing.T) {
	t.Parallel()
	s := openStore(t, scratch(t), small(Options{}))
	put(t, s, newMessage("t", 1, "body"))
	dispatched(t, s)
	if got, err := s.OffsetByTime("t", 0, 1, Upper); got != 0 || err != nil {
		t.Errorf("unknown queue: got %d, %v; want 0", got, err)
	}
	if first, next := s.QueueBounds("unknown", 7); first != 0 || next != 0 {
		t.Errorf("unknown queue: [%d, %d), want [0, 0)", first, next)
	}
	if n := len(partsOf(s).Queues.All()); n != 1 {
		t.Errorf("searching unknown queues created them: got %d queues, want 1", n)
	}
}

// storeWithTimes returns a store with one message for each store time. The messages alternate
// between the queues of topic t.
func storeWithTimes(t testing.TB, queues int, storeMs []int64) *Store {
	t.Helper()
	s := openStore(t, scratch(t), small(Options{}))
	times := make(map[int64]int64)
	for i, ms := range storeMs {
		times[put(t, s, newMessage("t", int32(i%queues), text(body(i), 300))).PhysicalOffset] = ms
	}
	dispatched(t, s)
	return reopenWithTimes(t, s, times)
}

const epochMs = 1_700_000_000_000

// The test stores one message per second and sets the clock back by 30 s after the 60th.
func TestOffsetByTime_FindsEitherMatchAfterTheClockWasSetBack(t *testing.T) {
	t.Parallel()
	var times []int64
	for i := range int64(100) {
		times = append(times, epochMs+1000*(i-i/60*30))
	}
	s := storeWithTimes(t, 1, times)
	for _, ms := range times {
		if got, err := s.OffsetByTime("t", 0, ms, Lower); err != nil || times[got] != ms {
			t.Errorf("time %d: got offset %d, %v; want a message with that time", ms, got, err)
		}
	}
}

func TestOffsetByTime_MatchesALinearScan(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		times := rapid.SliceOfN(rapid.Int64Range(epochMs, epochMs+9), 1, 40).Draw(rt, "times")
		slices.Sort(times)
		s := storeWithTimes(t, 2, times)
		defer s.Close()
		var queued []int64
		for pair := range slices.Chunk(times, 2) {
			queued = append(queued, pair[0])
		}
		for at := int64(epochMs - 1); at <= epochMs+10; at++ {
			want := map[Bound]int64{Lower: int64(len(queued)), Upper: 0}
			for i, ms := range queued {
				if ms >= at {
					want[Lower] = min(want[Lower], int64(i))
				}
				if ms <= at {
					want[Upper] = int64(i)
				}
			}
			for bound, want := range want {
				if got, err := s.OffsetByTime("t", 0, at, bound); got != want || err != nil {
					rt.Fatalf("time %d, bound %d: got %d, %v; want %d", at, bound, got, err, want)
				}
			}
		}
	})
}

func TestOffsetByTime_FailsIfACandidateCannotBeRead(t *testing.T) {
	t.Parallel()
	var times []int64
	for i := range int64(100) {
		times = append(times, epochMs+i)
	}
	s := storeWithTimes(t, 1, times)
	const wanted = 55 // in the second file of the log
	secondFile := filepath.Join(layoutOf(s).CommitLogDir(), segment.FileName(s.Options().CommitLogFileBytes))
	restore := truncateFile(t, secondFile, 0)
	if got, err := s.OffsetByTime("t", 0, times[wanted], Lower); !errors.Is(err, ErrUnreadable) {
		t.Errorf("got %d, %v; want ErrUnreadable", got, err)
	}
	restore()
	if got, err := s.OffsetByTime("t", 0, times[wanted], Lower); got != wanted || err != nil {
		t.Errorf("once the file can be read again: got %d, %v; want %d", got, err, wanted)
	}
}

func TestOffsetByTime_RejectsAnUnknownBound(t *testing.T) {
	s := openStore(t, scratch(t), small(Options{}))
	if _, err := s.OffsetByTime("t", 0, 1, Upper+1); !errors.Is(err, ErrInvalidArgument) {
		t.Errorf("got %v, want ErrInvalidArgument", err)
	}
}

func TestOffsetByTime_ReturnsTheNextOffsetOfADeletedQueue(t *testing.T) {
	t.Parallel()
	s := openStore(t, scratch(t), small(Options{}))
	for i := range 100 {
		put(t, s, newMessage("t", 0, body(i)))
	}
	noErrors(t, s.DeleteTopic("t"))
	for _, state := range []string{"deleted", "created again"} {
		for _, bound := range []Bound{Lower, Upper} {
			if got, err := s.OffsetByTime("t", 0, 1, bound); got != 100 || err != nil {
				t.Errorf("%s, bound %d: got %d, %v; want 100", state, bound, got, err)
			}
		}
		put(t, s, newMessage("t", 0, "again"))
		dispatched(t, s)
	}
}
