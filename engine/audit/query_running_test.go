package audit_test

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"commitlab/engine"
	"commitlab/engine/audit"
	"commitlab/engine/fsutil/dirtest"
	"commitlab/engine/message"
)

// A runningStore has one queue, whose messages all have the key "all".
type runningStore struct {
	*engine.Store
	t       *testing.T
	dir     string
	offsets []int64 // in the log, by queue offset
}

func newRunningStore(t *testing.T, messages int, queueFileBytes int64) *runningStore {
	s := &runningStore{t: t, dir: dirtest.Scratch(t)}
	var err error
	s.Store, err = engine.Open(s.dir, engine.Options{
		Logger:             slog.New(slog.DiscardHandler),
		CommitLogFileBytes: 16 << 10, ConsumeQueueFileBytes: queueFileBytes, IndexSlots: 11, IndexItems: 50,
		DiskWarningPercent: 100, DiskMaxUsedPercent: 95,
	})
	s.check(err)
	t.Cleanup(func() { s.Close() })
	s.put(messages)
	return s
}

func (s *runningStore) check(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *runningStore) put(messages int) {
	for range messages {
		r, err := s.Put(&message.Message{Topic: "t", Body: make([]byte, 500), Properties: []byte("KEYS\x01all\x02")})
		s.check(err)
		s.offsets = append(s.offsets, r.PhysicalOffset)
	}
	s.check(s.Wait(s.t.Context(), "t", 0, int64(len(s.offsets)-1)))
}

// deleteBefore deletes the files before a message, and returns the queue offset of the first one left.
func (s *runningStore) deleteBefore(queueOffset int) int64 {
	s.check(s.Flush())
	var start int64
	for range 100 { // more than there are files
		var err error
		start, err = s.DeleteOldest(s.offsets[queueOffset])
		s.check(err)
	}
	first, _ := slices.BinarySearch(s.offsets, start)
	return int64(first)
}

// list runs a query, and calls change after the first line. It returns the messages' queue offsets,
// and the faults.
func (s *runningStore) list(by string, change func()) (offsets []int64, faults []string) {
	line := func(l fmt.Stringer) error {
		if record, ok := l.(audit.RecordLine); ok {
			offsets = append(offsets, record.QueueOffset)
		} else {
			faults = append(faults, l.String())
		}
		if len(offsets)+len(faults) == 1 {
			change()
		}
		return nil
	}
	q, ctx := audit.Query{Topic: "t"}, s.t.Context()
	switch by {
	case "offset":
		s.check(q.ByOffset(ctx, s.dir, 0, 0, line))
	case "time":
		s.check(q.ByTime(ctx, s.dir, 0, math.MinInt64, line))
	case "key":
		s.check(q.ByKey(ctx, s.dir, "all", line))
		slices.Reverse(offsets)
	}
	return offsets, faults
}

// from returns those of the offsets that are at least first. They must increase.
func from(t *testing.T, offsets []int64, first int64) []int64 {
	if !slices.IsSorted(offsets) || len(slices.Compact(slices.Clone(offsets))) != len(offsets) {
		t.Errorf("the offsets do not increase: %v", offsets)
	}
	i, _ := slices.BinarySearch(offsets, first)
	return offsets[i:]
}

func TestQuery_OmitsWhatARunningStoreDeletes(t *testing.T) {
	const messages = 300
	for _, by := range []string{"offset", "time", "key"} {
		t.Run(by, func(t *testing.T) {
			s := newRunningStore(t, messages, 200)
			var first int64
			offsets, faults := s.list(by, func() { first = s.deleteBefore(200) })
			if first == 0 || len(from(t, offsets, first)) != messages-int(first) || len(faults) > 0 {
				t.Errorf("got %v and faults %q, want all from %d on", offsets, faults, first)
			}
		})
	}
}

func TestQuery_EndsIfItsTopicIsDeleted(t *testing.T) {
	s := newRunningStore(t, 100, 200)
	offsets, faults := s.list("offset", func() { s.check(s.DeleteTopic("t")) })
	if len(from(t, offsets, 10)) > 0 || len(faults) > 0 {
		t.Errorf("got %v and faults %q, want no more than the first file of the queue", offsets, faults)
	}
}

func TestQuery_FindsRecordsInNewLogFiles(t *testing.T) {
	s := newRunningStore(t, 300, 20_000)
	offsets, faults := s.list("offset", func() { s.put(100) })
	if len(offsets) < 300 || len(faults) > 0 {
		t.Errorf("got %d messages and faults %q, want at least 300 and none", len(offsets), faults)
	}
}

func TestQuery_ReportsAFileThatIsLostWhileItRuns(t *testing.T) {
	for _, by := range []string{"offset", "key"} {
		s := newRunningStore(t, 300, 200)
		offsets, faults := s.list(by, func() {
			s.check(os.Remove(filepath.Join(s.dir, "commitlog", fmt.Sprintf("%020d", 3*16<<10))))
		})
		if len(from(t, offsets, 0))+len(faults) != 300 || len(faults) == 0 || !strings.Contains(faults[0], "no log file") {
			t.Errorf("by %s: got %d messages and faults %q, want 300 together", by, len(offsets), faults)
		}
	}
}

func TestQuery_StopsAtAnyErrorOfTheCaller(t *testing.T) {
	s := newRunningStore(t, 10, 200)
	lines := 0
	err := audit.Query{Topic: "t"}.ByOffset(t.Context(), s.dir, 0, 0, func(fmt.Stringer) error {
		lines++
		return fs.ErrNotExist
	})
	if !errors.Is(err, fs.ErrNotExist) || lines != 1 {
		t.Errorf("got %v after %d lines", err, lines)
	}
}
