package scenario

import (
	"context"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	. "commitlab/engine"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap"
	"commitlab/engine/mmap/mmaptest"
)

// Even if no flush is ever due by time, recovery after a kill verifies and dispatches only the end
// of the log, and not the whole last file.
func TestRecovery_AfterAKillIsBoundedByBytes(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	const fileBytes = commitlog.MaxFlushBytes + 4<<20
	o := small(Options{CommitLogFileBytes: fileBytes, Populate: PopulateNone})
	o.FlushInterval, o.FlushIntervalConsumeQueue, o.FlushConsumeQueueThoroughInterval = never, never, never
	o.MemoryBytes = 1 << 30
	s := openUnaudited(t, scratch(t), o, "the log is large")
	m := newMessage("t", 0, text("large", 1<<20))
	for logOf(s).Appended() < commitlog.MaxFlushBytes {
		put(t, s, m)
	}
	eventually(t, "a flush of the log", func() bool { return logOf(s).Flushed() > 0 })
	noErrors(t, logOf(s).Flush()) // background flushes leave out the last records
	durable := logOf(s).Appended()
	eventually(t, "a checkpoint that covers the log", func() bool {
		p := checkpointNow(t, s).Positions
		return min(p.LogDurable, p.QueuesDurable, p.DelaysSaved) == durable
	})
	last := put(t, s, newMessage("t", 0, body(0)))
	dir := kill(t, s)

	reopen := func(dir string) Recovery {
		s := openUnaudited(t, dir, o, "the log is large")
		defer s.Close()
		return s.Snapshot().Recovery
	}
	torn := scratch(t) + "/torn"
	noErrors(t, os.CopyFS(torn, os.DirFS(dir)))
	if r := reopen(dir); r.StartOffset != durable || r.RecordsScanned != 1 || r.EndOffset != last.End() {
		t.Errorf("verified %d records in [%d, %d), want 1 in [%d, %d)",
			r.RecordsScanned, r.StartOffset, r.EndOffset, durable, last.End())
	}
	// Without a record at the checkpointed offset, the previous one shows that the file reaches it.
	patch(t, torn, fileBytes, durable, func(b []byte) { clear(b[:last.Size]) })
	if r := reopen(torn); r.RecordsScanned != 1 || r.EndOffset != durable {
		t.Errorf("without the last record: verified [%d, %d), want one record up to %d",
			r.StartOffset, r.EndOffset, durable)
	}
}

// Otherwise a store that keeps crashing would have more to recover each time.
func TestRecovery_RebuiltEntriesCountTowardTheNextSync(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	o := small(Options{CommitLogFileBytes: 4 << 20, Populate: PopulateNone})
	o.FlushIntervalConsumeQueue, o.FlushConsumeQueueThoroughInterval = never, never
	m := unwaited("t", 0, text("large", 100_000))
	s := openUnaudited(t, scratch(t), o, "the log is large")
	for logOf(s).Appended() < commitlog.MaxFlushBytes/4 {
		put(t, s, m)
	}
	s = openUnaudited(t, kill(t, s), o, "the log is large")
	for logOf(s).Appended() < commitlog.MaxFlushBytes {
		put(t, s, m)
	}
	eventually(t, "a sync of all queues", func() bool { return partsOf(s).QueueFlusher.Durable() != nil })
}

func TestPut_ContinuesWhileASyncOfTheQueuesHangs(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	disk := mmaptest.NewFaults(segment.OSDisk{}, mmap.OS)
	o := overloadable(withMapper(Options{}, disk))
	o.FlushIntervalConsumeQueue, o.FlushConsumeQueueThoroughInterval = never, never
	s := openUnaudited(t, t.TempDir(), o, "the log is large")
	resumed := make(chan struct{})
	resume := sync.OnceFunc(func() { close(resumed) })
	defer resume()
	disk.SetRule(func(op mmaptest.Op, path string) error {
		if isSync(op) && strings.Contains(path, "consumequeue") {
			<-resumed
		}
		return nil
	})

	m := newMessage("t", 0, text("large", 1<<20))
	for logOf(s).Appended() < 4*commitlog.MaxFlushBytes {
		ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second) // only ends a failing test
		_, err := s.PutContext(ctx, m)
		cancel()
		if err != nil {
			t.Fatal(err)
		}
	}
	if durable := checkpointNow(t, s).Positions.QueuesDurable; durable != 0 {
		t.Errorf("the checkpoint covers the queues up to %d without a sync", durable)
	}
	resume()
	eventually(t, "a checkpoint near the end of the log", func() bool {
		return logOf(s).Appended()-checkpointNow(t, s).Positions.QueuesDurable < commitlog.MaxFlushBytes
	})
}
