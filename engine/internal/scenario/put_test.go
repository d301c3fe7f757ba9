package scenario

import (
	"errors"
	"net/netip"
	"strings"
	"testing"
	"time"

	. "commitlab/engine"
	"commitlab/engine/message"
	"commitlab/engine/mmap/mmaptest"
)

// In RocketMQ a record larger than a file wastes two files, is reported as stored, and is lost.
func TestPut_RejectsARecordLargerThanAFile(t *testing.T) {
	t.Parallel()
	s := openStore(t, scratch(t), small(Options{}))
	put(t, s, newMessage("t", 0, "first"))
	before := s.Snapshot().CommitLog
	largest := int(s.Options().CommitLogFileBytes) - message.BlankBytes - overhead(t, "t")
	for _, m := range []*message.Message{
		newMessage("t", 0, text("one too many", largest+1)), newMessage("t", 0, text("far too many", 3*largest)),
	} {
		if _, err := s.Put(m); !errors.Is(err, ErrRecordTooLarge) {
			t.Errorf("body of %d bytes: got %v, want ErrRecordTooLarge", len(m.Body), err)
		}
	}
	half := newMessage("t", 0, text("half", largest/2+100))
	if _, err := s.PutBatch([]message.Message{*half, *half}); !errors.Is(err, ErrRecordTooLarge) {
		t.Errorf("batch larger than a file: got %v, want ErrRecordTooLarge", err)
	}
	after := s.Snapshot().CommitLog
	if before.AppendedOffset != after.AppendedOffset || before.Files != after.Files {
		t.Errorf("rejected records moved the end of the log from %d to %d", before.AppendedOffset, after.AppendedOffset)
	}
	m := newMessage("t", 0, text("the largest", largest))
	p := put(t, s, m)
	if p.QueueOffset != 1 || p.PhysicalOffset != s.Options().CommitLogFileBytes {
		t.Errorf("largest record: got %+v, want the second of its queue, in the second file", p)
	}
	if got := read(t, s, p.PhysicalOffset); got != asStored(m, p) {
		t.Error("the largest record differs from what was put")
	}
}

// A batch that fits a file but not a transient buffer can never be appended, so it is rejected as
// too large.
func TestPutBatch_RejectsABatchLargerThanATransientBuffer(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	o := small(Options{
		SyncPath:           "pwrite",
		CommitLogFileBytes: 16 << 20,
		MaxBodyBytes:       100_000,
	})
	s := openStore(t, scratch(t), o)
	batch := make([]message.Message, 100)
	for i := range batch {
		batch[i] = *newMessage("t", 0, text(body(i), 100_000))
	}
	if _, err := s.PutBatch(batch); !errors.Is(err, ErrRecordTooLarge) {
		t.Errorf("got %v, want ErrRecordTooLarge", err)
	}
	if _, err := s.PutBatch(batch[:50]); err != nil {
		t.Error(err)
	}
}

// RocketMQ validates a topic's length in characters but stores it in bytes, so an acknowledged
// message can end the next recovery. Here every accepted topic, and all later messages, survive a
// restart.
func TestPut_AcceptsOnlyTopicsThatSurviveARestart(t *testing.T) {
	t.Parallel()
	s := openStore(t, scratch(t), small(Options{}))
	accepted := 0
	for _, topic := range []string{
		"a", strings.Repeat("a", 127), strings.Repeat("a", 128),
		strings.Repeat("商", 42), strings.Repeat("商", 43), strings.Repeat("商", 60),
		"%RETRY%" + strings.Repeat("g", 120), "%RETRY%" + strings.Repeat("g", 121),
		"%RETRY%" + strings.Repeat("g", 248), "%RETRY%" + strings.Repeat("g", 249),
	} {
		m := newMessage(topic, 0, "x")
		p, err := s.Put(m)
		if errors.Is(err, ErrIllegalMessage) {
			continue
		}
		if err != nil {
			t.Fatalf("topic of %d bytes: %v", len(topic), err)
		}
		accepted++
		if got := read(t, s, p.PhysicalOffset); got != asStored(m, p) {
			t.Errorf("topic of %d bytes differs from what was put", len(topic))
		}
	}
	if accepted != 6 {
		t.Errorf("accepted %d topics, want 6", accepted)
	}
	again := openStore(t, kill(t, s), small(Options{}))
	if n := len(scan(t, again)); n != accepted {
		t.Errorf("after a kill: %d records, want %d", n, accepted)
	}
}

func TestPut_RejectionChangesNothing(t *testing.T) {
	t.Parallel()
	s := openStore(t, scratch(t), small(Options{MaxBodyBytes: 1000}))
	ok := newMessage("t", 0, "x")
	other := newMessage("u", 0, "x")
	prepared := newMessage("t", 0, "x")
	prepared.SysFlag = int32(message.TransactionPrepared)
	for name, c := range map[string]struct {
		batch []message.Message
		want  error
	}{
		"no topic":       {[]message.Message{*newMessage("", 0, "x")}, ErrIllegalMessage},
		"negative queue": {[]message.Message{*newMessage("t", -1, "x")}, ErrIllegalMessage},
		"body too long":  {[]message.Message{*newMessage("t", 0, text("x", 1001))}, ErrIllegalMessage},
		"properties too long": {
			[]message.Message{{Topic: "t", Body: []byte("x"), Properties: make(message.Properties, 32768)}},
			ErrPropertiesTooLong,
		},
		"two topics":  {[]message.Message{*ok, *other}, ErrIllegalMessage},
		"transaction": {[]message.Message{*ok, *prepared}, ErrIllegalMessage},
		"delayed": {
			[]message.Message{*ok, {Topic: "t", Body: []byte("x"), Properties: message.Properties("DELAY\x013\x02")}},
			ErrIllegalMessage,
		},
		"empty batch": {nil, ErrIllegalMessage},
		"last one bad": {
			[]message.Message{*ok, *ok, {Topic: "t", Body: make([]byte, message.DefaultMaxBodyBytes+1)}},
			ErrIllegalMessage,
		},
	} {
		if _, err := s.PutBatch(c.batch); !errors.Is(err, c.want) {
			t.Errorf("batch, %s: got %v, want %v", name, err, c.want)
		}
		if len(c.batch) == 1 {
			if p, err := s.Put(&c.batch[0]); !errors.Is(err, c.want) || p != (PutResult{}) {
				t.Errorf("%s: got %+v, %v, want %v", name, p, err, c.want)
			}
		}
	}
	if got := logOf(s).Appended(); got != 0 {
		t.Errorf("rejected messages moved the end of the log to %d", got)
	}
	if p := put(t, s, ok); p.QueueOffset != 0 || p.PhysicalOffset != 0 {
		t.Errorf("first message: got %+v", p)
	}
}

// Prepared and rolled back messages are in the log but in no queue.
func TestPut_AssignsQueueOffsetsByTransactionState(t *testing.T) {
	t.Parallel()
	s := openStore(t, scratch(t), small(Options{}))
	for _, c := range []struct {
		flag message.Transaction
		want int64
	}{
		{message.TransactionNone, 0}, {message.TransactionPrepared, 0}, {message.TransactionCommit, 1},
		{message.TransactionRollback, 0}, {message.TransactionNone, 2},
	} {
		m := newMessage("t", 0, "x")
		m.SysFlag = int32(c.flag)
		if p := put(t, s, m); p.QueueOffset != c.want {
			t.Errorf("transaction %#x: queue offset %d, want %d", c.flag, p.QueueOffset, c.want)
		}
	}
	dir := kill(t, s)
	again := openStore(t, dir, small(Options{}))
	if p := put(t, again, newMessage("t", 0, "x")); p.QueueOffset != 3 {
		t.Errorf("after a kill: queue offset %d, want 3", p.QueueOffset)
	}
}

func TestPut_StoresIPv4AndIPv6Hosts(t *testing.T) {
	t.Parallel()
	s := openStore(t, scratch(t), small(Options{}))
	for _, born := range []string{"1.2.3.4:5", "[2001:db8::1]:65535"} {
		for _, store := range []string{"10.0.0.1:10911", "[::1]:1"} {
			m := newMessage("t", 0, "x")
			m.BornHost, m.StoreHost = netip.MustParseAddrPort(born), netip.MustParseAddrPort(store)
			p := put(t, s, m)
			v, err := s.At(p.PhysicalOffset)
			if err != nil {
				t.Fatal(err)
			}
			if v.BornHost != m.BornHost || v.StoreHost != m.StoreHost || v.StoreTimestamp != p.StoreTimestamp {
				t.Errorf("got %v, %v, stored at %d, want %v, %v, %d",
					v.BornHost, v.StoreHost, v.StoreTimestamp, m.BornHost, m.StoreHost, p.StoreTimestamp)
			}
			v.Release()
			v.Release() // a second Release does nothing
		}
	}
}

// A put whose sync exceeds the flush timeout returns an error together with a valid result, because
// the message is stored.
func TestPut_KeepsTheMessageAfterAFlushTimeout(t *testing.T) {
	m := newSeam(t)
	o := m.options(Options{
		Flush:      FlushSync,
		SyncPath:   "msync",
		PutTimeout: 20 * time.Millisecond,
	})
	s := openStore(t, scratch(t), o)
	release := make(chan struct{})
	m.SetRule(func(op mmaptest.Op, _ string) error {
		if isSync(op) {
			<-release
		}
		return nil
	})
	msg := newMessage("t", 0, "late")
	p, err := s.Put(msg)
	if !errors.Is(err, ErrFlushTimeout) || p.Size == 0 {
		t.Errorf("got %+v, %v, want a result and ErrFlushTimeout", p, err)
	}
	close(release)
	if got := read(t, s, p.PhysicalOffset); got != asStored(msg, p) {
		t.Errorf("got %+v", got)
	}
	if err := s.Flush(); err != nil {
		t.Error(err)
	}
	eventually(t, "a put is synced in time", func() bool { // on a busy machine, this one can time out too
		_, err := s.Put(newMessage("t", 0, "next"))
		if err != nil && !errors.Is(err, ErrFlushTimeout) {
			t.Fatal(err)
		}
		return err == nil
	})
}

func TestClosedStore_RejectsCallsAndKeepsHeldViews(t *testing.T) {
	t.Parallel()
	for _, path := range syncPaths {
		s := openStore(t, scratch(t), small(Options{SyncPath: path}))
		p := put(t, s, newMessage("t", 0, "x"))
		if err := s.Flush(); err != nil {
			t.Fatal(err)
		}
		held, err := holdRecord(s, p.PhysicalOffset)
		if err != nil {
			t.Fatal(err)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		if _, err := s.Put(newMessage("t", 0, "x")); !errors.Is(err, ErrClosing) {
			t.Errorf("put: got %v, want ErrClosing", err)
		}
		if _, err := s.PutBatch([]message.Message{*newMessage("t", 0, "x")}); !errors.Is(err, ErrClosing) {
			t.Errorf("put batch: got %v, want ErrClosing", err)
		}
		if _, err := s.At(p.PhysicalOffset); !errors.Is(err, ErrClosing) {
			t.Errorf("at: got %v, want ErrClosing", err)
		}
		if err := s.Flush(); err != nil && !errors.Is(err, ErrClosing) {
			t.Errorf("flush: got %v", err)
		}
		if snap := s.Snapshot(); snap.CommitLog.AppendedOffset != p.End() {
			t.Errorf("snapshot: %+v", snap.CommitLog)
		}
		// In golang/go#33047 bytes were read after their mapping had been unmapped.
		if string(held.Body) != "x" {
			t.Errorf("view held across Close reads %q", held.Body)
		}
		held.Release()
	}
}

func TestPut_StoresANilBodyAsAnEmptyBody(t *testing.T) {
	t.Parallel()
	s := openStore(t, scratch(t), small(Options{}))
	empty := put(t, s, &message.Message{Topic: "t", Body: []byte{}})
	results, err := s.PutBatch([]message.Message{{Topic: "t"}})
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range append(results, put(t, s, &message.Message{Topic: "t"})) {
		v, err := s.At(p.PhysicalOffset)
		if err != nil || len(v.Body) != 0 || p.Size != empty.Size {
			t.Errorf("got body %q in a record of %d bytes, %v; want an empty body in %d bytes",
				v.Body, p.Size, err, empty.Size)
		}
		v.Release()
	}
}
