package main

import (
	"context"
	"fmt"
	"io"
	"text/tabwriter"

	"commitlab/engine/audit"
)

// storeVerifyCommand checks a store directory for consistency.
type storeVerifyCommand struct {
	storeFiles
	EvenLocked bool `help:"Verify the store even if a process has it open. Concurrent changes may be reported as corruption."`
}

// Run prints the audit report. The exit code is 1 if there is a fault that opening the store would
// not repair, and 2 if the directory cannot be audited.
func (c *storeVerifyCommand) Run(ctx context.Context, con console) error {
	r, err := audit.Verify(ctx, c.Dir, audit.Options{
		IndexSlots: c.IndexSlots, IndexItems: c.IndexItems, EvenLocked: c.EvenLocked,
	})
	if err != nil {
		return withUsageHint(err)
	}
	if c.Format == "json" {
		err = writeJSON(con.stdout, r)
	} else {
		err = con.printWrapped(func(w io.Writer) error { return printAudit(w, r) })
	}
	if err != nil {
		return err
	}
	switch r.Severity {
	case audit.Fatal:
		return fmt.Errorf("%s: %d faults; the store cannot be opened or has lost a durable record", c.Dir, r.FaultCount)
	case audit.Unchecked:
		return fmt.Errorf("%s: the store uses RocketMQ features whose files cannot be checked; the other files show no lost record",
			c.Dir)
	case audit.Rebuildable:
		return fmt.Errorf("%s: %d faults; no record is lost; run loadgen store repair to rebuild the queues and the index",
			c.Dir, r.FaultCount)
	}
	return nil
}

// printAudit prints the totals for each part of a store, the notes and the faults. A last line says
// if the store is clean, or if opening it will repair the faults.
func printAudit(out io.Writer, r *audit.Report) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	log := r.CommitLog
	fmt.Fprintf(w, "commit log\t%d files, %d records (%d corrupt), offsets %d to %d, last record stored %s\n",
		log.Files, log.Records, log.Corrupt, log.Min, log.End, formatTime(log.LastStoreMs))
	q := r.Queues
	fmt.Fprintf(w, "consume queues\t%d queues, %d files, %d entries: %d live, %d expired, %d pre-fill; up to log offset %d\n",
		q.Queues, q.Files, q.Entries, q.Live, q.Expired, q.Prefill, q.PhysicalEnd)
	index := r.Index
	fmt.Fprintf(w, "index\t%d files, %d items: %d live, %d for tags, %d expired; %d keys; last record at offset %d; %d slots and %d items per file\n",
		index.Files, index.Items, index.Live, index.Tags, index.Expired,
		index.Keys, index.PhysicalEnd, index.FileSlots, index.FileItems)
	if q.Untimed > 0 {
		fmt.Fprintf(w, "note\t%d queue entries of delayed messages have no delivery time, which is expected after a recovery by RocketMQ 4.9\n",
			q.Untimed)
	}
	if c := r.State.Checkpoint; c != nil {
		fmt.Fprintf(w, "checkpoint\tcommit log %s, consume queues %s, index %s\n",
			formatTime(c.CommitLogMs), formatTime(c.ConsumeQueueMs), formatTime(c.IndexMs))
	}
	for _, n := range r.Notes {
		fmt.Fprintf(w, "note\t%s\n", n)
	}
	for _, f := range r.Faults {
		fmt.Fprintf(w, "FAULT\t%s: %s\n", f.Severity, f)
	}
	if more := r.FaultCount - len(r.Faults); more > 0 {
		fmt.Fprintf(w, "FAULT\t%d more\n", more)
	}
	if r.Clean() {
		fmt.Fprintln(w, "clean")
	} else if r.Severity == audit.Recoverable {
		fmt.Fprintln(w, "opening the store will repair these faults without losing any durable record")
	}
	return w.Flush()
}
