package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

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
	case errors.Is(err, engine.ErrLostOrDeleted):
		return usageError(fmt.Errorf("%w; pass the option as --on-missing-queue", err))
	case errors.Is(err, audit.ErrNoStore), errors.Is(err, audit.ErrOptions):
		return usageError(err)
	}
	return err
}

// storeRepairCommand rebuilds the consume queues and the index from the commit log.
type storeRepairCommand struct {
	storeFiles
	DelayLevels    string                    `help:"Delay levels of the store, such as '1s 5s 10s'. Needed if delayed messages are waiting and the store remembers no levels, because their delivery times are computed again."`
	IndexTags      bool                      `help:"Also index message tags, as RocketMQ 5.4 and later do."`
	OnMissingQueue engine.MissingQueuePolicy `default:"reject" enum:"reject,rebuild,delete" help:"What to do with a queue that is either lost or was deleted by RocketMQ: reject, rebuild or delete. Rebuild also brings back the topics that were taken for deleted by RocketMQ."`
}

// Run rebuilds the consume queues and the index, and prints the number of records in the commit
// log.
func (c *storeRepairCommand) Run(ctx context.Context, con console) error {
	records, err := engine.Repair(ctx, c.Dir, engine.Options{
		DelayLevels:    c.DelayLevels,
		IndexSlots:     c.IndexSlots,
		IndexItems:     c.IndexItems,
		IndexTags:      c.IndexTags,
		OnMissingQueue: c.OnMissingQueue,
		Logger:         slog.New(slog.NewTextHandler(con.stderr, &slog.HandlerOptions{Level: slog.LevelWarn})),
	})
	if err != nil {
		return withUsageHint(err)
	}
	if c.Format == "json" {
		return writeJSON(con.stdout, map[string]any{"records": records, "indexTags": c.IndexTags})
	}
	indexed := "keys but not tags, unless the store remembers other options (see --index-tags)"
	if c.IndexTags {
		indexed = "keys and tags"
	}
	_, err = fmt.Fprintf(con.stdout, "rebuilt: consume queues and index of %d records; the index covers %s\n",
		records, indexed)
	return err
}
