package torture

import (
	"errors"
	"time"

	"commitlab/engine"
)

// These conditions appear in the summary, with the number of sessions in which they occurred.
const (
	readDirectly  = "old records read with direct I/O"
	readBlocks    = "old records read through the block cache"
	deletedCached = "log file deleted while its blocks were cached"
)

// A reader reads the oldest records while the writers run and retention deletes files.
// It runs only with the option sets that treat most of the log as old.
type reader struct {
	*child
	store  *engine.Store
	held   engine.View // a record of the oldest file
	cached bool        // a block of that file was loaded
}

// startReader reads the oldest file once, and then keeps reading until the crash is triggered.
func (c *child) startReader(s *engine.Store) {
	if c.options.ColdAfterBytes == 0 || c.Session.InOpen {
		return
	}
	r := &reader{child: c, store: s}
	r.pass()
	go func() {
		defer r.held.Release()
		for {
			select {
			case <-c.crashDue:
				return
			case <-time.After(5 * time.Millisecond):
				r.pass()
			}
		}
	}()
}

// pass checks the held record if its file has been deleted, and reads the oldest messages of each
// queue and the oldest file.
func (r *reader) pass() {
	before := r.store.Snapshot().CommitLog
	if r.held.Bytes() != nil && r.held.PhysicalOffset < before.MinOffset {
		r.verify(&r.held.StoredMessage)
		if v, err := r.store.At(r.held.PhysicalOffset); err == nil {
			r.violation("the record at log offset %d can be read although the log starts at %d",
				v.PhysicalOffset, before.MinOffset)
		}
		r.note(deletedCached, r.cached)
		r.held.Release()
		r.cached = false
	}
	r.readQueues()
	r.scan(before.MinOffset)
	after := r.store.Snapshot().CommitLog
	r.cached = r.cached || after.DirectBlockBytes > before.DirectBlockBytes
	r.note(readDirectly, after.DirectSmallBytes > 0)
	r.note(readBlocks, after.DirectBlockBytes > 0)
}

// readQueues reads the oldest messages of each queue.
func (r *reader) readQueues() {
	const messagesPerGet = 8
	var got engine.GetResult
	defer got.Release()
	for _, q := range r.store.Queues() {
		got.Next, _ = r.store.QueueBounds(q.Topic, q.ID)
		for range 3 { // the later calls get records that the earlier ones have announced
			_ = r.store.Get(&got, q.Topic, q.ID, got.Next, messagesPerGet, nil) // fails during a rebuild
			for i := range got.Messages {
				r.verify(&got.Messages[i])
			}
		}
	}
}

// scan reads the file that starts at the given log offset. It holds the last record, unless it
// holds one already.
func (r *reader) scan(offset int64) {
	var last engine.View
	end := offset + r.options.CommitLogFileBytes
	for offset < end {
		short := r.isShort()
		v, err := r.store.At(offset)
		if err != nil {
			starved := short && causedBy(err, r.Session.Shortage.Of)
			expected := starved || errors.Is(err, engine.ErrNotFound) || errors.Is(err, engine.ErrClosing)
			if !expected {
				r.violation("cannot read the record at log offset %d: %v", offset, err)
			}
			break
		}
		r.verify(&v.StoredMessage)
		last.Release()
		last = v
		offset += int64(v.Size)
	}
	if r.held.Bytes() == nil {
		r.held = last
	} else {
		last.Release()
	}
}

func (r *reader) verify(m *engine.StoredMessage) {
	if _, err := r.content.identify(&m.Record); err != nil {
		r.violation("old record at log offset %d: %v", m.PhysicalOffset, err)
	}
}
