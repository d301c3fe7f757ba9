package consumequeue

import (
	"errors"
	"fmt"
)

var (
	// ErrNotFound means that the queue has no message at the requested offset.
	ErrNotFound = errors.New("no entry at this queue offset")
	// ErrClosed means that the queue has been closed or destroyed.
	ErrClosed = errors.New("consume queue is closed")
	// errSyncFailed means that this or an earlier sync of the queue failed. The error is permanent,
	// because the kernel may have dropped the dirty pages, and a later sync could succeed without
	// writing them.
	errSyncFailed = errors.New("a sync of the consume queue failed; the queue is treated as not durable until the store is reopened")
	// ErrName means that no queue can have the given topic and queue id.
	ErrName = errors.New("invalid name of a consume queue")
	// errInvalid means that an entry or a queue offset is invalid.
	errInvalid = errors.New("invalid consume queue entry")
)

// A ConflictError reports that a queue already holds a different entry at the offset passed to Put.
// The commit log is authoritative, so the existing entry is corrupt.
type ConflictError struct {
	Dir         string // the queue's directory
	QueueOffset int64
	Have        Entry // the existing entry
	Want        Entry // the entry passed to Put
}

func (e *ConflictError) Error() string {
	return fmt.Sprintf("put to consume queue %s at offset %d: the existing entry is %+v, expected %+v",
		e.Dir, e.QueueOffset, e.Have, e.Want)
}

// A GapError reports that the offset passed to Put is beyond the end of the queue.
type GapError struct {
	Dir         string // the queue's directory
	QueueOffset int64  // the offset passed to Put
	Max         int64  // the offset that the queue expects next
}

func (e *GapError) Error() string {
	return fmt.Sprintf("put to consume queue %s: the next offset is %d, but the entry is for offset %d",
		e.Dir, e.Max, e.QueueOffset)
}

// ErrLost means that a queue entry that should exist reads as zeros. It must be rebuilt from the
// commit log.
var ErrLost = errors.New("queue entry is lost")
