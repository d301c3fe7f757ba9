package putwait

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// ErrOverloaded means that an append has stopped waiting, and has stored nothing.
var ErrOverloaded = errors.New("the store is overloaded, and nothing was stored")

// A Deadline ends and counts the waits of one append. It costs nothing unless the append has to
// wait. A nil Deadline does neither. It is not safe for concurrent use.
type Deadline struct {
	Context  context.Context // the caller's; may be nil
	Timeout  time.Duration   // applies without a Context, from the first wait on
	Counters *Counters       // may be nil

	expired chan struct{}
	timer   *time.Timer
}

// Done returns a channel that is closed when the append must stop waiting. Without a Context, the
// first call starts the timeout. A nil Deadline returns a nil channel, which blocks forever.
func (d *Deadline) Done() <-chan struct{} {
	switch {
	case d == nil:
		return nil
	case d.Context != nil:
		return d.Context.Done()
	case d.timer == nil:
		expired := make(chan struct{})
		d.expired = expired
		d.timer = time.AfterFunc(d.Timeout, func() { close(expired) })
	}
	return d.expired
}

// Err returns the error of an append that was waiting for something when Done was closed.
func (d *Deadline) Err(waitedFor Cause) error {
	if d.Context != nil {
		return fmt.Errorf("%w: wait for %s: %w", ErrOverloaded, waitedFor, ContextErr(d.Context))
	}
	return fmt.Errorf("%w: still waiting for %s after %v", ErrOverloaded, waitedFor, d.Timeout)
}

// ContextErr returns an error that wraps ctx.Err(), or nil if ctx is not done. A cause of ctx appears
// only in the text. It can be any error, and would otherwise be mistaken for the store's own.
func ContextErr(ctx context.Context) error {
	err := ctx.Err()
	if err == nil {
		return nil
	}
	if cause := context.Cause(ctx); cause != err {
		return fmt.Errorf("%w (%v)", err, cause)
	}
	return err
}

// RecordWait counts a wait that began at the given time and ends now.
func (d *Deadline) RecordWait(cause Cause, began time.Time) {
	if d != nil && d.Counters != nil {
		d.Counters[cause].AddSince(began)
	}
}

// Stop releases the timer, if there was a wait.
func (d *Deadline) Stop() {
	if d.timer != nil {
		d.timer.Stop()
	}
}
