package engine

import (
	"errors"
	"fmt"
)

// A HandlerError is returned by [Store.Consume], as a pointer, if its handler has failed.
//
// [errors.Is] and [errors.As] find Err and what it wraps, except the errors by which Consume reports faults
// of its own queue. For example, a [MissedError] from the handler's read of another queue is only in Err, so
// that nobody moves this consumer to that queue's offset.
type HandlerError struct {
	QueueOffset int64 // of the message, which comes again in the next call
	Err         error // as the handler returned it

	closing bool // the consumer's store was closing, so ErrClosing is true of it too
}

func (e *HandlerError) Error() string {
	return fmt.Sprintf("the handler has failed at message %d: %v", e.QueueOffset, e.Err)
}

// Is implements [errors.Is].
func (e *HandlerError) Is(target error) bool {
	switch target {
	case ErrConsumerRunning, ErrInvalidArgument, ErrUnreadable, ErrDispatchBehind, ErrDispatchStopped:
		return false
	case ErrClosing:
		return e.closing && errors.Is(e.Err, target)
	}
	return errors.Is(e.Err, target)
}

// As implements [errors.As].
func (e *HandlerError) As(target any) bool {
	switch target.(type) {
	case **MissedError, **CorruptionError:
		return false
	}
	return errors.As(e.Err, target)
}
