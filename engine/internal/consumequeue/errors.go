package consumequeue

import (
	"errors"
	"fmt"
)

var (
	// ErrNotFound: the queue has no unit of a message at this offset.
	ErrNotFound = errors.New("no unit at this queue offset")
	// ErrClosed: the queue was closed or destroyed.
	ErrClosed = errors.New("consume queue is closed")
	// ErrSyncFailed: a sync of the queue failed, this one or an earlier one. What was not
	// durable then may be lost, and a later sync of this process may succeed without it.
	ErrSyncFailed = errors.New("a sync of the consume queue failed: it counts as not durable until the store is opened again")
	// ErrEntry: a queue cannot hold this unit, or has no place at this queue offset.
	ErrEntry = errors.New("not a unit of a consume queue")
)

// A ConflictError is returned where the queue holds another unit than the one to be put.
// The log is right, so the queue is damaged there.
type ConflictError struct {
	Dir         string // of the queue
	QueueOffset int64
	Have        Entry // in the queue
	Want        Entry // that was to be put
}

func (e *ConflictError) Error() string {
	return fmt.Sprintf("put to consume queue %s at offset %d: it holds %+v, expected %+v", e.Dir, e.QueueOffset, e.Have, e.Want)
}

// A GapError is returned for a unit to be put behind the end of its queue.
type GapError struct {
	Dir         string // of the queue
	QueueOffset int64  // of the unit
	Max         int64  // where the next unit has to go
}

func (e *GapError) Error() string {
	return fmt.Sprintf("put to consume queue %s: it ends at offset %d, got a unit for offset %d", e.Dir, e.Max, e.QueueOffset)
}

// ErrLost means that an entry between Min and Max reads as zeros, and must be rebuilt from the log.
var ErrLost = errors.New("queue entry is lost")
