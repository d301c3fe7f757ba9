package torture

import (
	"errors"
	"time"

	"commitlab/engine"
)

// These conditions appear in the summary, with the number of sessions in which they occurred.
const (
	readBlocks    = "old records read through the block cache"
	deletedCached = "log file deleted while its blocks were cached"
)

// A reader reads the oldest records while the writers run and retention deletes files.
// It runs only with the option sets that treat most of the log as old.
type reader struct {
	*child
	store       *engine.Store
	keptRecord  engine.View // a copy of a record of the oldest file
	blockCached bool        // a block of that file was loaded
}

// startReader reads the oldest records once, and starts a goroutine that repeats the reads until
// the crash is triggered. It does nothing if ColdAfterBytes is unset or the crash is planned for
// Open.
func (c *child) startReader(s *engine.Store) {
	if c.options.ColdAfterBytes == 0 || c.Session.CrashInOpen {
		return
	}
	r := &reader{child: c, store: s}
	r.readOldest()
	go func() {
		for {
			select {
			case <-c.crashDue:
				return
			case <-time.After(5 * time.Millisecond):
				r.readOldest()
			}
		}
	}()
}

// readOldest reads the oldest messages of each queue and the oldest log file, and reports for the
// summary which read paths the store used.
func (r *reader) readOldest() {
	before := r.store.Snapshot().CommitLog
	r.forgetIfDeleted(before.MinOffset)
	r.readQueues()
	r.scanFile(before.MinOffset)
	after := r.store.Snapshot().CommitLog
	if after.DirectBlockBytes > before.DirectBlockBytes {
		r.blockCached = true // stays set until forgetIfDeleted sees that the file is deleted
	}
	r.reportCoveredIf(readBlocks, after.DirectBlockBytes > 0)
}

// keepsRecord reports whether r.keptRecord is set.
func (r *reader) keepsRecord() bool { return r.keptRecord.Bytes() != nil }

// forgetIfDeleted clears r.keptRecord, which an earlier scanFile has kept, once retention has
// deleted the record's file. It first checks that the copy is still intact, and that a new
// lookup of its log offset fails.
func (r *reader) forgetIfDeleted(logStart int64) {
	if !r.keepsRecord() || r.keptRecord.PhysicalOffset >= logStart {
		return
	}
	r.verify(&r.keptRecord.StoredMessage)
	if v, err := r.store.At(r.keptRecord.PhysicalOffset); err == nil {
		r.reportViolation("the record at log offset %d can be read although the log starts at %d",
			v.PhysicalOffset, logStart)
	}
	r.reportCoveredIf(deletedCached, r.blockCached)
	r.keptRecord = engine.View{}
	r.blockCached = false
}

// readQueues reads the oldest messages of each queue.
func (r *reader) readQueues() {
	const messagesPerGet = 8
	var got engine.GetResult
	for _, q := range r.store.Queues() {
		got.Next, _ = r.store.QueueBounds(q.Topic, q.ID) // start at the queue's first offset
		// Read several times, because only a Get that continues another is sure to use the block cache.
		for range 3 {
			// Get may fail while the queue is rebuilt. Only the returned messages are checked.
			_ = r.store.Get(&got, q.Topic, q.ID, got.Next, messagesPerGet, nil)
			for i := range got.Messages {
				r.verify(&got.Messages[i])
			}
		}
	}
}

// scanFile verifies every record of the log file that starts at the given log offset. If
// r.keptRecord is empty, it keeps the last record there, to be verified again after the file is
// deleted.
func (r *reader) scanFile(offset int64) {
	var last engine.View
	end := offset + r.options.CommitLogFileBytes
	for offset < end {
		// A read may fail while the test withholds disk space or descriptors. Check for such a
		// shortage first, because it may end during the read.
		inShortage := r.shortagePending()
		view, err := r.store.At(offset)
		if err != nil {
			dueToShortage := inShortage && isShortageError(err, r.Session.Shortage.Resource)
			expected := dueToShortage || errors.Is(err, engine.ErrNotFound) || errors.Is(err, engine.ErrClosing)
			if !expected {
				r.reportViolation("cannot read the record at log offset %d: %v", offset, err)
			}
			break
		}
		r.verify(&view.StoredMessage)
		last = view
		offset += int64(view.Size)
	}
	if !r.keepsRecord() {
		r.keptRecord = last
	}
}

func (r *reader) verify(m *engine.StoredMessage) {
	if _, err := r.content.verifyRecord(&m.Record); err != nil {
		r.reportViolation("old record at log offset %d: %v", m.PhysicalOffset, err)
	}
}
