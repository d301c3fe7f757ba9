package audit

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/index"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
)

// A Dump lists the contents of a store directory. Each method calls a function once for each line
// of output. If that function returns an error, the method stops and returns the error.
type Dump struct {
	// From is a commit log offset. Records that start before it are omitted, as are queue entries
	// and index files that refer only to such records.
	From int64
	// Limit is the maximum number of lines. Zero or less means no limit.
	Limit int
}

// errLimit stops a listing when its line limit is reached.
var errLimit = errors.New("enough")

// A RecordLine describes one commit log record, without its body. Times are Unix times in
// milliseconds.
type RecordLine struct {
	Kind           string            `json:"kind"` // always "record"
	Offset         int64             `json:"offset"`
	Size           int               `json:"size"`
	Version        int               `json:"version"`
	Topic          string            `json:"topic"`
	QueueID        int32             `json:"queueId"`
	QueueOffset    int64             `json:"queueOffset"`
	Queued         bool              `json:"queued"` // false for prepared and rolled-back records
	Flag           int32             `json:"flag"`
	SysFlag        int32             `json:"sysFlag"`
	BornMs         int64             `json:"bornMs"`
	BornHost       string            `json:"bornHost"`
	StoreMs        int64             `json:"storeMs"`
	StoreHost      string            `json:"storeHost"`
	ReconsumeTimes int32             `json:"reconsumeTimes"`
	PreparedOffset int64             `json:"preparedOffset"`
	BodyBytes      int               `json:"bodyBytes"`
	BodyCRC        uint32            `json:"bodyCrc"`
	Properties     map[string]string `json:"properties"`
}

func (l RecordLine) String() string {
	return fmt.Sprintf("record logOffset=%d size=%d topic=%s queue=%d queueOffset=%d stored=%s bodyBytes=%d keys=%q tags=%q", l.Offset, l.Size, l.Topic, l.QueueID,
		l.QueueOffset, timeText(l.StoreMs), l.BodyBytes, l.Properties[message.PropertyKeys], l.Properties[message.PropertyTags])
}

func timeText(ms int64) string { return time.UnixMilli(ms).UTC().Format("2006-01-02T15:04:05.000Z") }

// An EntryLine describes one consume queue entry.
type EntryLine struct {
	Kind        string `json:"kind"` // always "entry"
	Topic       string `json:"topic"`
	QueueID     int32  `json:"queueId"`
	QueueOffset int64  `json:"queueOffset"`
	consumequeue.Entry
	Prefill bool `json:"prefill"`
}

func (l EntryLine) String() string {
	return fmt.Sprintf("entry topic=%s queue=%d queueOffset=%d logOffset=%d size=%d tagsCode=%d", l.Topic, l.QueueID, l.QueueOffset, l.PhysicalOffset, l.Size, l.TagsCode)
}

// An IndexLine describes the header of one index file.
type IndexLine struct {
	Kind  string `json:"kind"` // always "index"
	File  string `json:"file"`
	Bytes int64  `json:"bytes"`
	index.Header
}

func (l IndexLine) String() string {
	return fmt.Sprintf("index file=%s items=%d usedSlots=%d firstLogOffset=%d lastLogOffset=%d firstStored=%s lastStored=%s", filepath.Base(l.File), max(l.Count-1, 0), l.UsedSlots,
		l.BeginPhysical, l.EndPhysical, timeText(l.BeginMs), timeText(l.EndMs))
}

// A CheckpointLine describes the checkpoint file. Times are Unix times in milliseconds.
type CheckpointLine struct {
	Kind string `json:"kind"` // always "checkpoint"
	storedir.Checkpoint
}

func (l CheckpointLine) String() string {
	return fmt.Sprintf("checkpoint commitLogFlushed=%s consumeQueuesFlushed=%s indexFlushed=%s", timeText(l.CommitLogMs), timeText(l.ConsumeQueueMs), timeText(l.IndexMs))
}

// A FaultLine describes corruption that [Dump.Records] found in the commit log.
type FaultLine struct {
	Kind string `json:"kind"` // always "fault"
	Fault
}

func (l FaultLine) String() string { return "fault " + l.Fault.String() }

// upTo wraps an output function so that it returns errLimit once d.Limit lines have been written.
func (d Dump) upTo(line func(fmt.Stringer) error) func(fmt.Stringer) error {
	shown := 0
	return func(s fmt.Stringer) error {
		if err := line(s); err != nil {
			return err
		}
		if shown++; shown == d.Limit {
			return errLimit
		}
		return nil
	}
}

// ignoreLimit returns err, or nil if err is errLimit.
func ignoreLimit(err error) error {
	if errors.Is(err, errLimit) {
		return nil
	}
	return err
}

// Records lists the commit log in order, passing a [RecordLine] for each record to the line
// function. It also passes a [FaultLine] for each of the first 20 corrupt regions, except for
// regions that the store already skips.
func (d Dump) Records(ctx context.Context, dir string, line func(fmt.Stringer) error) error {
	r := newReport(dir)
	l, err := newLogWalk(r, dir)
	if err == nil {
		r.State.Skipped, err = storedir.Layout(dir).LoadSkipped()
	}
	if err != nil {
		return err
	}
	// Read the file that contains From from its start, the only position known to begin a record.
	for len(l.files) > 0 && l.files[0].end() <= d.From {
		l.files = l.files[1:]
	}
	show, faults := d.upTo(line), 0
	showFaults := func() error {
		for ; faults < len(r.Faults); faults++ {
			r.Faults[faults].Severity = "" // only a full Verify can determine the severity
			if err := line(FaultLine{"fault", r.Faults[faults]}); err != nil {
				return err
			}
		}
		return nil
	}
	l.visit = func(rec *message.Record) error {
		if err := showFaults(); err != nil || rec.PhysicalOffset < d.From {
			return err
		}
		return show(recordLine(rec))
	}
	if err := ignoreLimit(l.run(ctx)); err != nil {
		return err
	}
	return showFaults()
}

func recordLine(rec *message.Record) RecordLine {
	properties := make(map[string]string)
	for name, value := range rec.Properties.All() {
		properties[string(name)] = string(value)
	}
	return RecordLine{
		Kind: "record", Offset: rec.PhysicalOffset, Size: rec.Size, Version: int(rec.Version),
		Topic: string(rec.Topic), QueueID: rec.QueueID, QueueOffset: rec.QueueOffset, Queued: message.TransactionOf(rec.SysFlag).Queued(), Flag: rec.Flag, SysFlag: rec.SysFlag,
		BornMs: rec.BornTimestamp, BornHost: rec.BornHost.String(), StoreMs: rec.StoreTimestamp, StoreHost: rec.StoreHost.String(),
		ReconsumeTimes: rec.ReconsumeTimes, PreparedOffset: rec.PreparedOffset,
		BodyBytes: len(rec.Body), BodyCRC: rec.BodyCRC, Properties: properties,
	}
}

// Entries lists the consume queues one after another, passing an [EntryLine] for each non-empty
// entry to the line function.
func (d Dump) Entries(ctx context.Context, dir string, line func(fmt.Stringer) error) error {
	t, err := loadQueues(newReport(dir), dir)
	if err != nil {
		return err
	}
	show := d.upTo(line)
	for _, q := range t.all {
		if err := ctx.Err(); err != nil {
			return err
		}
		for offset := range q.offsets() {
			e, _, _, ok, err := q.read(offset)
			if err != nil {
				return err
			}
			if !ok || e == (consumequeue.Entry{}) || e.PhysicalOffset < d.From {
				continue
			}
			if err := show(EntryLine{"entry", q.topic, q.id, offset, e, e.IsPrefill()}); err != nil {
				return ignoreLimit(err)
			}
		}
	}
	return nil
}

// Index lists the index files in log order, passing an [IndexLine] for each to the line function.
func (d Dump) Index(dir string, line func(fmt.Stringer) error) error {
	files, err := listIndex(newReport(dir), dir)
	show := d.upTo(line)
	for _, f := range files {
		if err == nil && f.Header.EndPhysical >= d.From {
			err = show(IndexLine{"index", f.name, f.Bytes, f.Header})
		}
	}
	return ignoreLimit(err)
}

// Checkpoint passes a [CheckpointLine] to the line function if the store has a checkpoint file.
func (Dump) Checkpoint(dir string, line func(fmt.Stringer) error) error {
	c, err := storedir.Layout(dir).ReadCheckpoint()
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("audit: %w", err)
	}
	return line(CheckpointLine{"checkpoint", c})
}
