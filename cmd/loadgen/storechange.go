package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"time"

	"commitlab/engine"
	"commitlab/engine/audit"
	"commitlab/engine/fsutil"
)

// storeFiles names a store and what its files alone do not always show.
type storeFiles struct {
	Dir         string `arg:"" predictor:"dir" help:"Directory of the store, the one with commitlog in it."`
	Format      string `default:"text" enum:"text,json" help:"text or json."`
	IndexSlots  int    `help:"Slots of an index file. Default: found out from the files."`
	IndexItems  int    `help:"Items of an index file."`
	DelayLevels string `help:"Delay levels of the store, like '1s 5s 10s'. Needed only if the queue entry of a waiting delayed message is lost."`
}

// storeChange is what the commands that change a store have in common.
type storeChange struct {
	storeFiles
	DryRun bool `help:"Print what the command would do, and change nothing."`
}

// store returns the store that the flags describe.
func (c *storeChange) store(con console) engine.Offline {
	o := engine.Options{DelayLevels: c.DelayLevels, Logger: slog.New(slog.NewTextHandler(con.stderr, &slog.HandlerOptions{Level: slog.LevelWarn}))}
	o.IndexSlots, o.IndexItems = c.IndexSlots, c.IndexItems
	return engine.Offline{Dir: c.Dir, Options: o, DryRun: c.DryRun}
}

// print writes a result in the requested format. The text begins with did, or in a dry run with
// would.
func (c *storeChange) print(out io.Writer, result any, did, would, text string, values ...any) error {
	if c.Format == "json" {
		return encode(out, result)
	}
	if c.DryRun {
		did = would
	}
	_, err := fmt.Fprintf(out, "%s: %s\n", did, fmt.Sprintf(text, values...))
	return err
}

// refusal gives errors by which a directory is refused the exit code of a wrong call.
func refusal(err error) error {
	var locked *fsutil.LockedError
	switch {
	case errors.As(err, &locked):
		return usage(fmt.Errorf("%w; close the store first (verify also looks at it with --even-locked)", err))
	case errors.Is(err, engine.ErrDelayLevels):
		return usage(fmt.Errorf("%w; pass the broker's messageDelayLevel as --delay-levels", err))
	case errors.Is(err, audit.ErrNoStore), errors.Is(err, audit.ErrOptions), errors.Is(err, engine.ErrTopic):
		return usage(err)
	}
	return err
}

// storeDeleteExpiredCommand deletes expired files.
type storeDeleteExpiredCommand struct {
	storeChange
	OlderThan time.Duration `default:"72h" help:"Delete a file of the commit log if its newest record is older. The last file is always kept."`
}

// Run deletes the files and prints how much that was, also after an error on the way.
func (c *storeDeleteExpiredCommand) Run(ctx context.Context, con console) error {
	if c.OlderThan < time.Millisecond {
		return usage(fmt.Errorf("--older-than %v: want at least 1ms", c.OlderThan))
	}
	store := c.store(con)
	store.Options.FileReservedMs = c.OlderThan.Milliseconds()
	d, err := store.DeleteExpired(ctx)
	if err != nil && d.Files == 0 {
		return refusal(err)
	}
	return errors.Join(err, c.print(con.stdout, d, "deleted", "would delete", "%d files of the commit log, %d bytes", d.Files, d.Bytes))
}

// storeDeleteTopicCommand deletes the queues of a topic.
type storeDeleteTopicCommand struct {
	storeChange
	Topic string `arg:"" help:"The topic."`
}

// Run deletes the queues and prints how many there were.
func (c *storeDeleteTopicCommand) Run(ctx context.Context, con console) error {
	queues, err := c.store(con).DeleteTopic(ctx, c.Topic)
	if err != nil {
		return refusal(err)
	}
	return c.print(con.stdout, map[string]any{"topic": c.Topic, "queues": queues}, "deleted", "would delete",
		"%d queues of topic %s; its records are kept in the commit log until their files expire", queues, c.Topic)
}

// storeRepairCommand rebuilds the queues and the index.
type storeRepairCommand struct {
	storeChange
	IndexTags bool `help:"Enter tags into the index as well, as RocketMQ does since 5.4."`
}

// Run repairs the store and prints how many records it has.
func (c *storeRepairCommand) Run(ctx context.Context, con console) error {
	store := c.store(con)
	if c.IndexTags {
		store.Options.IndexTags = engine.On
	}
	r, err := store.Repair(ctx)
	if err != nil {
		return refusal(err)
	}
	return c.print(con.stdout, r, "rebuilt", "would rebuild", "consume queues and index of %d records", r.Records)
}
