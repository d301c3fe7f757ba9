package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"text/tabwriter"
	"time"

	"commitlab/engine/audit"
)

// storeCommand is for the operator of a store directory. Its commands only read, or only
// delete what the log does not need or what can be built from it.
type storeCommand struct {
	Stat   storeStatCommand   `cmd:"" help:"Print sizes, offsets, times and lag of log, index and each consume queue. Changes nothing."`
	Query  storeQueryCommand  `cmd:"" help:"Find messages of a topic by key, or in a queue by offset or time. Changes nothing."`
	Verify storeVerifyCommand `cmd:"" help:"Audit a store that nobody has open: log, consume queues and index against each other. Changes nothing. Exit code 0: the store opens with every durable record, and opening repairs any fault listed. Exit code 1: it needs a repair, does not open, or has lost a durable record."`
	Dump   storeDumpCommand   `cmd:"" help:"Print records, units of consume queues, headers of index files and the checkpoint. Changes nothing."`

	DeleteExpired storeDeleteExpiredCommand `cmd:"" help:"Delete expired files of the commit log, and what points to them, of a store that nobody has open."`
	DeleteTopic   storeDeleteTopicCommand   `cmd:"" help:"Delete the consume queues of a topic, of a store that nobody has open."`
	Repair        storeRepairCommand        `cmd:"" help:"Build consume queues and index anew from the records of the commit log, which stay as they are, of a store that nobody has open."`
}

// storeVerifyCommand audits a store.
type storeVerifyCommand struct {
	storeFiles
	EvenLocked bool `help:"Go on when a process has the store open; what it changes meanwhile looks like damage."`
}

// Run prints the report. A fault that the next Open does not repair makes it exit with 1, a
// directory that cannot be audited with 2.
func (c *storeVerifyCommand) Run(ctx context.Context, con console) error {
	r, err := audit.Verify(ctx, c.Dir, audit.Options{
		IndexSlots: c.IndexSlots, IndexItems: c.IndexItems, EvenLocked: c.EvenLocked,
	})
	if err != nil {
		return refusal(err)
	}
	if c.Format == "json" {
		err = encode(con.stdout, r)
	} else {
		err = con.text(func(w io.Writer) error { return printAudit(w, r) })
	}
	switch {
	case err == nil && r.Severity == audit.Fatal:
		return fmt.Errorf("%s: %d faults; the store does not open, or has lost a durable record", c.Dir, r.FaultCount)
	case err == nil && r.Severity == audit.Rebuildable:
		return fmt.Errorf("%s: %d faults; no record is lost, and loadgen store repair rebuilds the queues and the index", c.Dir, r.FaultCount)
	}
	return err
}

func printAudit(out io.Writer, r *audit.Report) error {
	l, q, x := r.CommitLog, r.Queues, r.Index
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(w, "commit log\t%d files, %d records, %d of them damaged, offsets %d to %d, last stored %s\n",
		l.Files, l.Records, l.Damaged, l.Min, l.End, timeOf(l.LastStoreMs))
	fmt.Fprintf(w, "consume queues\t%d queues, %d files, %d units: %d live, %d expired, %d pre-fill; up to offset %d\n",
		q.Queues, q.Files, q.Entries, q.Live, q.Expired, q.Prefill, q.PhysicalEnd)
	fmt.Fprintf(w, "index\t%d files, %d items: %d live, %d of tags, %d expired, for %d keys; last record at offset %d; files of %d slots, %d items\n",
		x.Files, x.Items, x.Live, x.Tags, x.Expired, x.Keys, x.PhysicalEnd, x.FileSlots, x.FileItems)
	if q.Untimed > 0 {
		fmt.Fprintf(w, "note\t%d units of delayed messages have no time of delivery, as after a recovery by RocketMQ 4.9\n", q.Untimed)
	}
	if c := r.State.Checkpoint; c != nil {
		fmt.Fprintf(w, "checkpoint\tcommit log %s, consume queues %s, index %s\n", timeOf(c.CommitLogMs), timeOf(c.ConsumeQueueMs), timeOf(c.IndexMs))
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
		fmt.Fprintln(w, "clean once opened: recovery repairs these faults and loses no durable record")
	}
	return w.Flush()
}

// timeOf writes a time of the store, epoch ms, in UTC.
func timeOf(ms int64) string {
	if ms == 0 {
		return "never"
	}
	return time.UnixMilli(ms).UTC().Format("2006-01-02T15:04:05.000Z")
}

// storeDumpCommand prints what a store holds.
type storeDumpCommand struct {
	Dir    string   `arg:"" predictor:"dir" help:"Directory of the store."`
	What   []string `default:"records" enum:"records,units,index,checkpoint" help:"Any of records, units, index, checkpoint, separated by commas."`
	From   int64    `help:"Leave out what lies in the log before this offset, or points there."`
	Limit  int      `help:"Lines of each kind; 0: all."`
	Format string   `default:"text" enum:"text,json" help:"text, or json: one object on each line."`
}

// Run prints one line for each thing.
func (c *storeDumpCommand) Run(ctx context.Context, con console) error {
	if err := audit.CheckStore(c.Dir); err != nil {
		return usage(err)
	}
	if c.From < 0 || c.Limit < 0 {
		return usage(fmt.Errorf("--from %d and --limit %d: neither may be negative", c.From, c.Limit))
	}
	if err := warnUnsupported(con, c.Dir); err != nil {
		return err
	}
	out := bufio.NewWriter(con.stdout)
	line := lines(out, c.Format)
	d := audit.Dump{From: c.From, Limit: c.Limit}
	for _, kind := range []struct {
		name string
		dump func() error
	}{
		{"checkpoint", func() error { return d.Checkpoint(c.Dir, line) }},
		{"records", func() error { return d.Records(ctx, c.Dir, line) }},
		{"units", func() error { return d.Entries(ctx, c.Dir, line) }},
		{"index", func() error { return d.Index(c.Dir, line) }},
	} {
		if !slices.Contains(c.What, kind.name) {
			continue
		}
		if err := kind.dump(); err != nil {
			return errors.Join(err, out.Flush())
		}
	}
	return out.Flush()
}
