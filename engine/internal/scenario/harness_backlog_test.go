package scenario

import (
	"fmt"
	"testing"

	. "commitlab/engine"
)

// These are values of ColdAfterBytes with which the log of a test does and does not fit in memory.
const (
	backlogFits       = 64 << 20
	backlogDoesNotFit = 1
)

// A backlog is a store with a modelled page cache. Its topic "t" has the messages all in queue 0.
// Each has its queue offset as key.
type backlog struct {
	*Store
	*pageCache
	t   *testing.T
	all []stored
}

// A layout describes the messages of a backlog.
type layout struct {
	messages, bodyBytes int
	gapBytes            int // the body of another queue's message after each, if not 0
}

// These logs belong to one queue.
var (
	shortLog = layout{messages: 200, bodyBytes: 4000}  // 800 KiB
	denseLog = layout{messages: 2000, bodyBytes: 2000} // 4 MiB
)

// newBacklog returns a store that has just written its messages, so that they are cached.
func newBacklog(t *testing.T, c *pageCache, o Options, l layout) *backlog {
	t.Helper()
	o.CommitLogFileBytes, o.ConsumeQueueFileBytes = 3<<20, 200_000
	o.IndexSlots, o.IndexItems, o.Populate = 1000, 10_000, PopulateNone
	b := &backlog{pageCache: c, t: t}
	b.open(scratch(t), small(withMapper(o, c)))
	for i := range l.messages {
		m := keyedMessage("t", "", fmt.Sprint(i), text(body(i), l.bodyBytes))
		b.all = append(b.all, asStored(m, put(t, b.Store, m)))
		if l.gapBytes > 0 {
			put(t, b.Store, newMessage("other", 0, text("gap", l.gapBytes)))
		}
	}
	dispatched(t, b.Store)
	return b
}

func (b *backlog) open(dir string, o Options) {
	b.Store = openUnaudited(b.t, dir, o, "the test checks each message that it reads")
	stopService(b.Store, "page-cache") // its calls would be counted as those of a reader
}

// restart closes and opens the store, and leaves the page cache as it is. Recovery would read all of
// so small a log.
func (b *backlog) restart() {
	noErrors(b.t, b.Close())
	b.withoutEffect(func() { b.open(dirOf(b.Store), b.Options()) })
}

// reboot is like restart, but nothing is cached afterwards.
func (b *backlog) reboot() {
	b.restart()
	b.evict(0)
}

func (b *backlog) logBytes() int64 { return logOf(b.Store).Committed() }

// check verifies the messages of a read, and accounts for their page faults.
func (b *backlog) check(messages []StoredMessage) {
	b.t.Helper()
	for i := range messages {
		m := &messages[i]
		if string(m.Body) != b.all[m.QueueOffset].body {
			b.t.Fatalf("message %d differs from what was put", m.QueueOffset)
		}
		b.use(&m.Record)
	}
}

// getFrom makes one Get, and returns the number of its messages and the next queue offset.
func (b *backlog) getFrom(offset int64, filter Filter) (messages int, next int64) {
	b.t.Helper()
	r, err := tryGet(b.Store, "t", 0, offset, 32, filter)
	noErrors(b.t, err)
	defer r.Release()
	b.check(r.Messages)
	return len(r.Messages), r.Next
}

// replay reads the whole queue, as a consumer does.
func (b *backlog) replay() {
	b.t.Helper()
	if n := b.replayWith(nil); n != len(b.all) {
		b.t.Fatalf("got %d messages, want %d", n, len(b.all))
	}
}

// replaySlowly is like replay, but page faults take time, which the store can notice.
func (b *backlog) replaySlowly() {
	b.t.Helper()
	if n := b.replayWith(b.pageCache); n != len(b.all) {
		b.t.Fatalf("got %d messages, want %d", n, len(b.all))
	}
}

// consume is like replaySlowly, but uses Consume.
func (b *backlog) consume() {
	b.t.Helper()
	c := Consumer{Name: "replay", Topic: "t", Filter: b.pageCache}
	noErrors(b.t, b.SetPosition(c, 0))
	wantConsumed(b.t, b.Store, c, 0, int64(len(b.all)))
}

func (b *backlog) replayWith(filter Filter) (messages int) {
	b.t.Helper()
	for next := int64(0); next < int64(len(b.all)); {
		var n int
		n, next = b.getFrom(next, filter)
		messages += n
	}
	return messages
}

// lookUp finds every seventh message by its key, in a scattered order.
func (b *backlog) lookUp() {
	b.t.Helper()
	var r QueryResult
	defer r.Release()
	for i := range b.lookups() {
		key := fmt.Sprint(i * 101 % b.lookups() * 7)
		if err := b.Query(&r, Query{Topic: "t", Key: key, Limit: 1}); err != nil || len(r.Messages) != 1 {
			b.t.Fatalf("key %s: got %d messages and the error %v", key, len(r.Messages), err)
		}
		b.check(r.Messages)
	}
}

// lookups returns the number of keys that lookUp finds.
func (b *backlog) lookups() int { return len(b.all) / 7 }
