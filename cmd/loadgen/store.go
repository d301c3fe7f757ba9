package main

import (
	"encoding/json"
	"fmt"
	"io"
	"time"

	"commitlab/engine/audit"
)

// storeCommand groups the commands that inspect and repair a store directory.
type storeCommand struct {
	Stat   storeStatCommand   `cmd:"" help:"Print the sizes, offsets and timestamps of the commit log, the index and each consume queue, and how many messages are not yet in their queue. Read-only."`
	Query  storeQueryCommand  `cmd:"" help:"Find the messages of a topic by key, queue offset or time. Read-only."`
	Verify storeVerifyCommand `cmd:"" help:"Check that the commit log, consume queues and index of a closed store are consistent. Read-only. Exits with 0 if the store has every durable record and opening it repairs any faults listed. Exits with 1 if it needs repair, is corrupt or cannot be checked completely."`
	Dump   storeDumpCommand   `cmd:"" help:"Print commit log records, consume queue entries, index file headers and the checkpoint. Read-only."`

	Repair storeRepairCommand `cmd:"" help:"Rebuild the consume queues and the index from the commit log, without changing its records. The store must be closed, and you must own its directory."`
}

// formatTime formats a store timestamp, in milliseconds since the Unix epoch, as UTC.
func formatTime(ms int64) string {
	if ms == 0 {
		return "never"
	}
	return time.UnixMilli(ms).UTC().Format("2006-01-02T15:04:05.000Z")
}

// checkReadable returns a usage error if dir is not a store. It prints a warning for each
// unsupported part of the store that a read-only command skips.
func checkReadable(con console, dir string) error {
	if err := audit.CheckStore(dir); err != nil {
		return usageError(err)
	}
	unsupported, err := audit.Unsupported(dir) // any parts found are listed even after an error
	for _, u := range unsupported {
		fmt.Fprintf(con.stderr, "skipped: %v\n", u)
	}
	return err
}

// lineWriter returns a function that writes its argument to out as one line of text or JSON.
func lineWriter(out io.Writer, format string) func(fmt.Stringer) error {
	if format == "json" {
		e := json.NewEncoder(out)
		return func(s fmt.Stringer) error { return e.Encode(s) }
	}
	return func(s fmt.Stringer) error {
		_, err := fmt.Fprintln(out, s)
		return err
	}
}
