package engine

import (
	"context"
	"fmt"
	"time"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/backpressure"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/putwait"
	"commitlab/engine/internal/retention"
	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
)

// A recordWriter appends prepared messages to the commit log, for Put and for the delivery of delayed
// messages. It is safe for concurrent use.
type recordWriter struct {
	Log       *commitlog.Log
	Admission *retention.Admission
	Reaper    *segment.Reaper
	Gate      *backpressure.Gate // nil if the caller waits for it, and needs no admission
	Waits     *putwait.Counters
	Limits    message.Limits
	SyncFlush bool // puts wait until the message is flushed
	// These limit the waits of a put without a context, before and after its append.
	AppendTimeout, FlushTimeout time.Duration
}

// noContext stands for the context of a put that has none, and is limited by the timeouts instead.
var noContext context.Context

// Put appends a prepared message. With SyncFlush it waits until the message is on disk, unless the
// message has the property WAIT=false.
func (w *recordWriter) Put(ctx context.Context, m *message.Message, plan *message.Plan) (commitlog.Position, error) {
	d := putwait.Deadline{Context: ctx, Timeout: w.AppendTimeout, Counters: w.Waits}
	defer d.Stop()
	var pos commitlog.Position
	err := w.admitAndAppend(&d, func() (err error) {
		pos, err = w.Log.Append(m, plan, &d)
		return err
	})
	if err != nil {
		return commitlog.Position{}, fmt.Errorf("put: %w", err)
	}
	if w.SyncFlush && !plan.NoWait {
		return pos, w.AwaitDurable(ctx, pos) // the message is stored even if the wait fails
	}
	return pos, nil
}

// AppendBatch appends prepared messages and returns the position of the first. It does not wait for a
// flush.
func (w *recordWriter) AppendBatch(
	ctx context.Context, batch []message.Message, plans []message.Plan,
) (first commitlog.Position, err error) {
	d := putwait.Deadline{Context: ctx, Timeout: w.AppendTimeout, Counters: w.Waits}
	defer d.Stop()
	err = w.admitAndAppend(&d, func() (err error) {
		first, err = w.Log.AppendBatch(batch, plans, &d)
		return err
	})
	return first, err
}

// admitAndAppend waits until a put is admitted, and calls appendRecords. Another program can fill
// the disk at any time. If the append finds no space, it is therefore retried for as long as
// retention frees files.
func (w *recordWriter) admitAndAppend(d *putwait.Deadline, appendRecords func() error) error {
	if err := w.admit(d); err != nil {
		return err
	}
	for {
		freedBefore := w.Reaper.FreedFiles()
		err := appendRecords()
		if err == nil {
			return nil
		}
		mayWaitForSpace := w.Gate != nil
		if !fsutil.IsDiskFull(err) || !mayWaitForSpace {
			return classify(err)
		}
		w.Admission.ReportNoSpace()
		if waitErr := w.Gate.Wait(d); waitErr != nil {
			return classify(waitErr)
		}
		if w.Reaper.FreedFiles() == freedBefore { // a retry would find no more space
			return classify(err)
		}
	}
}

// admit applies back-pressure: it waits until a put may append. It returns an error if the disk is
// full or the wait fails.
func (w *recordWriter) admit(d *putwait.Deadline) error {
	if w.Gate == nil { // the caller has done this
		return nil
	}
	if err := w.Admission.Rejection(); err != nil {
		return err
	}
	if err := w.Gate.Wait(d); err != nil {
		return classify(err)
	}
	return w.Admission.Rejection() // retention may have found nothing to delete during the wait
}

// AwaitDurable waits until the commit log is on disk up to the end of the given record.
func (w *recordWriter) AwaitDurable(ctx context.Context, last commitlog.Position) error {
	d := putwait.Deadline{Context: ctx, Timeout: w.FlushTimeout, Counters: w.Waits}
	if err := w.Log.WaitDurable(last.End(), d); err != nil {
		return fmt.Errorf("put at offset %d: %w", last.PhysicalOffset, classify(err))
	}
	return nil
}
