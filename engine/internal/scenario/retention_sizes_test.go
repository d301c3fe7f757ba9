package scenario

import (
	"errors"
	"math"
	"testing"

	. "commitlab/engine"
)

func TestMaxLogBytes_LeavesMostOfTheLimit(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	const file = 16 << 10
	for _, limit := range []int64{2 * file, 3*file - 1, 5 * file} {
		s := openStore(t, scratch(t), small(Options{CommitLogFileBytes: file, MaxLogBytes: limit}))
		for logOf(s).MinOffset() < 10*file {
			put(t, s, newMessage("t", 0, text("filler", 2000)))
			dispatched(t, s)
			if start := logOf(s).MinOffset(); start > 0 && logOf(s).Appended()-start < limit/4*3 {
				t.Fatalf("limit %d: the log covers only [%d, %d)", limit, start, logOf(s).Appended())
			}
		}
	}
}

func TestResolve_FitsTheDefaultFilesToMaxLogBytes(t *testing.T) {
	for _, limit := range []int64{4 << 20, 24 << 20, 64 << 20, 1536 << 20, 1 << 40, math.MaxInt64} {
		o, err := Options{MaxLogBytes: limit}.Resolve()
		indexBytes := int64(4*o.IndexSlots + 20*o.IndexItems)
		if err != nil || max(o.CommitLogFileBytes, indexBytes, o.ConsumeQueueFileBytes) > limit/4 {
			t.Errorf("limit %d: log files of %d bytes, index files of %d, queue files of %d, error %v",
				limit, o.CommitLogFileBytes, indexBytes, o.ConsumeQueueFileBytes, err)
		}
	}
}

func TestOpen_RejectsATooSmallLimitOnlyForANewStore(t *testing.T) {
	t.Parallel()
	old, _ := storeForRetention(t, Options{}, 1)
	noErrors(t, old.Close())
	var log warnings
	o := small(Options{MaxLogBytes: old.Options().CommitLogFileBytes / 2, Logger: log.logger()})
	if _, err := Open(t.TempDir(), o); !errors.Is(err, ErrOption) {
		t.Errorf("a new store: got %v, want ErrOption", err)
	}
	s := openStore(t, dirOf(old), o)
	if len(scan(t, s)) == 0 || log.count("maxLogBytes") == 0 {
		t.Errorf("an existing store has %d records, and logged:\n%s", len(scan(t, s)), log.String())
	}
}

// Inspecting a file allocates, so allocations measure the work without a clock.
func TestDeleteOldest_CostsNoMoreInALongLog(t *testing.T) {
	skipIfShort(t)
	cost := func(files int64) float64 {
		s, _ := storeForRetention(t, Options{CommitLogFileBytes: 4 << 10}, files)
		return testing.AllocsPerRun(10, func() {
			_, err := s.DeleteOldest(math.MaxInt64)
			noErrors(t, err)
		})
	}
	if short, long := cost(25), cost(250); long > 3*short {
		t.Errorf("a deletion makes %.0f allocations in a long log, and %.0f in a short one", long, short)
	}
}
