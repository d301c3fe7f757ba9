package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"slices"

	"commitlab/engine/audit"
)

// storeDumpCommand prints the contents of a store's files.
type storeDumpCommand struct {
	Dir    string   `arg:"" help:"Store directory."`
	What   []string `default:"records" enum:"records,entries,index,checkpoint" help:"Comma-separated parts to print: records, entries, index, checkpoint."`
	From   int64    `placeholder:"OFFSET" help:"Skip records before this commit log offset, and entries that refer to them."`
	Limit  int      `help:"Maximum number of lines for each part; 0 for no limit."`
	Format string   `default:"text" enum:"text,json" help:"Output format: text, or json with one object per line."`
}

// Run prints one line for each record, queue entry, index file or checkpoint.
func (c *storeDumpCommand) Run(ctx context.Context, con console) error {
	if c.From < 0 || c.Limit < 0 {
		return usageError(fmt.Errorf("--from %d and --limit %d: neither may be negative", c.From, c.Limit))
	}
	if err := checkReadable(con, c.Dir); err != nil {
		return err
	}
	out := bufio.NewWriter(con.stdout)
	writeLine := lineWriter(out, c.Format)
	d := audit.Dump{From: c.From, Limit: c.Limit}
	parts := []struct {
		name string
		dump func() error
	}{
		{"checkpoint", func() error { return d.Checkpoint(c.Dir, writeLine) }},
		{"records", func() error { return d.Records(ctx, c.Dir, writeLine) }},
		{"entries", func() error { return d.Entries(ctx, c.Dir, writeLine) }},
		{"index", func() error { return d.Index(c.Dir, writeLine) }},
	}
	for _, part := range parts {
		if !slices.Contains(c.What, part.name) {
			continue
		}
		if err := part.dump(); err != nil {
			return errors.Join(err, out.Flush()) // still print the lines before the error
		}
	}
	return out.Flush()
}
