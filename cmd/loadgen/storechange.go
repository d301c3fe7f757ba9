package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"commitlab/bench/report"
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
	DelayLevels string `help:"Table of delays that the store had, like '1s 5s 10s'. Default: the usual one."`
}

// open opens the store by hand: it does what it is called for, and nothing by itself. A
// store that is open is refused, and so is one whose log is damaged.
func (f *storeFiles) open(con console, o engine.Options) (*engine.Store, error) {
	o, err := f.options(con, o)
	if err != nil {
		return nil, err
	}
	s, err := engine.Open(f.Dir, o)
	return s, refusal(err)
}

// options adds to o the file sizes of the store. It rejects a store that is not supported.
func (f *storeFiles) options(con console, o engine.Options) (engine.Options, error) {
	if err := audit.CheckStore(f.Dir); err != nil {
		return o, refusal(err)
	}
	o.ByHand, o.DelayLevels, o.Logger = true, f.DelayLevels, slog.New(slog.NewTextHandler(con.stderr, &slog.HandlerOptions{Level: slog.LevelWarn}))
	o.Preallocate = engine.Off // nothing will be appended
	o, err := o.ResolveFor(f.Dir)
	if f.IndexSlots > 0 {
		o.IndexSlots, o.IndexItems = f.IndexSlots, f.IndexItems
	}
	return o, err
}

// refusal gives errors by which a directory is refused the exit code of a wrong call.
func refusal(err error) error {
	var locked *fsutil.LockedError
	switch {
	case errors.As(err, &locked):
		return usage(fmt.Errorf("%w; close the store first (verify also looks at it with --even-locked)", err))
	case errors.Is(err, audit.ErrNoStore), errors.Is(err, audit.ErrOptions):
		return usage(err)
	}
	return err
}

// print writes a result in the format asked for.
func (f *storeFiles) print(out io.Writer, result any, text string, values ...any) error {
	if f.Format == "json" {
		return encode(out, result)
	}
	_, err := fmt.Fprint(out, report.Fold(fmt.Sprintf(text+"\n", values...)))
	return err
}

// storeDeleteExpiredCommand deletes expired files.
type storeDeleteExpiredCommand struct {
	storeFiles
	OlderThan time.Duration `default:"72h" help:"A file of the commit log goes when its newest record is older. The last file always stays."`
}

// Run deletes the files and prints how much that was.
func (c *storeDeleteExpiredCommand) Run(ctx context.Context, con console) error {
	if c.OlderThan < time.Millisecond {
		return usage(fmt.Errorf("--older-than %v: want at least 1ms", c.OlderThan))
	}
	var o engine.Options
	o.FileReservedMs, o.CleanFileForcibly, o.DeleteFileIntervalMs = c.OlderThan.Milliseconds(), engine.Off, 1
	s, err := c.open(con, o)
	if err != nil {
		return err
	}
	var all engine.Deleted
	for err == nil && ctx.Err() == nil {
		var d engine.Deleted
		d, err = s.DeleteExpired()
		all.Files, all.Bytes = all.Files+d.Files, all.Bytes+d.Bytes
		if d.Files == 0 {
			break
		}
	}
	return errors.Join(err, ctx.Err(), s.Close(), c.print(con.stdout, all, "deleted: %d files of the commit log, %d bytes", all.Files, all.Bytes))
}

// storeDeleteTopicCommand deletes the queues of a topic.
type storeDeleteTopicCommand struct {
	storeFiles
	Topic string `arg:"" help:"The topic."`
}

// Run deletes the queues and prints how many there were.
func (c *storeDeleteTopicCommand) Run(con console) error {
	s, err := c.open(con, engine.Options{})
	if err != nil {
		return err
	}
	deleted := struct {
		Topic  string `json:"topic"`
		Queues int    `json:"queues"`
	}{Topic: c.Topic}
	for _, q := range s.Queues() {
		if q.Topic == c.Topic {
			deleted.Queues++
		}
	}
	if deleted.Queues == 0 {
		return errors.Join(usage(fmt.Errorf("%s has no queue of topic %s", c.Dir, c.Topic)), s.Close())
	}
	if err := errors.Join(s.DeleteTopic(c.Topic), s.Close()); err != nil {
		return err
	}
	return c.print(con.stdout, deleted, "deleted: %d queues of topic %s; its records stay in the commit log until their files expire", deleted.Queues, c.Topic)
}

// storeRepairCommand builds queues and index anew.
type storeRepairCommand struct {
	storeFiles
	IndexTags bool `help:"Enter tags into the index as well, as RocketMQ does since 5.4."`
}

// Run removes the consume queues of which the log has records, and the index, and has a
// start build them anew. The log is read to its end first: if a record is damaged,
// nothing is changed. A queue whose messages have all expired stays: it alone knows the
// queue offset that comes next. Of a store that was killed the start also removes files of
// the log that have no record yet.
func (c *storeRepairCommand) Run(ctx context.Context, con console) error {
	o, err := c.options(con, engine.Options{}) // the index has the sizes of the next one
	if err == nil && audit.Recycled(c.Dir) {
		err = c.eraseRecycled(con)
	}
	if err == nil {
		err = c.removeDerived(ctx)
	}
	if err != nil {
		return refusal(err)
	}
	if o.RecoverFrom = engine.RecoverFirst; c.IndexTags {
		o.IndexTags = engine.On
	}
	s, err := engine.Open(c.Dir, o)
	if err != nil {
		return refusal(err)
	}
	r := s.Snapshot().Recovery
	if err := s.Close(); err != nil {
		return err
	}
	return c.print(con.stdout, r, "built anew: consume queues and index, of %d records", r.RecordsDispatched)
}

// eraseRecycled has a start erase the records of earlier files, which would pass for damage.
func (c *storeRepairCommand) eraseRecycled(con console) error {
	var o engine.Options
	o.RecoverFrom = engine.RecoverFirst // so that real damage is found before anything changes
	old := c.storeFiles
	old.IndexSlots, old.IndexItems = 0, 0 // the index that is there has sizes of its own
	s, err := old.open(con, o)
	if err != nil {
		return err
	}
	return s.Close()
}

// removeDerived removes what Run builds anew, while it holds the lock of the store.
func (c *storeRepairCommand) removeDerived(ctx context.Context) (err error) {
	lock, err := fsutil.AcquireLock(filepath.Join(c.Dir, "lock"))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, lock.Release()) }()
	derived := map[string]bool{filepath.Join(c.Dir, "index"): true}
	err = audit.Dump{}.Records(ctx, c.Dir, func(s fmt.Stringer) error {
		switch l := s.(type) {
		case audit.RecordLine:
			if !l.Queued {
				break
			}
			derived[filepath.Join(c.Dir, "consumequeue", l.Topic, strconv.Itoa(int(l.QueueID)))] = true
		case audit.FaultLine:
			return fmt.Errorf("%s is not repaired, nothing was changed: its commit log is damaged, and queues and index are built from it: %v", c.Dir, l.Fault)
		}
		return nil
	})
	if err != nil {
		return err
	}
	for path := range derived {
		err = errors.Join(err, os.RemoveAll(path))
	}
	return err
}
