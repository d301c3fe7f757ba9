package scenario

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	. "commitlab/engine"
	"commitlab/engine/audit"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/index"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
)

// An oldStore is a closed store whose first files Open does not verify. Message i is at offset i of
// queue t/0, and has the keys "all" and "key<i>".
type oldStore struct {
	dir string
	o   Options
	all []stored
}

func newOldStore(t *testing.T, o Options, messages int) *oldStore {
	t.Helper()
	o.IndexSlots, o.IndexItems = 100, 8000
	u := &oldStore{dir: scratch(t), o: small(o)}
	s := u.open(t)
	for i := range messages {
		m := keyedMessage("t", "", fmt.Sprint("all key", i), text(body(i), 100))
		u.all = append(u.all, asStored(m, put(t, s, m)))
	}
	dispatched(t, s)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	return u
}

func (u *oldStore) open(t *testing.T) *Store {
	t.Helper()
	return openUnaudited(t, u.dir, u.o, "the test corrupts it")
}

// overwrite changes bytes of a file in place, so the store may be open.
func overwrite(t *testing.T, path string, at int64, b []byte) {
	t.Helper()
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err == nil {
		_, err = f.WriteAt(b, at)
		err = errors.Join(err, f.Close())
	}
	if err != nil {
		t.Fatal(err)
	}
}

func (u *oldStore) logFile(offset int64) string {
	return filepath.Join(storedir.Layout(u.dir).CommitLogDir(), segment.FileName(offset-offset%u.o.CommitLogFileBytes))
}

// overwriteLog changes the log at an offset, and returns the messages that overlap the change.
func (u *oldStore) overwriteLog(t *testing.T, offset int64, b []byte) (hit []int64) {
	t.Helper()
	overwrite(t, u.logFile(offset), offset%u.o.CommitLogFileBytes, b)
	for _, r := range u.all {
		if r.offset < offset+int64(len(b)) && offset < r.offset+int64(r.size) {
			hit = append(hit, r.queueOffset)
		}
	}
	return hit
}

// overwriteEntries changes the queue t/0 from the start of an entry on.
func (u *oldStore) overwriteEntries(t *testing.T, offset int64, b []byte) {
	t.Helper()
	at, size := offset*consumequeue.EntryBytes, u.o.ConsumeQueueFileBytes
	path := filepath.Join(storedir.Layout(u.dir).ConsumeQueueDir(), "t", "0", segment.FileName(at-at%size))
	overwrite(t, path, at%size, b)
}

// Positions of fields in a record.
const (
	queueIDAt        = 12
	queueOffsetAt    = 20
	physicalOffsetAt = 28
	inBodyAt         = 100
)

func bigEndian(n int64) []byte { return binary.BigEndian.AppendUint64(nil, uint64(n)) }

// asCorruption returns the CorruptionError in err, which must not look like a deletion.
func asCorruption(t *testing.T, err error) *CorruptionError {
	t.Helper()
	var corrupt *CorruptionError
	if !errors.As(err, &corrupt) || errors.Is(err, ErrNotFound) || corrupt.File == "" {
		t.Fatalf("got %v, want a CorruptionError that has a file and is not ErrNotFound", err)
	}
	return corrupt
}

// checkGet reads the queue from an offset to its end. Get must report exactly the corrupt messages,
// and return all others unchanged. Reads that may succeed later are retried.
func (u *oldStore) checkGet(t *testing.T, s *Store, from int64, corrupt []int64) {
	t.Helper()
	var r GetResult
	defer r.Release()
	var reported []int64
	for at := from; at < int64(len(u.all)); at = r.Next {
		err := s.Get(&r, "t", 0, at, 32, nil)
		if err != nil {
			asCorruption(t, err)
			for ; at < r.Next; at++ {
				reported = append(reported, at)
			}
		}
		for _, m := range r.Messages {
			if m.QueueOffset != at || string(m.Body) != u.all[at].body {
				t.Fatalf("got message %d with body %q, want message %d as it was put", m.QueueOffset, m.Body, at)
			}
			at++
		}
		if r.Next != at || err == nil && len(r.Messages) == 0 {
			t.Fatalf("Get passes from %d to %d with status %s", at, r.Next, r.Status)
		}
	}
	if !slices.Equal(reported, corrupt) {
		t.Errorf("Get reports the messages %v as corrupt, want %v", reported, corrupt)
	}
}

// A zeroed block must not be taken for deleted messages, nor a changed body delivered. Compare
// nats-io/nats-server#8632.
func TestRead_ReportsCorruptRecords(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for name, o := range map[string]Options{
		"recent, mapped": {ColdRead: ColdFault},
		"recent, direct": {ColdRead: ColdDirect},
		"old, mapped":    {ColdRead: ColdFault, ColdAfterBytes: 1},
		"old, direct":    {ColdRead: ColdDirect, ColdAfterBytes: 1},
		"read ahead":     newPageCache().neverCached(Options{ColdAfterBytes: backlogFits}),
		"block cache":    newPageCache().neverCached(Options{ColdAfterBytes: backlogDoesNotFit}),
	} {
		o.CommitLogFileBytes = 64 << 10
		u := newOldStore(t, o, 3000)
		inBody := u.overwriteLog(t, u.all[5].offset+inBodyAt, []byte{0})
		inPage := u.overwriteLog(t, 72<<10, make([]byte, 4096))
		corrupt := slices.Concat(inBody, inPage)
		s := u.open(t)
		t.Run(name+"/Get", func(t *testing.T) { u.checkGet(t, s, 0, corrupt) })
		t.Run(name+"/Follow", func(t *testing.T) {
			var next int64
			for m, err := range s.Follow(t.Context(), "t", 0, 0) {
				if m.QueueOffset != next || (err != nil) != slices.Contains(corrupt, next) {
					t.Fatalf("got message %d and error %v, want message %d", m.QueueOffset, err, next)
				}
				next++
				if next == int64(len(u.all)) {
					return
				}
			}
			t.Errorf("the iteration ended at message %d", next)
		})
		t.Run(name+"/At", func(t *testing.T) {
			for _, i := range corrupt {
				offset := u.all[i].offset
				_, err := s.At(offset)
				c := asCorruption(t, err)
				if c.Offset != offset || c.File != u.logFile(offset) || c.Position != offset%o.CommitLogFileBytes {
					t.Errorf("the record at %d is reported as %+v", offset, *c)
				}
			}
			for i, r := range u.all[:700] {
				// padding, and the inside of a record
				if end := r.offset + int64(r.size); end != u.all[i+1].offset || i == 0 {
					if _, err := s.At(end + 1); !errors.Is(err, ErrNotFound) {
						t.Errorf("At(%d): got %v, want ErrNotFound", end+1, err)
					}
				}
			}
		})
		t.Run(name+"/Query", func(t *testing.T) {
			everything := Query{Topic: "t", Key: "all", Limit: len(u.all)}
			found, err := tryQuery(s, everything, Query{Topic: "t", Key: "key0", Limit: 1})
			defer found.Release()
			asCorruption(t, err)
			if got, want := len(found.Messages), len(u.all)-len(corrupt)+1; got != want {
				t.Errorf("got %d intact messages, want %d", got, want)
			}
		})
	}
}

// Data that this Open has written is verified too, once it has left the page cache.
func TestGet_ReportsABodyThatChangedOnDiskWhileOpen(t *testing.T) {
	t.Parallel()
	for _, how := range coldReads {
		t.Run(string(how), func(t *testing.T) {
			u := &oldStore{dir: t.TempDir(), o: small(Options{ColdRead: how, ColdAfterBytes: 1})}
			s := u.open(t)
			for i := range 200 {
				m := newMessage("t", 0, text(body(i), 100))
				u.all = append(u.all, asStored(m, put(t, s, m)))
			}
			dispatched(t, s)
			corrupt := u.overwriteLog(t, u.all[5].offset+inBodyAt, []byte{0})
			if err := logOf(s).Evict(); err != nil {
				t.Fatal(err)
			}
			u.checkGet(t, s, 0, corrupt)
		})
	}
}

func TestOffsetByTime_ReportsCorruptionOnlyAtTheAnswer(t *testing.T) {
	t.Parallel()
	u := newOldStore(t, Options{}, 500)
	u.overwriteLog(t, u.all[0].offset, make([]byte, 8))
	u.overwriteLog(t, u.all[250].offset, make([]byte, 8)) // the first probe of every search
	s := u.open(t)
	offset, err := s.OffsetByTime("t", 0, 1, Lower)
	if c := asCorruption(t, err); c.Offset != u.all[0].offset || offset != 1 {
		t.Errorf("got offset %d and %v, want offset 1 and the first record", offset, err)
	}
	future := time.Now().Add(time.Hour).UnixMilli()
	if offset, err := s.OffsetByTime("t", 0, future, Upper); offset != 499 || err != nil {
		t.Errorf("got offset %d and %v, want 499", offset, err)
	}
}

func TestGet_ReportsCorruptQueueEntries(t *testing.T) {
	t.Parallel()
	for name, physical := range map[string]func(u *oldStore) int64{
		"another message": func(u *oldStore) int64 { return u.all[300].offset },
		"inside a record": func(u *oldStore) int64 { return u.all[300].offset + 1 },
		"past the end":    func(*oldStore) int64 { return 1 << 40 },
		"a deleted file":  func(*oldStore) int64 { return 0 },
	} {
		t.Run(name, func(t *testing.T) {
			u := newOldStore(t, Options{}, 500)
			u.overwriteEntries(t, 250, bigEndian(physical(u))) // the first probe of the search for Min
			remove(t, u.logFile(0))
			first := slices.IndexFunc(u.all, func(r stored) bool { return r.offset >= u.o.CommitLogFileBytes })
			u.checkGet(t, u.open(t), int64(first), []int64{250})
		})
	}
}

func TestOpen_RebuildsLostEntriesPastASkippedRecord(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	u := newOldStore(t, Options{OnCorruption: CorruptionSkip}, 500)
	u.overwriteEntries(t, 110, make([]byte, 20*consumequeue.EntryBytes))
	u.overwriteLog(t, u.all[120].offset, make([]byte, 8))
	s := u.open(t)
	if _, err := tryGet(s, "t", 0, 110, 1, nil); !errors.Is(err, ErrDispatchStopped) {
		t.Fatalf("get at the lost entry: %v, want ErrDispatchStopped", err)
	}
	s = reopenStopped(t, s)
	if got := bodies(t, s, "t", 0); len(got) != len(u.all)-1 || slices.Contains(got, u.all[120].body) {
		t.Errorf("got %d of %d messages, want all but the corrupt one", len(got), len(u.all))
	}
	put(t, s, newMessage("t", 0, "next"))
	dispatched(t, s)
}

func TestQuery_ReportsCorruptIndexItems(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	const item = 2*7 + 2 // the second key of message 7
	for name, change := range map[string]struct {
		at    int64
		bytes func(u *oldStore) []byte
	}{
		"zeroed":          {0, func(*oldStore) []byte { return make([]byte, index.ItemBytes) }},
		"another message": {4, func(u *oldStore) []byte { return bigEndian(u.all[8].offset) }},
		"past the end":    {4, func(*oldStore) []byte { return bigEndian(1 << 40) }},
		"negative":        {4, func(*oldStore) []byte { return bigEndian(-5) }},
		"a forward link":  {16, func(*oldStore) []byte { return []byte{0, 0, 1, 0} }},
	} {
		t.Run(name, func(t *testing.T) {
			u := newOldStore(t, Options{}, 500)
			s := u.open(t)
			path := filepath.Join(layoutOf(s).IndexDir(), names(t, layoutOf(s).IndexDir())[0])
			itemAt := int64(index.HeaderBytes + u.o.IndexSlots*index.SlotBytes + item*index.ItemBytes)
			overwrite(t, path, itemAt+change.at, change.bytes(u))
			found, err := tryQuery(s, Query{Topic: "t", Key: "key7", Limit: 2})
			found.Release()
			asCorruption(t, err)
		})
	}
}

// Delivery would give a changed body a new, valid checksum.
func TestDelay_DoesNotDeliverAChangedBody(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	w := &warnings{}
	u := &oldStore{dir: scratch(t), o: small(Options{DelayLevels: "1s", Logger: w.logger()})}
	s := u.open(t)
	for i := range 2 {
		m := newMessage("t", 0, text(body(i), 100))
		m.Properties, _ = m.Properties.Set(message.PropertyDelay, "1")
		if p := put(t, s, m); i == 0 {
			u.overwriteLog(t, p.PhysicalOffset+inBodyAt, []byte{0})
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	for m, err := range s.Follow(ctx, "t", 0, 0) {
		if err != nil || string(m.Body) != text(body(1), 100) {
			t.Errorf("got %q and %v, want the second message", m.Body, err)
		}
		break
	}
	if w.count(u.logFile(0)) == 0 {
		t.Errorf("no warning reports the corrupt file:\n%s", w)
	}
}

// The queue offsets in the log are 0, 1, 1, 3. Recovery must not replace the first message 1 by the
// second, or let readers pass over offset 2.
func TestOpen_KeepsAllMessagesIfAQueueOffsetOccursTwice(t *testing.T) {
	t.Parallel()
	for _, queues := range []string{"kept", "verified", "rebuilt"} {
		t.Run(queues, func(t *testing.T) {
			u := newOldStore(t, Options{DisableAppendCRC: true}, 4)
			u.overwriteLog(t, u.all[2].offset+queueOffsetAt, bigEndian(1))
			switch queues {
			case "verified":
				u.o.RecoverFrom = RecoverFirst
			case "rebuilt":
				if err := os.RemoveAll(storedir.Layout(u.dir).ConsumeQueueDir()); err != nil {
					t.Fatal(err)
				}
				forgetDurable(t, u.dir)
				if err := storedir.Layout(u.dir).AbortMarker().Set(); err != nil {
					t.Fatal(err)
				}
			}
			before := verifyBefore(t, u.dir, u.o).Severity
			s := u.open(t)
			u.checkGet(t, s, 0, []int64{2})
			_, err := tryGet(s, "t", 0, 2, 1, nil)
			if got := read(t, s, asCorruption(t, err).Offset); got.body != u.all[2].body {
				t.Errorf("the error leads to %q, want the third message", got.body)
			}
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			if after := verifyBefore(t, u.dir, u.o).Severity; before != after || after != audit.Fatal {
				t.Errorf("verify rates the store %q before Open and %q after it, want fatal", before, after)
			}
		})
	}
}

// The dispatcher must not copy a corrupt log offset into the queue.
func TestDispatch_StopsAtACorruptRecord(t *testing.T) {
	w := &warnings{}
	u := &oldStore{dir: scratch(t), o: small(Options{Replicated: true, Logger: w.logger()})}
	s := u.open(t)
	put(t, s, newMessage("t", 0, body(0)))
	p := put(t, s, newMessage("t", 0, body(1)))
	u.overwriteLog(t, p.PhysicalOffset+physicalOffsetAt, bigEndian(0))
	if err := s.Confirm(p.PhysicalOffset + int64(p.Size)); err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); !errors.Is(err, ErrDispatchBehind) || w.count(u.logFile(0)) == 0 {
		t.Errorf("Close: got %v, want ErrDispatchBehind and a warning with the corrupt file:\n%s", err, w)
	}
	_, err := Open(u.dir, u.o)
	if c := asCorruption(t, err); c.Offset != p.PhysicalOffset {
		t.Errorf("Open reports offset %d, want %d", c.Offset, p.PhysicalOffset)
	}
}

// A placeholder is corruption unless a skipped range explains it.
func TestGet_ReportsAMessageThatTheLogDoesNotHave(t *testing.T) {
	t.Parallel()
	u := newOldStore(t, Options{OnCorruption: CorruptionSkip, RecoverFrom: RecoverFirst, DisableAppendCRC: true}, 10)
	u.overwriteLog(t, u.all[1].offset+inBodyAt, []byte{0})
	u.overwriteLog(t, u.all[5].offset+queueIDAt, []byte{0, 0, 0, 1})
	if err := os.RemoveAll(storedir.Layout(u.dir).ConsumeQueueDir()); err != nil {
		t.Fatal(err)
	}
	s := u.open(t)
	got, want := s.Snapshot().Recovery.Skipped, ([]LogRange{{From: u.all[1].offset, To: u.all[2].offset}})
	if !slices.Equal(got, want) {
		t.Fatalf("skipped %v, want %v", got, want)
	}
	if r, err := tryGet(s, "t", 0, 1, 1, nil); missedBy(err) != 1 || r.Next != 2 {
		t.Errorf("got the next offset %d and %v, want 2 and one missed message", r.Next, err)
	}
	u.checkGet(t, s, 2, []int64{5})
}

func TestGet_ReportsAQueueFileThatCannotBeOpened(t *testing.T) {
	t.Parallel()
	for _, mapped := range []int{1, AllQueues} {
		u := newOldStore(t, Options{MaxMappedQueues: mapped}, 500)
		s := u.open(t)
		path := filepath.Join(layoutOf(s).ConsumeQueueDir(), "t", "0", segment.FileName(2*u.o.ConsumeQueueFileBytes))
		if err := errors.Join(os.Rename(path, path+".away"), os.Mkdir(path, 0o755)); err != nil {
			t.Fatal(err)
		}
		if r, err := tryGet(s, "t", 0, 250, 1, nil); !errors.Is(err, ErrUnreadable) || r.Next != 250 {
			t.Errorf("Get: got %v and next offset %d, want ErrUnreadable and 250", err, r.Next)
		}
		if _, err := s.OffsetByTime("t", 0, 1, Lower); !errors.Is(err, ErrUnreadable) {
			t.Errorf("OffsetByTime: got %v, want ErrUnreadable", err)
		}
	}
}

// The offline queries print a fault for each corrupt message, and continue.
func TestAuditQuery_ReportsCorruptMessages(t *testing.T) {
	t.Parallel()
	u := newOldStore(t, Options{}, 500)
	u.overwriteLog(t, u.all[5].offset+inBodyAt, []byte{0})
	u.overwriteLog(t, u.all[7].offset, make([]byte, 8))
	u.overwriteEntries(t, 9, bigEndian(u.all[10].offset))
	u.overwriteEntries(t, 250, make([]byte, consumequeue.EntryBytes)) // the first probe of every search
	type lineFunc = func(fmt.Stringer) error
	ctx, q := t.Context(), audit.Query{Topic: "t"}
	for name, c := range map[string]struct {
		list   func(lineFunc) error
		faults int
	}{
		"key":     {func(f lineFunc) error { return q.ByKey(ctx, u.dir, "all", f) }, 2},
		"offset":  {func(f lineFunc) error { return q.ByOffset(ctx, u.dir, 0, 0, f) }, 4},
		"time":    {func(f lineFunc) error { return q.ByTime(ctx, u.dir, 0, 1, f) }, 4},
		"entries": {func(f lineFunc) error { return audit.Dump{}.Entries(ctx, u.dir, f) }, 1},
	} {
		var lines, faults int
		err := c.list(func(line fmt.Stringer) error {
			if _, ok := line.(audit.FaultLine); ok {
				faults++
			}
			lines++
			return nil
		})
		if err != nil || faults != c.faults || lines != len(u.all) {
			t.Errorf("%s: %d lines with %d faults and error %v, want %d lines with %d faults",
				name, lines, faults, err, len(u.all), c.faults)
		}
	}
}

// The hash slots of an open or killed store are not in its index file.
func TestAuditQuery_FindsKeysInAnOpenStore(t *testing.T) {
	t.Parallel()
	s := openStore(t, scratch(t), small(Options{}))
	for i := range 5 {
		put(t, s, keyedMessage("t", "", fmt.Sprint("all key", i), body(i)))
	}
	dispatched(t, s)
	for _, dir := range []string{dirOf(s), kill(t, s)} {
		found := 0
		err := audit.Query{Topic: "t"}.ByKey(t.Context(), dir, "all", func(line fmt.Stringer) error {
			if _, ok := line.(audit.RecordLine); ok {
				found++
			}
			return nil
		})
		if err != nil || found != 5 {
			t.Errorf("%s: found %d messages, want 5; error %v", dir, found, err)
		}
	}
}

// The cursor prefetches the record of an entry before it checks the entry, in a way that depends on the size.
func TestGet_EndsBeforeAZeroedEntryWhateverTheSizeOfTheMessages(t *testing.T) {
	t.Parallel()
	for _, size := range []int{10, 300, 1000, 3000} {
		s := openUnaudited(t, scratch(t), small(Options{CommitLogFileBytes: 1 << 20}), "the test corrupts it")
		put(t, s, newMessage("other", 0, ""))
		for range 20 {
			put(t, s, newMessage("t", 0, text("x", size)))
		}
		dispatched(t, s)
		file, position := partsOf(s).Queues.Get("t", 0).FilePosition(7)
		overwrite(t, file, position, make([]byte, consumequeue.EntryBytes))
		if r, err := tryGet(s, "t", 0, 0, 32, nil); err != nil || len(r.Messages) != 7 {
			t.Errorf("%d bytes: got %d messages and the error %v, want 7", size, len(r.Messages), err)
		}
		_ = s.Close() // fails, because dispatch has stopped
	}
}
