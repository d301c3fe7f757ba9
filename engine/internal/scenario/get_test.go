package scenario

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	. "commitlab/engine"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
)

// tryGet calls Get with a new result.
func tryGet(s *Store, topic string, id int32, offset int64, limit int, f Filter) (r GetResult, err error) {
	err = s.Get(&r, topic, id, offset, limit, f)
	return r, err
}

// missedBy returns the number of messages that a MissedError reports, or 0 for any other error.
func missedBy(err error) int64 {
	if missed, ok := errors.AsType[*MissedError](err); ok {
		return missed.Count
	}
	return 0
}

// getPastGaps is like tryGet, for a reader that skips the messages that are gone.
func getPastGaps(s *Store, topic string, id int32, offset int64, limit int) (GetResult, error) {
	r, err := tryGet(s, topic, id, offset, limit, nil)
	if missedBy(err) > 0 {
		err = nil
	}
	return r, err
}

// get calls Get and returns the result and the queue offsets of its messages.
func get(t testing.TB, s *Store, topic string, id int32, offset int64, limit int, f Filter) (r GetResult, at []int64) {
	t.Helper()
	r, err := tryGet(s, topic, id, offset, limit, f)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Release()
	for i := range r.Messages {
		at = append(at, r.Messages[i].QueueOffset)
	}
	return r, at
}

// span returns the integers in [from, to).
func span(from, to int64) (all []int64) {
	for ; from < to; from++ {
		all = append(all, from)
	}
	return all
}

func TestGet_ReportsStatusAndNextOffset(t *testing.T) {
	t.Parallel()
	s := openStore(t, scratch(t), small(Options{ConsumeQueueFileBytes: 10 * consumequeue.EntryBytes}))
	for i := range 25 {
		put(t, s, newMessage("t", 1, body(i)))
	}
	dispatched(t, s)
	for _, c := range []struct {
		topic         string
		id            int32
		offset        int64
		limit         int
		status        GetStatus
		next          int64
		found         []int64
		queueMin, max int64
	}{
		{"unknown", 0, 5, 10, NoMessageInQueue, 0, nil, 0, 0},
		{"t", 0, 0, 10, NoMessageInQueue, 0, nil, 0, 0},
		{"t", 1, -1, 10, OffsetTooSmall, 0, nil, 0, 25},
		{"t", 1, math.MinInt64, 10, OffsetTooSmall, 0, nil, 0, 25},
		{"t", 1, 0, 3, Found, 3, span(0, 3), 0, 25},
		{"t", 1, 8, 10, Found, 10, span(8, 10), 0, 25}, // one queue file per call
		{"t", 1, 10, 10, Found, 20, span(10, 20), 0, 25},
		{"t", 1, 24, 10, Found, 25, span(24, 25), 0, 25},
		{"t", 1, 25, 10, OffsetOverflowOne, 25, nil, 0, 25},
		{"t", 1, 26, 10, OffsetOverflowBadly, 25, nil, 0, 25},
		{"t", 1, math.MaxInt64, 10, OffsetOverflowBadly, 25, nil, 0, 25},
	} {
		r, err := tryGet(s, c.topic, c.id, c.offset, c.limit, nil)
		if pastTheEnd := c.offset > c.max; pastTheEnd != errors.Is(err, ErrInvalidArgument) || !pastTheEnd && err != nil {
			t.Errorf("get %s/%d at %d: %v", c.topic, c.id, c.offset, err)
		}
		var at []int64
		for i := range r.Messages {
			at = append(at, r.Messages[i].QueueOffset)
		}
		r.Release()
		rightOffsets := r.Next == c.next && r.Min == c.queueMin && r.Max == c.max
		if r.Status != c.status || !rightOffsets || !slices.Equal(at, c.found) {
			t.Errorf("get %s/%d at %d, at most %d: %v, next %d of [%d, %d), found %v; want %v, %d of [%d, %d), %v",
				c.topic, c.id, c.offset, c.limit,
				r.Status, r.Next, r.Min, r.Max, at, c.status, c.next, c.queueMin, c.max, c.found)
		}
	}
}

// Get respects its count and size limits for any message size, but always returns at least one
// message so that a reader can make progress.
func TestGet_RespectsCountAndSizeLimits(t *testing.T) {
	t.Parallel()
	const records, bodyBytes = 30, 400
	open := func(o Options) *Store {
		s := openStore(t, scratch(t), small(o))
		for i := range records {
			put(t, s, newMessage("t", 0, text(body(i), bodyBytes)))
		}
		dispatched(t, s)
		return s
	}
	const recordBytes = 91 + bodyBytes + 1 + int64(message.RecordCRCBytes) // "t" is one byte
	for name, c := range map[string]struct {
		cold   int64 // Options.ColdAfterBytes
		change func(l *readLimits)
		want   int
	}{
		"count in memory":        {0, func(l *readLimits) { l.CachedMessages = 7 }, 7},
		"bytes in memory":        {0, func(l *readLimits) { l.CachedBytes = 5*recordBytes + 1 }, 5},
		"exact bytes in memory":  {0, func(l *readLimits) { l.CachedBytes = 5 * recordBytes }, 5},
		"less than one record":   {0, func(l *readLimits) { l.CachedBytes = 10 }, 1},
		"count on disk":          {1, func(l *readLimits) { l.ColdMessages = 4 }, 4},
		"bytes on disk":          {1, func(l *readLimits) { l.ColdBytes = 3*recordBytes + recordBytes/2 }, 3},
		"the default, in memory": {0, func(*readLimits) {}, records},
		"old, but in memory":     {1, func(*readLimits) {}, records},
		"the default, on disk":   {1, func(*readLimits) {}, 8},
		"half of it on disk":     {14 * recordBytes, func(l *readLimits) { l.ColdMessages = 2 }, 2},
		"on disk, but it fits":   {16 * recordBytes, func(l *readLimits) { l.ColdMessages = 2 }, records - 1},
	} {
		t.Run(name, func(t *testing.T) {
			o := Options{ColdAfterBytes: c.cold}
			onDisk := strings.Contains(name, "on disk")
			if onDisk {
				o = newPageCache().neverCached(o)
			}
			s := open(o)
			var from int64
			if onDisk { // the lower limits apply to a consumer that continues
				first, _ := get(t, s, "t", 0, 0, 1, nil)
				from = first.Next
			}
			limits := rocketMQReads
			c.change(&limits)
			if limits != rocketMQReads { // otherwise test the store's own defaults
				partsOf(s).SetReadLimits(limits)
			}
			if _, at := get(t, s, "t", 0, from, 1000, nil); !slices.Equal(at, span(from, from+int64(c.want))) {
				t.Errorf("found %v, want %d from offset %d", at, c.want, from)
			}
		})
	}
}

// A tag filter matches messages with the tag, but not those whose tag only has the same hash. The
// reader advances past messages that do not match.
func TestGet_FiltersByTag(t *testing.T) {
	t.Parallel()
	s := openStore(t, scratch(t), small(Options{}))
	limits := rocketMQReads
	limits.FilterEntries = 10
	partsOf(s).SetReadLimits(limits)
	tags := []string{"Aa", "BB", "", "other"} // the first two have the same hash
	for i := range 40 {
		m := newMessage("t", 0, body(i))
		if tag := tags[i%4]; tag != "" {
			m.Properties = message.Properties("TAGS\x01" + tag + "\x02")
		}
		put(t, s, m)
	}
	dispatched(t, s)
	collect := func(f Filter) (at []int64) {
		for offset := int64(0); offset < 40; {
			r, found := get(t, s, "t", 0, offset, 3, f)
			if r.Next <= offset {
				t.Fatalf("at %d: %v, next offset %d: no progress", offset, r.Status, r.Next)
			}
			if want := map[bool]GetStatus{true: Found, false: NoMatchedMessage}[len(found) > 0]; r.Status != want {
				t.Fatalf("at %d: %v with %d messages", offset, r.Status, len(found))
			}
			at, offset = append(at, found...), r.Next
		}
		return at
	}
	for _, c := range []struct {
		filter TagFilter
		want   func(i int64) bool
	}{
		{Tags("Aa"), func(i int64) bool { return i%4 == 0 }},
		{Tags("BB"), func(i int64) bool { return i%4 == 1 }},
		{Tags("other", "Aa"), func(i int64) bool { return i%4 == 3 || i%4 == 0 }},
		{Tags("missing"), func(int64) bool { return false }},
	} {
		var want []int64
		for i := range int64(40) {
			if c.want(i) {
				want = append(want, i)
			}
		}
		if got := collect(c.filter); !slices.Equal(got, want) {
			t.Errorf("filter %v: got %v, want %v", c.filter, got, want)
		}
	}
	if r, _ := get(t, s, "t", 0, 0, 3, Tags("missing")); r.Next != 10 {
		t.Errorf("scanned entries up to %d, want the configured limit of 10", r.Next)
	}
}

// In alibaba/rocketmq#164 a reader whose queue entries pointed to deleted records made no progress
// and logged errors endlessly.
func TestGet_SkipsDeletedRecords(t *testing.T) {
	t.Parallel()
	var w warnings
	s := openUnaudited(t, scratch(t), small(Options{
		Logger:                w.logger(),
		CommitLogFileBytes:    64 << 10,
		ConsumeQueueFileBytes: 300 * consumequeue.EntryBytes,
	}), "its log has a hole")
	var records []PutResult
	for i := range 1000 {
		records = append(records, put(t, s, newMessage("t", 0, body(i))))
	}
	dispatched(t, s)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	for _, r := range records[:600] { // a skipped range reads like a file that is deleted during Get
		size := s.Options().CommitLogFileBytes
		path := filepath.Join(layoutOf(s).CommitLogDir(), segment.FileName(r.PhysicalOffset/size*size))
		f, err := os.OpenFile(path, os.O_WRONLY, 0)
		if err != nil {
			t.Fatal(err)
		}
		_, err = f.WriteAt(make([]byte, 8), r.PhysicalOffset%s.Options().CommitLogFileBytes)
		f.Close()
		if err != nil {
			t.Fatal(err)
		}
	}
	o := s.Options()
	o.OnCorruption = CorruptionSkip
	s = openUnaudited(t, dirOf(s), o, "its log has a hole")
	logged := w.count()
	if r, err := tryGet(s, "t", 0, 1, 32, nil); missedBy(err) != 599 || r.Next != 600 {
		t.Errorf("get at 1: next offset %d, %v; want one error for the whole range", r.Next, err)
	}
	var got []int64
	calls, removed := 0, 0
	for offset := int64(0); offset < 1000; calls++ {
		r, at := get(t, s, "t", 0, offset, 32, nil)
		if r.Next <= offset {
			t.Fatalf("at %d: %v, next offset %d: no progress", offset, r.Status, r.Next)
		}
		if r.Status == MessageWasRemoving {
			removed++
		}
		got, offset = append(got, at...), r.Next
	}
	if !slices.Equal(got, span(600, 1000)) {
		t.Errorf("got %d messages, want 600 to 999", len(got))
	}
	if calls > 20 || removed == 0 {
		t.Errorf("%d calls, %d of which reported removed messages", calls, removed)
	}
	if n := w.count() - logged; n > 1 {
		t.Errorf("%d lines logged:\n%s", n, w.String())
	}
}

// In apache/rocketmq#8753 the minimum offset of a queue did not advance when all its records had
// been deleted.
func TestGet_StartsAtTheEndOfAnExpiredQueue(t *testing.T) {
	t.Parallel()
	s := openStore(t, scratch(t), small(Options{CommitLogFileBytes: 100 << 10}))
	last := make(map[queue]int64) // queue offset of the first record in the last file
	for topic := 1; topic <= 3; topic++ {
		for i := range 1000 {
			m := newMessage(fmt.Sprint("topic", topic), int32(i%4), text(body(i), 90-message.RecordCRCBytes))
			p := put(t, s, m)
			q := queue{m.Topic, m.QueueID}
			if _, seen := last[q]; !seen && p.PhysicalOffset >= 5*s.Options().CommitLogFileBytes {
				last[q] = p.QueueOffset
			}
		}
	}
	dispatched(t, s)
	if n := logOf(s).Appended() / s.Options().CommitLogFileBytes; n != 5 || len(last) != 4 {
		t.Fatalf("the last file is number %d and has records of %d queues", n, len(last))
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	for i := range int64(5) {
		err := os.Remove(filepath.Join(layoutOf(s).CommitLogDir(), segment.FileName(i*s.Options().CommitLogFileBytes)))
		if err != nil {
			t.Fatal(err)
		}
	}
	s = openStore(t, dirOf(s), s.Options())
	for topic := 1; topic <= 3; topic++ {
		for id := range int32(4) {
			name := fmt.Sprint("topic", topic)
			want, some := last[queue{name, id}]
			if !some {
				want = 250
			}
			if first, next := s.QueueBounds(name, id); first != want || next != 250 {
				t.Errorf("%s/%d is [%d, %d), want [%d, 250)", name, id, first, next, want)
			}
			r, at := get(t, s, name, id, want, 1000, nil)
			right := r.Status == OffsetOverflowOne
			if some {
				right = r.Status == Found && at[0] == want
			}
			if !right {
				t.Errorf("get %s/%d at its minimum: %v, found %v", name, id, r.Status, at)
			}
			if r, _ := get(t, s, name, id, 0, 1, nil); r.Status != OffsetTooSmall || r.Next != want {
				t.Errorf("get %s/%d at 0: %v, next offset %d; want %d", name, id, r.Status, r.Next, want)
			}
			// The queue continues at its previous offset.
			if p := put(t, s, newMessage(name, id, "more")); p.QueueOffset != 250 {
				t.Errorf("put to %s/%d: queue offset %d, want 250", name, id, p.QueueOffset)
			}
		}
	}
	dispatched(t, s)
	checkDerived(t, s)
}

// Found by FuzzOpen. After a clean shutdown Open does not compare queue files with the log, so a
// reader of a queue whose file was swapped got the messages of the other queue.
func TestGet_NeverReturnsMessagesOfAnotherQueue(t *testing.T) {
	t.Parallel()
	o := small(Options{})
	s := openStore(t, scratch(t), o)
	for i := range 20 {
		put(t, s, newMessage("t", int32(i%2), body(i)))
	}
	dispatched(t, s)
	var files [2]string
	for id := range files {
		dir := partsOf(s).Queues.Get("t", int32(id)).Dir()
		files[id] = filepath.Join(dir, names(t, dir)[0])
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	temp := filepath.Join(t.TempDir(), "aside")
	err := errors.Join(copyFile(files[0], temp), copyFile(files[1], files[0]), copyFile(temp, files[1]))
	if err != nil {
		t.Fatal(err)
	}
	s = openUnaudited(t, dirOf(s), o, "its queues point at records of other queues")
	for id := range int32(2) {
		for at := range int64(10) {
			if r, err := tryGet(s, "t", id, at, 32, nil); !isCorruption(err) || len(r.Messages) > 0 || r.Next != at+1 {
				t.Errorf("queue %d at %d: %v, %d messages, next %d; want a CorruptionError and the following offset",
					id, at, err, len(r.Messages), r.Next)
			}
		}
		p := put(t, s, newMessage("t", id, "next"))
		dispatched(t, s)
		if _, at := get(t, s, "t", id, 10, 32, nil); p.QueueOffset != 10 || !slices.Equal(at, []int64{10}) {
			t.Errorf("queue %d: next message at %d, got %v", id, p.QueueOffset, at)
		}
	}
}

func copyFile(from, to string) error {
	b, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	return os.WriteFile(to, b, 0o644)
}
