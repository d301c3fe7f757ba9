package engine

import (
	"fmt"
	"time"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/message"
)

// A logWriter appends prepared messages to the commit log, for Put and for the delivery of delayed
// messages. It is safe for concurrent use.
type logWriter struct {
	log      *commitlog.Log
	limits   message.Limits
	durable  bool          // puts wait until the message is flushed
	timeout  time.Duration // how long a put waits for the flush
	disk     *diskWatch
	lag      *lagWatch
	pressure *backPressure
}

// check returns the reason why puts are rejected, or nil if they are accepted.
func (w *logWriter) check() error {
	if rejection := w.lag.rejection.Load(); rejection != nil {
		return *rejection
	}
	return w.disk.check()
}

// admit returns nil when a put may append, and otherwise the reason why it is rejected.
func (w *logWriter) admit() error {
	if err := w.check(); err != nil {
		return err
	}
	return w.pressure.wait()
}

// put appends a prepared message. With FlushSync it waits until the message is on disk, unless the
// message has the property WAIT=false.
func (w *logWriter) put(m *message.Message, plan *message.Plan) (PutResult, error) {
	if err := w.admit(); err != nil {
		return PutResult{}, fmt.Errorf("put: %w", err)
	}
	pos, err := w.log.Append(m, plan)
	if err != nil {
		return PutResult{}, fmt.Errorf("put: %w", classify(err))
	}
	if w.durable && !plan.NoWait {
		if err := w.awaitDurable(PutResult(pos)); err != nil {
			return PutResult(pos), err
		}
	}
	return PutResult(pos), nil
}

// awaitDurable waits until the commit log is on disk up to the end of the given record.
func (w *logWriter) awaitDurable(last PutResult) error {
	if err := w.log.WaitDurable(last.End(), w.timeout); err != nil {
		return fmt.Errorf("put at offset %d: %w", last.PhysicalOffset, classify(err))
	}
	return nil
}
