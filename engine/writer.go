package engine

import (
	"context"
	"fmt"
	"slices"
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

// Put appends prepared messages as one batch, and returns the position of the first. With SyncFlush it
// waits until they are on disk, unless all have the property WAIT=false. If only that wait fails, it
// returns the position with the error.
func (w *recordWriter) Put(ctx context.Context, batch []message.Message, plans []message.Plan) (commitlog.Position, error) {
	d := putwait.Deadline{Context: ctx, Timeout: w.AppendTimeout, Counters: w.Waits}
	defer d.Stop()
	first, err := w.admitAndAppend(batch, plans, &d)
	if err != nil {
		return commitlog.Position{}, fmt.Errorf("put: %w", err)
	}
	if !w.SyncFlush || !slices.ContainsFunc(plans, func(p message.Plan) bool { return !p.NoWait }) {
		return first, nil
	}
	last := first
	for i := 1; i < len(plans); i++ {
		last = last.Next(plans[i].Size)
	}
	return first, w.AwaitDurable(ctx, last)
}

// admitAndAppend waits until a put is admitted, and appends its records. Another program can fill
// the disk at any time. If the append finds no space, it is therefore retried for as long as
// retention frees files.
func (w *recordWriter) admitAndAppend(
	batch []message.Message, plans []message.Plan, d *putwait.Deadline,
) (first commitlog.Position, err error) {
	if err := w.admit(d); err != nil {
		return first, err
	}
	for {
		freedBefore := w.Reaper.FreedFiles()
		if first, err = w.Log.Append(batch, plans, d); err == nil {
			return first, nil
		}
		mayWaitForSpace := w.Gate != nil
		if !fsutil.IsDiskFull(err) || !mayWaitForSpace {
			return first, classify(err)
		}
		w.Admission.ReportNoSpace()
		if waitErr := w.Gate.Wait(d); waitErr != nil {
			return first, classify(waitErr)
		}
		if w.Reaper.FreedFiles() == freedBefore { // a retry would find no more space
			return first, classify(err)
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
