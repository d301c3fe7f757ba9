package scenario

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	. "commitlab/engine"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/message"
)

// These tests compare reads by queue, key and time with a model made of maps and lists. They make
// random calls on a store whose files roll every few records, compare every result, and audit the
// files after each reopen. The test itself delivers delayed messages, so that their order is known.

// An entry is the model's copy of one log record.
type entry struct {
	stored
	storeMs     int64
	unique, tag string
	keys        []string
	transaction message.Transaction
	level       int   // delay level, or 0 if not delayed
	home        queue // destination of a delayed message
	arrived     bool  // true for the delivered copy of a delayed message
}

func (e *entry) has(key string) bool {
	return key != "" && (e.unique == key || slices.Contains(e.keys, key))
}

type readModel struct {
	dir   string
	opt   Options
	reads readLimits
	store *Store

	log     []entry
	flushed int     // entries known to survive a kill
	waiting []entry // undelivered delayed messages, in log order
}

const readModelLevels = "1h 2h"

func readVariants() map[string]Options {
	entryBytes := func(n int64) int64 { return n * consumequeue.EntryBytes }
	all := map[string]Options{
		"default":          {},
		"one mapped queue": {MaxMappedQueues: 1, ConsumeQueueFileBytes: entryBytes(7)},
		"a file for each": {
			CommitLogFileBytes:    4096,
			ConsumeQueueFileBytes: entryBytes(1),
			IndexSlots:            1,
			IndexItems:            2,
		},
		"few per file": {
			CommitLogFileBytes:    4096,
			Flush:                 FlushSync,
			ConsumeQueueFileBytes: entryBytes(3),
			IndexSlots:            3,
			IndexItems:            5,
		},
		"transient, sync": {
			CommitLogFileBytes:    4096,
			Flush:                 FlushSync,
			SyncPath:              SyncPwrite,
			ConsumeQueueFileBytes: entryBytes(2),
			IndexSlots:            2,
			IndexItems:            4,
		},
		"transient, async": {
			ConsumeQueueFileBytes: entryBytes(7),
			IndexSlots:            10,
			IndexItems:            30,
			SyncPath:              SyncPwrite,
		},
		"without index": {DisableIndex: true, ConsumeQueueFileBytes: entryBytes(4)},
		"tight limits":  {ConsumeQueueFileBytes: entryBytes(5), IndexSlots: 1, IndexItems: 10},
		"tight, cold": {
			ColdAfterBytes: 1000, DisableAppendCRC: true,
			ConsumeQueueFileBytes: entryBytes(6),
			IndexSlots:            4, IndexItems: 7,
		},
		"tight, cold, by page faults": {
			ColdAfterBytes: 300, ColdRead: ColdFault,
			ConsumeQueueFileBytes: entryBytes(6),
			IndexSlots:            4, IndexItems: 7,
		},
	}
	for name, o := range all {
		o.DelayLevels = readModelLevels
		all[name] = small(o)
	}
	return all
}

func TestModel_ReadsMatchMapsAndLists(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	all := readVariants()
	names := slices.Sorted(maps.Keys(all))
	root := scratch(t)
	rapid.Check(t, func(rt *rapid.T) {
		dir, err := os.MkdirTemp(root, "")
		if err != nil {
			rt.Fatal(err)
		}
		name := rapid.SampledFrom(names).Draw(rt, "options")
		m := &readModel{dir: dir, opt: all[name], reads: rocketMQReads}
		if strings.HasPrefix(name, "tight") {
			m.reads = readLimits{
				FilterEntries:  3,
				CachedMessages: 2,
				CachedBytes:    600,
				ColdMessages:   1,
				ColdBytes:      64 << 10,
			}
		}
		m.open(rt)
		defer func() { m.store.Close() }()
		rt.Repeat(map[string]func(*rapid.T){
			"put": m.put, "put again": m.put, "putBatch": m.putBatch, "putDelayed": m.putDelayed, "deliver": m.deliver,
			"get": m.get, "getWithTag": m.getWithTag, "query": m.query, "byTime": m.byTime, "wait": m.wait,
			"reopen": m.reopen, "kill": m.kill,
		})
		m.reopen(rt)
		m.verify(rt)
	})
}

// fatal redirects the failures of harness checks to rapid.
type fatal struct {
	testing.TB
	rt *rapid.T
}

func (f fatal) Helper()                           {}
func (f fatal) Errorf(format string, args ...any) { f.rt.Fatalf(format, args...) }
func (f fatal) Error(args ...any)                 { f.rt.Fatal(args...) }
func (f fatal) Fatalf(format string, args ...any) { f.rt.Fatalf(format, args...) }
func (f fatal) Fatal(args ...any)                 { f.rt.Fatal(args...) }

func (m *readModel) open(rt *rapid.T) {
	s, err := Open(m.dir, m.opt)
	if err != nil {
		rt.Fatalf("open: %v", err)
	}
	stopService(s, "schedule")
	partsOf(s).SetReadLimits(m.reads)
	m.store = s
}

func (m *readModel) settle(rt *rapid.T) {
	dispatched(fatal{rt: rt}, m.store)
	m.flushed = len(m.log)
}

var (
	readTopics = []string{"AaTopic", "BBTopic"} // equal hashes, like the keys
	readKeys   = []string{"Aa", "BB", "k", "hot"}
	readTags   = []string{"", "Aa", "BB", "tag"}
)

func (m *readModel) message(rt *rapid.T) (*message.Message, entry) {
	e := entry{
		unique:      rapid.SampledFrom(append([]string{"", "u"}, readKeys...)).Draw(rt, "unique key"),
		keys:        rapid.SliceOfN(rapid.SampledFrom(append([]string{""}, readKeys...)), 0, 3).Draw(rt, "keys"),
		tag:         rapid.SampledFrom(readTags).Draw(rt, "tag"),
		transaction: message.TransactionNone,
	}
	topic := rapid.SampledFrom(readTopics).Draw(rt, "topic")
	bodyBytes := rapid.IntRange(0, 500).Draw(rt, "body")
	msg := keyedMessage(topic, e.unique, strings.Join(e.keys, " "), text("b", bodyBytes))
	msg.QueueID = rapid.Int32Range(0, 1).Draw(rt, "queue")
	if e.tag != "" {
		msg.Properties = append(msg.Properties, "TAGS\x01"+e.tag+"\x02"...)
	}
	return msg, e
}

// record adds a record to the model.
func (m *readModel) record(e entry, msg *message.Message, p PutResult) {
	e.stored, e.storeMs = asStored(msg, p), p.StoreTimestamp
	e.properties = "" // the store may add properties
	m.log = append(m.log, e)
}

func (m *readModel) put(rt *rapid.T) {
	msg, e := m.message(rt)
	if rapid.IntRange(0, 3).Draw(rt, "in a transaction") == 0 {
		e.transaction = rapid.SampledFrom([]message.Transaction{
			message.TransactionPrepared, message.TransactionCommit, message.TransactionRollback,
		}).Draw(rt, "state")
		msg.SysFlag = int32(e.transaction)
	}
	p, err := m.store.Put(msg)
	if err != nil {
		rt.Fatalf("put: %v", err)
	}
	m.record(e, msg, p)
}

func (m *readModel) putBatch(rt *rapid.T) {
	var batch []message.Message
	var entries []entry
	for range rapid.IntRange(1, 3).Draw(rt, "members") {
		msg, e := m.message(rt)
		msg.Topic, msg.QueueID = readTopics[0], 1
		batch, entries = append(batch, *msg), append(entries, e)
	}
	results, err := m.store.PutBatch(batch)
	if err != nil {
		rt.Fatalf("put batch: %v", err)
	}
	for i := range batch {
		m.record(entries[i], &batch[i], results[i])
	}
}

func (m *readModel) putDelayed(rt *rapid.T) {
	msg, e := m.message(rt)
	e.level, e.home = rapid.IntRange(1, 2).Draw(rt, "level"), queue{msg.Topic, msg.QueueID}
	msg.Properties = append(msg.Properties, "DELAY\x01"+strconv.Itoa(e.level)+"\x02"...)
	p, err := m.store.Put(msg)
	if err != nil {
		rt.Fatalf("put: %v", err)
	}
	waits := *msg
	waits.Topic, waits.QueueID = message.ScheduleTopic, int32(e.level-1)
	m.record(e, &waits, p)
	m.waiting = append(m.waiting, m.log[len(m.log)-1])
}

// deliver delivers the delayed messages of level 1 or of all levels.
func (m *readModel) deliver(rt *rapid.T) {
	m.settle(rt)
	most := rapid.IntRange(1, 2).Draw(rt, "highest level due")
	deliverAt(fatal{rt: rt}, m.store, time.Now().Add(time.Duration(most)*time.Hour+time.Minute).UnixMilli())
	var due []entry
	for level := 1; level <= most; level++ {
		for _, e := range m.waiting {
			if e.level == level {
				due = append(due, e)
			}
		}
	}
	m.waiting = slices.DeleteFunc(m.waiting, func(e entry) bool { return e.level <= most })
	m.readLog(rt, func(i int, v *View) {
		if i < len(m.log) {
			return
		}
		if len(due) == 0 {
			rt.Fatalf("record at %d: nothing more was due", v.PhysicalOffset)
		}
		e := due[0]
		due = due[1:]
		if string(v.Topic) != e.home.topic || v.QueueID != e.home.id || string(v.Body) != e.body {
			rt.Fatalf("delivered %s/%d, %q; want %v, %q", v.Topic, v.QueueID, v.Body, e.home, e.body)
		}
		e.stored = stored{
			queue:       e.home,
			offset:      v.PhysicalOffset,
			queueOffset: int64(len(m.in(e.home))),
			size:        int32(v.Size),
			body:        e.body,
			queued:      true,
		}
		e.storeMs, e.arrived = v.StoreTimestamp, true
		m.log = append(m.log, e)
	})
	if len(due) > 0 {
		rt.Fatalf("%d due messages were not delivered", len(due))
	}
	m.flushed = len(m.log)
}

// readLog calls f with the index and view of every record.
func (m *readModel) readLog(rt *rapid.T, f func(i int, v *View)) {
	i := 0
	eachRecord(fatal{rt: rt}, m.store, func(v *View) { f(i, v); i++ })
}

// in returns the entries of a queue, in order.
func (m *readModel) in(q queue) (list []entry) {
	for _, e := range m.log {
		if e.queue == q && e.transaction.Queued() {
			list = append(list, e)
		}
	}
	return list
}

func (m *readModel) queue(rt *rapid.T) queue {
	return rapid.SampledFrom([]queue{
		{readTopics[0], 0},
		{readTopics[0], 1},
		{readTopics[1], 0},
		{readTopics[1], 1},
		{message.ScheduleTopic, 1},
		{"unknown", 0},
	}).Draw(rt, "queue")
}

func (m *readModel) get(rt *rapid.T) { m.compareGet(rt, nil, func(*entry) bool { return true }) }

func (m *readModel) getWithTag(rt *rapid.T) {
	tag := rapid.SampledFrom([]string{"Aa", "BB", "tag"}).Draw(rt, "tag")
	m.compareGet(rt, Tags(tag), func(e *entry) bool { return e.tag == tag })
}

func (m *readModel) compareGet(rt *rapid.T, filter Filter, pass func(*entry) bool) {
	m.settle(rt)
	q := m.queue(rt)
	if filter != nil && q.topic == message.ScheduleTopic {
		return // its entries hold due times instead of tags codes
	}
	list := m.in(q)
	next := int64(len(list))
	offset := rapid.Int64Range(-1, next+1).Draw(rt, "offset")
	limit := rapid.IntRange(1, 6).Draw(rt, "limit")

	o := m.store.Options()
	status, goOn := NoMatchedMessage, offset
	var want []entry
	switch {
	case next == 0:
		status, goOn = NoMessageInQueue, 0
	case offset < 0:
		status, goOn = OffsetTooSmall, 0
	case offset == next:
		status = OffsetOverflowOne
	case offset > next:
		status, goOn = OffsetOverflowBadly, next
	default:
		perFile := o.ConsumeQueueFileBytes / consumequeue.EntryBytes
		end := min(next, (offset/perFile+1)*perFile, offset+int64(max(m.reads.FilterEntries, limit)))
		bytes := int64(0)
		for ; goOn < end; goOn++ {
			e := &list[goOn]
			maxMessages, maxBytes := m.reads.CachedMessages, m.reads.CachedBytes
			// With ColdDirect, the store asks the kernel, which has all of this small log cached.
			if o.ColdRead == ColdFault && logOf(m.store).Committed()-e.offset > o.ColdAfterBytes {
				maxMessages, maxBytes = m.reads.ColdMessages, m.reads.ColdBytes
			}
			n := len(want)
			full := n >= limit || n >= maxMessages || bytes+int64(e.size) > maxBytes
			if n > 0 && full {
				break
			}
			if pass(e) {
				want, bytes, status = append(want, *e), bytes+int64(e.size), Found
			}
		}
	}
	r, err := tryGet(m.store, q.topic, q.id, offset, limit, filter)
	if pastTheEnd := offset > next; pastTheEnd != errors.Is(err, ErrInvalidArgument) || !pastTheEnd && err != nil {
		rt.Fatalf("get at %d of %d: %v", offset, next, err)
	}
	defer r.Release()
	wrongOffsets := r.Next != goOn || r.Min != 0 || r.Max != next
	if r.Status != status || wrongOffsets || len(r.Messages) != len(want) {
		rt.Fatalf("get %v at %d, at most %d: %v, next %d of [%d, %d), %d messages; want %v, next %d of [0, %d), %d messages",
			q, offset, limit, r.Status, r.Next, r.Min, r.Max, len(r.Messages), status, goOn, next, len(want))
	}
	for i := range want {
		v := &r.Messages[i]
		misplaced := v.PhysicalOffset != want[i].offset || v.QueueOffset != want[i].queueOffset
		if misplaced || string(v.Body) != want[i].body {
			rt.Fatalf("get %v at %d: message %d is at %d with %q, want %+v",
				q, offset, i, v.PhysicalOffset, v.Body, want[i])
		}
	}
}

func (m *readModel) time(rt *rapid.T, label string) int64 {
	times := []int64{0, math.MaxInt64}
	for _, e := range m.log {
		times = append(times, e.storeMs-1, e.storeMs, e.storeMs+1)
	}
	return rapid.SampledFrom(times).Draw(rt, label)
}

func (m *readModel) query(rt *rapid.T) {
	m.settle(rt)
	topic := rapid.SampledFrom(append(readTopics, message.ScheduleTopic)).Draw(rt, "topic")
	key := rapid.SampledFrom(append([]string{"", "u", "missing"}, readKeys...)).Draw(rt, "key")
	limit := rapid.SampledFrom([]int{1, 2, 5, 1000}).Draw(rt, "limit")
	begin, end := m.time(rt, "begin"), m.time(rt, "end")
	found, err := tryQuery(m.store, Query{Topic: topic, Key: key, Limit: limit, BeginMs: begin, EndMs: end})
	if partsOf(m.store).Index == nil {
		if !errors.Is(err, ErrNoIndex) {
			rt.Fatalf("query without index: %v, want ErrNoIndex", err)
		}
		return
	}
	if err != nil {
		rt.Fatalf("query: %v", err)
	}
	var got, want []int64
	for i := range found.Messages {
		got = append(got, found.Messages[i].PhysicalOffset)
	}
	found.Release()
	for _, e := range slices.Backward(m.log) {
		hasKey := e.topic == topic && e.has(key) && e.transaction.Indexed()
		inRange := e.storeMs >= begin && (end == 0 || e.storeMs <= end)
		if hasKey && inRange && len(want) < limit {
			want = append(want, e.offset)
		}
	}
	if !slices.Equal(got, want) {
		rt.Fatalf("query %s/%s, at most %d of [%d, %d]: got %v, want %v", topic, key, limit, begin, end, got, want)
	}
}

func (m *readModel) byTime(rt *rapid.T) {
	m.settle(rt)
	q, ms := m.queue(rt), m.time(rt, "time")
	list := m.in(q)
	lower, upper := int64(len(list)), int64(0)
	for at, e := range list {
		if e.storeMs >= ms {
			lower = min(lower, int64(at))
		}
		if e.storeMs <= ms {
			upper = int64(at)
		}
	}
	for bound, want := range map[Bound]int64{Lower: lower, Upper: upper} {
		if got, err := m.store.OffsetByTime(q.topic, q.id, ms, bound); got != want || err != nil {
			rt.Fatalf("%v at %d, bound %d: got %d, %v; want %d", q, ms, bound, got, err, want)
		}
	}
}

func (m *readModel) wait(rt *rapid.T) {
	q := m.queue(rt)
	next := int64(len(m.in(q)))
	if next > 0 {
		if m.store.Options().Flush != FlushSync && m.store.Options().SyncPath == SyncPwrite {
			m.settle(rt) // otherwise Wait would take one commit interval
		}
		if err := m.store.Wait(context.Background(), q.topic, q.id, next-1); err != nil {
			rt.Fatalf("wait for the last message: %v", err)
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Millisecond)
	defer cancel()
	if err := m.store.Wait(ctx, q.topic, q.id, next); !errors.Is(err, context.DeadlineExceeded) {
		rt.Fatalf("wait for a message that was not put: %v", err)
	}
}

func (m *readModel) reopen(rt *rapid.T) {
	if err := m.store.Close(); err != nil {
		rt.Fatalf("close: %v", err)
	}
	auditClosed(fatal{rt: rt}, m.store)
	m.open(rt)
	m.flushed = len(m.log)
	checkDerived(fatal{rt: rt}, m.store)
}

// kill continues with a copy of the directory. Records still in transient buffers are lost, but
// only from the end of the log, and a lost delivery becomes due again.
func (m *readModel) kill(rt *rapid.T) {
	dir := m.dir + "x"
	if err := os.CopyFS(dir, os.DirFS(m.dir)); err != nil {
		rt.Fatal(err)
	}
	if err := errors.Join(m.store.Close(), os.RemoveAll(m.dir)); err != nil {
		rt.Fatal(err)
	}
	m.dir = dir
	m.open(rt)
	n := 0
	m.readLog(rt, func(i int, v *View) {
		n = i + 1
		if n > len(m.log) || m.log[i].offset != v.PhysicalOffset || m.log[i].body != string(v.Body) {
			rt.Fatalf("after a kill: record %d at %d is not what was put", i, v.PhysicalOffset)
		}
	})
	if n < m.flushed {
		rt.Fatalf("after a kill: %d records, %d were flushed", n, m.flushed)
	}
	m.log, m.flushed = m.log[:n], n
	m.waiting = nil
	delivered := make(map[int]int)
	for _, e := range m.log {
		if e.arrived {
			delivered[e.level]++
		}
	}
	for _, e := range m.log {
		if e.level > 0 && !e.arrived {
			delivered[e.level]--
			if delivered[e.level] < 0 {
				m.waiting = append(m.waiting, e)
			}
		}
	}
	checkDerived(fatal{rt: rt}, m.store)
}

// verify compares all queues with the model.
func (m *readModel) verify(rt *rapid.T) {
	m.settle(rt)
	for _, topic := range readTopics {
		for id := range int32(2) {
			var want []string
			for _, e := range m.in(queue{topic, id}) {
				want = append(want, e.body)
			}
			if got := bodies(fatal{rt: rt}, m.store, topic, id); !slices.Equal(got, want) {
				rt.Fatalf("at the end %s/%d has %d messages, want %d", topic, id, len(got), len(want))
			}
		}
	}
	if n := len(m.log); n > 0 {
		if snap := m.store.Snapshot(); snap.DispatchedOffset != m.log[n-1].offset+int64(m.log[n-1].size) {
			rt.Fatalf("dispatched up to %d: %s", snap.DispatchedOffset, fmt.Sprint(m.log[n-1]))
		}
	}
}
