package engine

import (
	"context"
	"fmt"
	"time"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/retention"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/waits"
	"commitlab/engine/message"
)

// A logWriter appends prepared messages to the commit log, for Put and for the delivery of delayed
// messages. It is safe for concurrent use.
type logWriter struct {
	log      *commitlog.Log
	cleaner  *retention.Cleaner
	pressure *backPressure // nil if the caller waits for it
	waits    *waits.Counters
	limits   message.Limits
	durable  bool // puts wait until the message is flushed
	// These limit the waits of a put without a context, before and after its append.
	appendTimeout, flushTimeout time.Duration
}

// noContext stands for the context of a put that has none, and is limited by the timeouts instead.
var noContext context.Context

// admit returns nil when a put may append, and otherwise the reason why it is rejected.
func (w *logWriter) admit(d *segment.Deadline) error {
	if err := w.cleaner.Rejection(); err != nil || w.pressure == nil {
		return err
	}
	if err := w.pressure.wait(d); err != nil {
		return err
	}
	return w.cleaner.Rejection() // retention may have found nothing to delete during the wait
}

// write admits a put and calls its append function. Another program can fill the disk at any time.
// If the append finds no space, write therefore tries again for as long as retention frees some.
func (w *logWriter) write(d *segment.Deadline, appendRecords func() error) error {
	if err := w.admit(d); err != nil {
		return err
	}
	for {
		freed := w.cleaner.Reaper.FreedFiles()
		err := appendRecords()
		if err == nil {
			return nil
		}
		if !fsutil.IsDiskFull(err) || w.pressure == nil {
			return classify(err)
		}
		w.cleaner.ReportNoSpace()
		if err := w.pressure.wait(d); err != nil {
			return err
		}
		if w.cleaner.Reaper.FreedFiles() == freed {
			return classify(err)
		}
	}
}

// put appends a prepared message. With FlushSync it waits until the message is on disk, unless the
// message has the property WAIT=false.
func (w *logWriter) put(ctx context.Context, m *message.Message, plan *message.Plan) (PutResult, error) {
	d := segment.Deadline{Context: ctx, Timeout: w.appendTimeout, Counters: w.waits}
	defer d.Stop()
	var pos commitlog.Position
	err := w.write(&d, func() (err error) {
		pos, err = w.log.Append(m, plan, &d)
		return err
	})
	if err != nil {
		return PutResult{}, fmt.Errorf("put: %w", err)
	}
	if w.durable && !plan.NoWait {
		err = w.awaitDurable(ctx, PutResult(pos))
	}
	return PutResult(pos), err
}

// awaitDurable waits until the commit log is on disk up to the end of the given record.
func (w *logWriter) awaitDurable(ctx context.Context, last PutResult) error {
	d := segment.Deadline{Context: ctx, Timeout: w.flushTimeout, Counters: w.waits}
	if err := w.log.WaitDurable(last.End(), d); err != nil {
		return fmt.Errorf("put at offset %d: %w", last.PhysicalOffset, classify(err))
	}
	return nil
}
