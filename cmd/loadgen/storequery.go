package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"commitlab/engine/audit"
)

// storeQueryCommand finds messages in a store directory by key, queue offset or time.
type storeQueryCommand struct {
	Dir    string  `arg:"" help:"Store directory."`
	Topic  string  `required:"" help:"Topic of the messages."`
	Key    *string `xor:"by" required:"" placeholder:"KEY" help:"Find messages with this key or unique key, newest first."`
	Offset *int64  `xor:"by" required:"" placeholder:"N" help:"List the messages of a queue, starting at this queue offset."`
	Time   string  `xor:"by" required:"" help:"List the messages of a queue stored at or after this time, given as epoch milliseconds or as 2026-01-31T12:00:00Z."`
	Queue  int32   `placeholder:"ID" help:"Queue ID for --offset and --time."`
	Limit  int     `default:"32" help:"Maximum number of messages; 0 for no limit."`
	Body   bool    `help:"Also print each body: quoted and escaped as text, and in base64 as JSON."`
	Format string  `default:"text" enum:"text,json" help:"Output format: text, or json with one object per line."`
}

// Run prints one line for each message and each fault. It fails if there was a fault.
func (c *storeQueryCommand) Run(ctx context.Context, con console) error {
	if err := checkReadable(con, c.Dir); err != nil {
		return err
	}
	out := bufio.NewWriter(con.stdout)
	writeLine := lineWriter(out, c.Format)
	found := false
	var corruptErr error // returned at the end, so that a fault does not stop the query
	onResult := func(s fmt.Stringer) error {
		if _, isFault := s.(audit.FaultLine); isFault {
			corruptErr = errors.New("the store is corrupt, so messages may be missing; run `loadgen store verify`")
		}
		found = true
		return writeLine(s)
	}
	if err := c.find(ctx, onResult); err != nil {
		return errors.Join(err, corruptErr, out.Flush()) // still print the results so far
	}
	if !found {
		fmt.Fprintln(con.stderr, "no message found; `loadgen store stat` shows whether the queues or the index lag")
	}
	return errors.Join(corruptErr, out.Flush())
}

// find queries by key, queue offset or time, as the flags select, and calls onResult for each
// result.
func (c *storeQueryCommand) find(ctx context.Context, onResult func(fmt.Stringer) error) error {
	q := audit.Query{Topic: c.Topic, Limit: c.Limit, Body: c.Body}
	switch {
	case c.Key != nil:
		return q.ByKey(ctx, c.Dir, *c.Key, onResult)
	case c.Offset != nil:
		return q.ByOffset(ctx, c.Dir, c.Queue, *c.Offset, onResult)
	}
	ms, err := parseTime(c.Time)
	if err != nil {
		return usageError(err)
	}
	return q.ByTime(ctx, c.Dir, c.Queue, ms, onResult)
}

// parseTime parses epoch milliseconds or an RFC 3339 time, and returns epoch milliseconds.
func parseTime(text string) (ms int64, err error) {
	ms, err = strconv.ParseInt(text, 10, 64)
	if err == nil {
		return ms, nil
	}
	t, err := time.Parse(time.RFC3339, text)
	if err != nil {
		return 0, fmt.Errorf("--time %s: want epoch milliseconds, or a time like 2026-01-31T12:00:00Z", text)
	}
	return t.UnixMilli(), nil
}
