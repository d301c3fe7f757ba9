package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"commitlab/bench/report"
	"commitlab/engine"
	"commitlab/engine/audit"
)

// storeStatCommand sums up a store.
type storeStatCommand struct {
	Dir    string `arg:"" predictor:"dir" help:"Directory of the store."`
	Topic  string `help:"Show the queues of this topic only."`
	Format string `default:"text" enum:"text,json" help:"text or json."`
}

// Run prints the sums and a line for each queue.
func (c *storeStatCommand) Run(ctx context.Context, con console) error {
	s, err := audit.ReadStat(ctx, c.Dir)
	if errors.Is(err, audit.ErrNoStore) {
		return usage(err)
	}
	if err != nil {
		return err
	}
	printSkipped(con, s.State.Unsupported)
	if c.Topic != "" {
		kept := s.Queues[:0]
		for _, q := range s.Queues {
			if q.Topic == c.Topic {
				kept = append(kept, q)
			}
		}
		s.Queues = kept
	}
	if c.Format == "json" {
		return encode(con.stdout, s)
	}
	return con.text(func(w io.Writer) error { return printStat(w, s) })
}

// warnUnsupported says which parts of a store a read-only command skips.
func warnUnsupported(con console, dir string) error {
	unsupported, err := audit.Unsupported(dir)
	printSkipped(con, unsupported)
	return err
}

func printSkipped(con console, unsupported []*engine.UnsupportedError) {
	for _, u := range unsupported {
		fmt.Fprintf(con.stderr, "skipped, %v\n", u)
	}
}

func printStat(out io.Writer, s *audit.Stat) error {
	l, x := s.CommitLog, s.Index
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(w, "commit log\t%d files, %d bytes, offsets %d to %d, stored %s to %s\n", l.Files, l.Bytes, l.Min, l.End, timeOf(l.FirstStoreMs), timeOf(l.LastStoreMs))
	fmt.Fprintf(w, "index\t%d files, %d bytes, %d items, last record at offset %d\n", x.Files, x.Bytes, x.Items, x.End)
	switch {
	case s.State.LockedBy != nil:
		fmt.Fprintf(w, "state\topen, by process %d\n", *s.State.LockedBy)
	case s.State.Abort:
		fmt.Fprintf(w, "state\tnot closed in order\n")
	default:
		fmt.Fprintf(w, "state\tclosed\n")
	}
	if err := w.Flush(); err != nil {
		return err
	}
	var queues [][]string
	for _, q := range s.Queues {
		queues = append(queues, []string{
			fmt.Sprintf("%s/%d", q.Topic, q.QueueID), fmt.Sprint(q.Min), fmt.Sprint(q.Next), fmt.Sprint(q.Lag), fmt.Sprint(q.Bytes),
			secondOf(q.FirstStoreMs), secondOf(q.LastStoreMs),
		})
	}
	report.Tabulate(out, "Queues", []string{"queue", "first", "next", "lag", "bytes", "first stored", "last stored"}, queues)
	return nil
}

// secondOf writes a time of the store without its milliseconds.
func secondOf(ms int64) string {
	return strings.Replace(timeOf(ms-ms%1000), ".000Z", "Z", 1)
}

// encode writes a result as indented JSON.
func encode(out io.Writer, v any) error {
	e := json.NewEncoder(out)
	e.SetIndent("", "  ")
	return e.Encode(v)
}

// storeQueryCommand finds messages.
type storeQueryCommand struct {
	Dir    string `arg:"" predictor:"dir" help:"Directory of the store."`
	Topic  string `required:"" help:"Topic of the messages."`
	Key    string `xor:"by" required:"" placeholder:"KEY" help:"Messages with this key or unique key, the newest first."`
	Offset *int64 `xor:"by" required:"" placeholder:"N" help:"Messages of the queue from this queue offset on."`
	Time   string `xor:"by" required:"" help:"Messages of the queue that were stored then or later: epoch milliseconds, or like 2026-01-31T12:00:00Z."`
	Queue  int32  `help:"Number of the queue, with --offset and --time."`
	Limit  int    `default:"32" help:"Messages at most; 0: all."`
	Format string `default:"text" enum:"text,json" help:"text, or json: one object on each line."`
}

// Run prints one line for each message.
func (c *storeQueryCommand) Run(ctx context.Context, con console) error {
	if err := audit.CheckStore(c.Dir); err != nil {
		return usage(err)
	}
	if err := warnUnsupported(con, c.Dir); err != nil {
		return err
	}
	out := bufio.NewWriter(con.stdout)
	q, write, found := audit.Query{Topic: c.Topic, Limit: c.Limit}, lines(out, c.Format), false
	line := func(s fmt.Stringer) error {
		found = true
		return write(s)
	}
	var err error
	switch {
	case c.Key != "":
		err = q.ByKey(ctx, c.Dir, c.Key, line)
	case c.Offset != nil:
		err = q.ByOffset(ctx, c.Dir, c.Queue, *c.Offset, line)
	default:
		var ms int64
		if ms, err = parseTime(c.Time); err != nil {
			return usage(err)
		}
		err = q.ByTime(ctx, c.Dir, c.Queue, ms, line)
	}
	if err == nil && !found {
		fmt.Fprintln(con.stderr, "no message found")
	}
	return errors.Join(err, out.Flush())
}

// lines returns what writes one line for each thing, in a format.
func lines(out io.Writer, format string) func(fmt.Stringer) error {
	if format == "json" {
		e := json.NewEncoder(out)
		return func(s fmt.Stringer) error { return e.Encode(s) }
	}
	return func(s fmt.Stringer) error {
		_, err := fmt.Fprintln(out, s)
		return err
	}
}

// parseTime reads a time of the store, as epoch milliseconds or as timeOf writes it.
func parseTime(text string) (ms int64, err error) {
	if ms, err = strconv.ParseInt(text, 10, 64); err == nil {
		return ms, nil
	}
	t, err := time.Parse(time.RFC3339, text)
	if err != nil {
		return 0, fmt.Errorf("--time %s: want epoch milliseconds, or a time like 2026-01-31T12:00:00Z", text)
	}
	return t.UnixMilli(), nil
}
