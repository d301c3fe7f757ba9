package audit

import (
	"context"
	"fmt"
	"os"
	"slices"
	"sort"

	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/index"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
)

// A Query finds the messages of one topic through the consume queues or the key index. It may be
// used on a store that another process has open. Each method calls a function once for each
// message. If that function returns an error, the method stops and returns the error.
type Query struct {
	Topic string
	Limit int // maximum number of messages; zero or less means no limit
}

// ByKey finds the messages that have the given key, newest first, and passes a [RecordLine] for
// each to the line function.
func (q Query) ByKey(ctx context.Context, dir, key string, line func(fmt.Stringer) error) error {
	r := newReport(dir)
	l, err := newLogWalk(r, dir)
	if err != nil {
		return err
	}
	files, err := listIndex(r, dir)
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
		b, err := os.ReadFile(f.Path)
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
		before := f.Header.Count
		for n := layout.Slot(b, layout.SlotOf(hash)); n > 0 && n < before; {
			item := layout.Item(b, int(n))
			before, n = n, item.Previous // item numbers must decrease along a chain
			if item.Hash != hash || shown[item.Physical] {
				continue
			}
			rec, missing, err := l.at(item.Physical)
			if err != nil {
				return err
			}
			if missing != "" || string(rec.Topic) != q.Topic || !rec.Properties.HasKey(key) {
				continue
			}
			shown[item.Physical] = true
			if err := show(recordLine(&rec)); err != nil {
				return ignoreLimit(err)
			}
		}
	}
	return nil
}

// ByOffset lists the messages of one queue, starting at a queue offset, and passes a [RecordLine]
// for each to the line function.
func (q Query) ByOffset(ctx context.Context, dir string, id int32, offset int64, line func(fmt.Stringer) error) error {
	return q.from(ctx, dir, id, nil, line, func(at int64, _ *message.Record) bool { return at >= offset })
}

// ByTime is like [Query.ByOffset] but starts at the first message stored at or after ms, a Unix
// time in milliseconds.
//
// It may start too late if the system clock was set back while RocketMQ wrote the log. Opening the
// store once with engine.Open fixes that, because it records where store times decrease.
func (q Query) ByTime(ctx context.Context, dir string, id int32, ms int64, line func(fmt.Stringer) error) error {
	steps, err := storedir.Layout(dir).LoadClockSteps()
	if err != nil {
		return fmt.Errorf("audit: %w", err)
	}
	return q.from(ctx, dir, id, steps, line, func(_ int64, rec *message.Record) bool {
		return rec.Size == 0 || rec.StoreTimestamp >= ms // an unreadable record could be the answer
	})
}

// from lists the messages of a queue, starting with the first one that satisfies the reached
// function. It finds that message by binary search. The parameter "steps" lists the log offsets at
// which the store time decreases. Each part of the log between two of them is searched separately.
func (q Query) from(ctx context.Context, dir string, id int32, steps []int64, line func(fmt.Stringer) error, reached func(offset int64, rec *message.Record) bool) error {
	r := newReport(dir)
	l, err := newLogWalk(r, dir)
	if err != nil {
		return err
	}
	queues, err := loadQueues(r, dir)
	if err != nil {
		return err
	}
	queue := queues.byName[q.Topic][id]
	if queue == nil {
		return fmt.Errorf("audit: %s has no consume queue %s/%d", dir, q.Topic, id)
	}
	first, next, err := queue.bounds(r.CommitLog.Min)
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
	for _, step := range append(steps, noLimit) {
		var end int64 // queue offset at which the run ends
		if err == nil {
			end, _, err = queue.bounds(step)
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
	show := Dump{Limit: q.Limit}.upTo(line)
	for offset := begin; offset < next && err == nil; offset++ {
		rec, missing := read(offset)
		if err == nil && missing == "" {
			err = show(recordLine(&rec))
		}
		if err == nil {
			err = ctx.Err()
		}
	}
	return ignoreLimit(err)
}
