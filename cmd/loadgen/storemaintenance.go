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

// storeFiles holds the flags for a store directory and for the settings that cannot always be
// inferred from its files.
type storeFiles struct {
	Dir        string `arg:"" help:"Store directory (the one that contains commitlog)."`
	Format     string `default:"text" enum:"text,json" help:"Output format: text or json."`
	IndexSlots int    `help:"Number of hash slots per index file. Default: inferred from the files."`
	IndexItems int    `help:"Number of items per index file."`
}

// storeChange holds the flags shared by the commands that modify a store.
type storeChange struct {
	storeFiles
	DelayLevels string `help:"Delay levels of the store, such as '1s 5s 10s'. Needed only if the queue entry of a pending delayed message has been lost."`
	DryRun      bool   `help:"Print what the command would do, without changing anything."`
}

// offlineStore returns the closed store that the flags describe.
func (c *storeChange) offlineStore(con console) engine.Offline {
	o := engine.Options{
		DelayLevels: c.DelayLevels,
		IndexSlots:  c.IndexSlots,
		IndexItems:  c.IndexItems,
		Logger:      slog.New(slog.NewTextHandler(con.stderr, &slog.HandlerOptions{Level: slog.LevelWarn})),
	}
	return engine.Offline{Dir: c.Dir, Options: o, DryRun: c.DryRun}
}

// print writes the result of a maintenance command as JSON or text. The text starts with one of two
// verb phrases, such as "deleted" or, in a dry run, "would delete".
func (c *storeChange) print(out io.Writer, result any, pastVerb, dryRunVerb, details string) error {
	if c.Format == "json" {
		return writeJSON(out, result)
	}
	verb := pastVerb
	if c.DryRun {
		verb = dryRunVerb
	}
	_, err := fmt.Fprintf(out, "%s: %s\n", verb, details)
	return err
}

// withUsageHint turns an error into a usage error with a hint, if the user can fix it by changing
// the command line or closing the store. Other errors are returned unchanged.
func withUsageHint(err error) error {
	var locked *fsutil.LockedError
	switch {
	case errors.As(err, &locked):
		return usageError(fmt.Errorf("%w; close the store first (or use verify --even-locked to inspect an open store)",
			err))
	case errors.Is(err, engine.ErrDelayLevels):
		return usageError(fmt.Errorf("%w; pass the broker's messageDelayLevel as --delay-levels", err))
	case errors.Is(err, audit.ErrNoStore), errors.Is(err, audit.ErrOptions), errors.Is(err, engine.ErrTopic):
		return usageError(err)
	}
	return err
}

// storeDeleteExpiredCommand deletes the expired files of a closed store.
type storeDeleteExpiredCommand struct {
	storeChange
	OlderThan time.Duration `default:"72h" help:"Delete commit log files whose newest record is older than this. The last file is always kept."`
}

// Run deletes the expired files and prints how many were deleted, even if an error stopped it
// partway.
func (c *storeDeleteExpiredCommand) Run(ctx context.Context, con console) error {
	if c.OlderThan < time.Millisecond {
		return usageError(fmt.Errorf("--older-than %v: want at least 1ms", c.OlderThan))
	}
	store := c.offlineStore(con)
	store.Options.FileReserved = c.OlderThan
	deleted, err := store.DeleteExpired(ctx)
	if err != nil && deleted.Files == 0 {
		return withUsageHint(err)
	}
	details := fmt.Sprintf("%d commit log files, %d bytes", deleted.Files, deleted.Bytes)
	return errors.Join(err, c.print(con.stdout, deleted, "deleted", "would delete", details))
}

// storeDeleteTopicCommand deletes the consume queues of a topic.
type storeDeleteTopicCommand struct {
	storeChange
	Topic string `arg:"" help:"Topic to delete."`
}

// Run deletes the topic's consume queues and prints how many there were.
func (c *storeDeleteTopicCommand) Run(ctx context.Context, con console) error {
	queues, err := c.offlineStore(con).DeleteTopic(ctx, c.Topic)
	if err != nil {
		return withUsageHint(err)
	}
	what := fmt.Sprintf("%d queues of topic %s; its records are kept in the commit log until their files expire",
		queues, c.Topic)
	return c.print(con.stdout, map[string]any{"topic": c.Topic, "queues": queues}, "deleted", "would delete", what)
}

// storeRepairCommand rebuilds the consume queues and the index from the commit log.
type storeRepairCommand struct {
	storeChange
	IndexTags bool `help:"Also index message tags, as RocketMQ 5.4 and later do. Default: only if the old index has items for tags."`
}

// Run rebuilds the consume queues and the index, and prints the number of records in the commit
// log.
func (c *storeRepairCommand) Run(ctx context.Context, con console) error {
	store := c.offlineStore(con)
	store.Options.IndexTags = c.IndexTags
	r, err := store.Repair(ctx)
	if err != nil {
		return withUsageHint(err)
	}
	indexed := "keys but not tags (see --index-tags)"
	if r.IndexTags {
		indexed = "keys and tags"
	}
	what := fmt.Sprintf("consume queues and index of %d records; the index covers %s", r.Records, indexed)
	return c.print(con.stdout, r, "rebuilt", "would rebuild", what)
}
