package engine

import (
	"bytes"
	"fmt"
	"sync"
	"sync/atomic"

	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

// A StoredMessage is a message as it is stored in the commit log. It is a plain value that owns
// nothing. Its byte slices (Topic, Body, Properties and Bytes) belong to the [Result] or [View]
// that it came from: they must not be written, and reading them after that was released can crash
// the process. The messages that CopyAndRelease returns have neither restriction.
type StoredMessage struct {
	message.Record
	// QueryIndex is the position, among the queries passed to [Store.Query], of the query that
	// found the message. It is 0 for other reads.
	QueryIndex int

	bytes []byte
}

// Bytes returns the whole record as stored.
func (m *StoredMessage) Bytes() []byte { return m.bytes }

// dropBytes removes every pointer into the log from m.
func (m *StoredMessage) dropBytes() { m.Topic, m.Body, m.Properties, m.bytes = nil, nil, nil, nil }

// A Result holds the messages of a Get or a Query. Their bytes are not copied: they point into the
// mapped log files, which stay mapped until the result is released, even if retention deletes the
// files or the store is closed. The one exception is described at Revoked.
//
// The zero value is ready for use. Passing a result to another read releases it and reuses its
// memory, so a loop of reads does not allocate and needs only one Release at the end.
//
// A copy of a Result refers to the same messages, and releasing either releases both. Release may
// be called concurrently with itself; all other use needs the caller's synchronization.
type Result struct {
	Messages []StoredMessage

	lease lease
	// reusableBy is the Result that may reuse the array of Messages. Comparing addresses keeps two
	// copies of a result from reading into the same array. It is nil while messages are held,
	// because whichever copy releases them takes over the array.
	reusableBy *Result
}

// Release ends the lifetime of the messages' bytes. It empties Messages and sets the byte slices of
// its former elements to nil. Further calls do nothing, whether on r or on a copy of it, even if r
// has been reused since the copy was made.
func (r *Result) Release() {
	if h := r.lease.end(); h != nil {
		r.free(h)
	}
}

// CopyAndRelease copies the messages to ordinary Go memory and releases r, also if it fails. The
// copies belong to the caller and need no release.
//
// It returns all messages or none. The error is ErrRevoked if a log file was destroyed by force,
// ErrUnreadable if the disk failed, and ErrInvalidArgument if the messages were already released.
func (r *Result) CopyAndRelease() ([]StoredMessage, error) {
	if r.lease.holder == nil {
		return nil, nil
	}
	h := r.lease.end()
	if h == nil {
		return nil, errReleased
	}
	defer r.free(h)
	return h.copy(h.messages)
}

// Revoked reports whether a log file of the messages was destroyed by force, which happens when a
// deleted file is held for longer than the option destroyForceAfter. The bytes then read as zeros.
// Call it after reading them and before Release: if it is false, what was read is intact.
func (r *Result) Revoked() bool { return r.lease.revoked() }

// free empties r and frees h, the holder of its lease, which the caller has ended.
func (r *Result) free(h *holder) {
	r.Messages, r.reusableBy = h.messages[:0], r
	h.free()
}

// reset releases r and prepares it for a read.
func (r *Result) reset() {
	r.Release()
	if r.reusableBy != r {
		r.Messages = nil
	}
	r.Messages, r.lease, r.reusableBy = r.Messages[:0], lease{}, r
}

// next returns the place of the next message, which is too large to be passed by value on the hot
// path. The caller reads into it and then calls keep or discard.
func (r *Result) next() *StoredMessage {
	n := len(r.Messages)
	grown := append(r.Messages, StoredMessage{})
	if n == cap(r.Messages) {
		clear(r.Messages) // an earlier copy of r may still see the old array
	}
	r.Messages = grown[:n]
	if h := r.lease.holder; h != nil {
		h.messages = r.Messages
	}
	return &grown[n]
}

// keep adds the message that was read into next, and takes over the view of its bytes.
func (r *Result) keep(view segment.View) {
	if r.lease.holder == nil {
		r.lease, r.reusableBy = newLease(), nil
	}
	r.Messages = r.Messages[:len(r.Messages)+1]
	h := r.lease.holder
	h.views, h.messages = append(h.views, view), r.Messages
}

// discard releases the view of a message that is not returned to the caller.
func discard(m *StoredMessage, view segment.View) {
	m.dropBytes()
	view.Release()
}

var errReleased = fmt.Errorf("copy messages: %w: the result was already released", ErrInvalidArgument)

// A lease is the right to release the file references of one result. It may be copied freely: the
// first copy to end it advances the holder's generation, which invalidates all others for good.
type lease struct {
	holder     *holder // nil if nothing was held
	generation uint64
}

// A holder keeps the file references of one result at a time.
type holder struct {
	generation atomic.Uint64
	views      []segment.View
	messages   []StoredMessage // of a Result, whose own slice the caller can change
}

var holders = sync.Pool{New: func() any {
	return &holder{views: make([]segment.View, 0, rocketMQReads.cached.messages)}
}}

func newLease() lease {
	h := holders.Get().(*holder)
	return lease{h, h.generation.Load()}
}

// end returns the holder to exactly one caller, who must free it, and nil to all others.
func (l lease) end() *holder {
	// Loading first saves an atomic write in the common case of reuse after Release.
	if l.active() && l.holder.generation.CompareAndSwap(l.generation, l.generation+1) {
		return l.holder
	}
	return nil
}

func (l lease) active() bool { return l.holder != nil && l.holder.generation.Load() == l.generation }

func (l lease) revoked() bool { return l.active() && l.holder.checkRevoked() != nil }

// free releases the file references and returns h to the pool.
func (h *holder) free() {
	for i := range h.messages {
		h.messages[i].dropBytes()
	}
	for i := range h.views {
		h.views[i].Release()
	}
	h.views, h.messages = h.views[:0], nil
	holders.Put(h)
}

func (h *holder) checkRevoked() error {
	for i := range h.views {
		if h.views[i].Revoked() {
			return fmt.Errorf("copy message %d of %d: %w", i+1, len(h.views), ErrRevoked)
		}
	}
	return nil
}

// copy returns deep copies of messages, whose bytes are those of h's views.
func (h *holder) copy(messages []StoredMessage) ([]StoredMessage, error) {
	copies := make([]StoredMessage, len(messages))
	var err error
	for i := range copies {
		m, c := &messages[i], &copies[i]
		err = mmap.Guard(func() error {
			c.QueryIndex, c.bytes = m.QueryIndex, bytes.Clone(m.bytes)
			return message.DecodeInto(&c.Record, c.bytes)
		})
		if err != nil {
			err = fmt.Errorf("copy message at offset %d: %w: %w", m.PhysicalOffset, ErrUnreadable, err)
			break
		}
	}
	// A file is marked as revoked before its bytes change, so the check must follow the copy.
	if revoked := h.checkRevoked(); revoked != nil {
		return nil, revoked
	}
	if err != nil {
		return nil, err
	}
	return copies, nil
}
