package engine

import (
	"bytes"
	"slices"
	"sync/atomic"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/message"
)

// A StoredMessage is a message that was read from the store. The embedded [message.Record] has its
// fields, such as Topic, Body, Properties, QueueOffset, PhysicalOffset and StoreTimestamp.
//
// It is a copy, so the caller may change it. The store reuses its byte slices (Topic, Body, Properties and
// Bytes) once a handler of [Store.Consume] has returned, or its [Result] is passed to another read. Messages
// from Clone, [Store.Follow] and [Store.At] belong to the caller for good.
type StoredMessage struct {
	message.Record
	// QueryIndex is the position, among the queries passed to [Store.Query], of the query that
	// found the message. It is 0 for other reads.
	QueryIndex int

	bytes []byte
}

// Bytes returns the message's whole record, as it is encoded in the commit log. Topic, Body and Properties
// are parts of it.
func (m *StoredMessage) Bytes() []byte { return m.bytes }

// Clone returns a copy of m, with any changes, that shares no memory with it.
func (m *StoredMessage) Clone() *StoredMessage {
	clone := *m
	clone.bytes = slices.Clip(bytes.Clone(m.bytes))
	parts, _ := message.Decode(clone.bytes) // if the caller has made it invalid, the fields are copied separately
	clone.Topic = reuseOrClone(parts.Topic, m.Topic)
	clone.Body = reuseOrClone(parts.Body, m.Body)
	clone.Properties = reuseOrClone(parts.Properties, m.Properties)
	return &clone
}

// reuseOrClone returns a copy of field. That is candidate, unless their bytes differ.
func reuseOrClone(candidate, field []byte) []byte {
	if bytes.Equal(candidate, field) {
		return candidate
	}
	return bytes.Clone(field)
}

// A Result holds the messages that [Store.Get] or [Store.Query] has read. They are copies in the result's
// own memory, so they hold no file, and stay valid after retention has deleted them or the store is closed.
//
// The zero value is ready for use. Passing a result to another read overwrites its messages, so a loop of
// reads does not allocate. Use [StoredMessage.Clone] to keep one beyond that. A copy of a Result refers to
// the same messages.
type Result struct {
	Messages []StoredMessage

	// owner is the one Result that may reuse slots and records. This keeps two copies of a Result from
	// reading into the same memory.
	owner   *Result
	slots   []StoredMessage // the array of Messages, which the caller may change
	records commitlog.Buffer
	// released is 1 after Release. It is no atomic.Bool, because a Result may be copied.
	released uint32
}

// Release empties Messages. Calling it is optional. It may be called concurrently with itself.
func (r *Result) Release() {
	if atomic.SwapUint32(&r.released, 1) == 0 {
		r.Messages = r.Messages[:0]
	}
}

// CopyAndRelease returns a clone of each message, and releases r. The error is always nil.
func (r *Result) CopyAndRelease() ([]StoredMessage, error) {
	defer r.Release()
	clones := slices.Grow([]StoredMessage(nil), len(r.Messages))
	for i := range r.Messages {
		clones = append(clones, *r.Messages[i].Clone())
	}
	return clones, nil
}

// Revoked returns false.
//
// Deprecated: The store cannot take a message away from its reader.
func (r *Result) Revoked() bool { return false }

// reset empties r for another read.
func (r *Result) reset() {
	if r.owner != r {
		*r = Result{owner: r}
	}
	r.Messages, r.released = r.slots[:0], 0
	r.records.Reset()
}

// nextSlot returns a slot for the next message, just past the end of r.Messages. The caller
// decodes a record directly into the slot, which avoids copying the large struct. The message
// becomes part of r only if the caller then calls keepSlot.
func (r *Result) nextSlot() *StoredMessage {
	n := len(r.Messages)
	if n == cap(r.Messages) {
		r.growSlots(1)
	}
	return &r.Messages[:n+1][n]
}

// growSlots makes room for n more messages.
func (r *Result) growSlots(n int) {
	r.Messages = slices.Grow(r.Messages, n)
	r.slots = r.Messages
}

// keepSlot adds to r.Messages the message that the caller has just read into r.nextSlot.
func (r *Result) keepSlot() { r.Messages = r.Messages[:len(r.Messages)+1] }
