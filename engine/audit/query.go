package audit

import (
	"context"
	"fmt"
	"slices"
	"sort"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/index"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
)

// A Query finds the messages of one topic through the consume queues or the key index. It may be
// used on a store that another process has open. Each method calls a function once for each
// message. If that function returns an error, the method stops and returns the error.
//
// Messages that were deleted or lie in a skipped range are omitted. In place of any other message
// that is corrupt or lost, the function gets a [FaultLine].
type Query struct {
	Topic string
	Limit int // maximum number of messages; zero or less means no limit
}

// ByKey finds the messages that have the given key, newest first, and passes a [RecordLine] for
// each to the line function.
func (q Query) ByKey(ctx context.Context, path, key string, line func(fmt.Stringer) error) error {
	dir, unpin := pin(path)
	defer unpin()
	l, err := openLog(dir)
	if err != nil {
		return err
	}
	files, err := listIndex(l.r, dir)
	if err != nil {
		return err
	}
	unclean, err := storedir.Layout(dir).AbortMarker().Present()
	if err != nil {
		return err
	}
	show := Dump{Limit: q.Limit}.upTo(line)
	hash, shown := message.KeyHash(q.Topic, key), make(map[int64]bool)
	for _, f := range slices.Backward(files) {
		if f.Empty() {
			continue
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		b, err := fsutil.ReadFile(f.Path)
		if err != nil {
			return fmt.Errorf("audit: %w", err)
		}
		layout, ok, err := f.Layout(index.Layout{})
		if err != nil {
			return fmt.Errorf("audit: %w", err)
		}
		if !ok {
			return fmt.Errorf("audit: index file %s is corrupt and its layout cannot be determined; run `loadgen store repair` to rebuild the index", f.name)
		}
		slot, before := layout.SlotOf(hash), int32(layout.Items)
		n := layout.Slot(b, slot)
		if unclean && f.items() < layout.Items-1 { // the writer has the slots in memory, or lost them
			for n = int32(f.items()); n > 0 && layout.SlotOf(layout.Item(b, int(n)).Hash) != slot; {
				n--
			}
		}
		for n != 0 {
			if n < 0 || n >= before { // item numbers must decrease along a chain
				if err := line(faultLine(Index, f.name, 0, "the chain of slot %d has a corrupt link to item %d", slot, n)); err != nil {
					return err
				}
				break
			}
			item := layout.Item(b, int(n))
			var rec *message.Record
			var fault string
			if layout.SlotOf(item.Hash) != slot {
				fault = fmt.Sprintf("has hash %d, which does not belong in the chain of slot %d", item.Hash, slot)
			} else if item.Hash == hash && !shown[item.Physical] {
				shown[item.Physical] = true
				rec, fault, err = l.indexed(item)
			}
			if fault != "" {
				position := index.HeaderBytes + layout.Slots*index.SlotBytes + int(n)*index.ItemBytes
				err = line(faultLine(Index, f.name, int64(position), "item %d %s", n, fault))
			} else if rec != nil && rec.Topic.Is(q.Topic) && rec.Properties.HasKey(key) {
				err = show(recordLine(rec))
			}
			if err != nil {
				return ignoreLimit(err)
			}
			before, n = n, item.Previous
		}
	}
	return nil
}

// indexed returns the record that an index item points to, or nil if it was deleted. If the item or
// the record is corrupt, the string result describes the fault.
func (l *logWalk) indexed(item index.Item) (_ *message.Record, fault string, err error) {
	if l.isGone(item.Physical) {
		return nil, "", nil
	}
	rec, missing, err := l.intactAt(item.Physical)
	if err != nil {
		return nil, "", err
	}
	if missing == "" {
		if index.HasHash(&rec, item.Hash) {
			return &rec, "", nil
		}
		missing = "a record that has no such key"
	}
	return nil, fmt.Sprintf("points to log offset %d, which holds %s", item.Physical, missing), nil
}

// ByOffset lists the messages of one queue, starting at a queue offset, and passes a [RecordLine]
// for each to the line function.
func (q Query) ByOffset(ctx context.Context, path string, id int32, offset int64, line func(fmt.Stringer) error) error {
	dir, unpin := pin(path)
	defer unpin()
	return q.from(ctx, dir, id, nil, line, func(at int64, _ *message.Record) bool { return at >= offset })
}

// ByTime is like [Query.ByOffset] but starts at the first message stored at or after ms, a Unix
// time in milliseconds.
//
// It may start too late if the system clock was set back while RocketMQ wrote the log. Opening the
// store once with engine.Open fixes that, because it records where store times decrease.
func (q Query) ByTime(ctx context.Context, path string, id int32, ms int64, line func(fmt.Stringer) error) error {
	dir, unpin := pin(path)
	defer unpin()
	jumps, err := storedir.Layout(dir).LoadClockJumps()
	if err != nil {
		return fmt.Errorf("audit: %w", err)
	}
	return q.from(ctx, dir, id, jumps, line, func(_ int64, rec *message.Record) bool {
		return rec.Size == 0 || rec.StoreTimestamp >= ms // an unreadable record could be the answer
	})
}

// from lists the messages of a queue, starting with the first one that satisfies the reached
// function. It finds that message by binary search. The parameter "jumps" lists the log offsets at
// which the store time decreases. Each part of the log between two of them is searched separately.
func (q Query) from(ctx context.Context, dir string, id int32, jumps []int64, line func(fmt.Stringer) error, reached func(offset int64, rec *message.Record) bool) error {
	l, err := openLog(dir)
	if err != nil {
		return err
	}
	queues, err := loadQueues(l.r, dir)
	if err != nil {
		return err
	}
	queue := queues.byName[q.Topic][id]
	if queue == nil {
		return fmt.Errorf("audit: %s has no consume queue %s/%d", dir, q.Topic, id)
	}
	first, _, err := queue.bounds(l.r.CommitLog.Min)
	if err != nil {
		return err
	}
	read := func(offset int64) (rec message.Record, missing string) {
		var e consumequeue.Entry
		if err != nil {
			return rec, ""
		}
		if e, _, _, _, err = queue.read(offset); err == nil {
			rec, missing, err = l.at(e.PhysicalOffset)
		}
		return rec, missing
	}
	begin := first
	for _, jump := range append(jumps, noLimit) {
		var end int64 // queue offset at which the run ends
		if err == nil {
			end, _, err = queue.bounds(jump)
		}
		from := begin
		begin += int64(sort.Search(int(end-from), func(i int) bool {
			rec, _ := read(from + int64(i))
			return err != nil || reached(from+int64(i), &rec)
		}))
		if begin < end {
			break
		}
	}
	if err != nil {
		return err
	}
	// Lost entries and corrupt records can make the search end too early, but not too late.
	show, started := Dump{Limit: q.Limit}.upTo(line), false
	return ignoreLimit(queue.eachEntry(begin, line, func(offset int64, e consumequeue.Entry) error {
		if err := ctx.Err(); err != nil {
			return err
		}
		rec, fault, err := l.queued(queue, offset, e, started)
		switch {
		case err != nil || !started && !reached(offset, &rec):
			return err
		case fault != "":
			return line(queue.faultAt(offset, "the entry at queue offset %d %s", offset, fault))
		case rec.Size == 0:
			return nil
		}
		started = true
		return show(recordLine(&rec))
	}))
}

// queued returns the record of the entry e at an offset of q, or a zero record if it was deleted.
// If the entry or the record is corrupt, the string result describes the fault. The parameter
// "live" states that an earlier message of the queue is still in the log, so that this one cannot
// have expired.
func (l *logWalk) queued(q *queue, offset int64, e consumequeue.Entry, live bool) (_ message.Record, fault string, err error) {
	if e.IsPrefill() {
		if live && len(l.r.State.Skipped) == 0 {
			fault = "is a placeholder for a message that was not found in the log"
		}
		return message.Record{}, fault, nil
	}
	if l.isGone(e.PhysicalOffset) && !(live && e.PhysicalOffset < l.r.CommitLog.Min) {
		return message.Record{}, "", nil
	}
	rec, missing, err := l.intactAt(e.PhysicalOffset)
	if err != nil {
		return message.Record{}, "", err
	}
	if missing == "" {
		if rec.QueueOffset == offset && rec.QueueID == q.id && rec.Topic.Is(q.topic) {
			return rec, "", nil
		}
		for place := range rec.LightPositions() {
			if place.QueueID == q.id && place.Topic.Is(q.topic) {
				return rec, "", nil
			}
		}
		missing = fmt.Sprintf("message %d of queue %s/%d", rec.QueueOffset, rec.Topic, rec.QueueID)
	}
	return message.Record{}, fmt.Sprintf("points to log offset %d, which holds %s", e.PhysicalOffset, missing), nil
}
