package audit

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sort"

	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/message"
)

// A Stat is what a store holds. Offsets of the log are physical, times epoch ms, 0 for
// none.
type Stat struct {
	CommitLog LogStat     `json:"commitLog"`
	Queues    []QueueStat `json:"queues"` // by topic, then id
	Index     IndexStat   `json:"index"`
	State     State       `json:"state"`
}

// A LogStat sums up the commit log.
type LogStat struct {
	Files        int   `json:"files"`
	Bytes        int64 `json:"bytes"` // of the files
	Min          int64 `json:"min"`
	End          int64 `json:"end"` // behind the last record
	FirstStoreMs int64 `json:"firstStoreMs"`
	LastStoreMs  int64 `json:"lastStoreMs"`
}

// A QueueStat sums up one consume queue.
type QueueStat struct {
	Topic        string `json:"topic"`
	QueueID      int32  `json:"queueId"`
	Bytes        int64  `json:"bytes"` // of the files
	Min          int64  `json:"min"`   // queue offset of the first message that the log has
	Next         int64  `json:"next"`  // queue offset behind the last message
	FirstStoreMs int64  `json:"firstStoreMs"`
	LastStoreMs  int64  `json:"lastStoreMs"`
	Lag          int64  `json:"lag"` // messages at the end of the log that the queue lacks
}

// IndexStat sums up the index.
type IndexStat struct {
	Files int   `json:"files"`
	Bytes int64 `json:"bytes"`
	Items int64 `json:"items"`
	End   int64 `json:"end"` // offset of the last record with an item
}

// ReadStat reads a Stat from the ends of log, queues and index: it takes no longer for a
// large log than for a small one, unless the queues are far behind. It verifies
// nothing, and it may read a store that is open: the parts are then of slightly
// different moments. The error is ErrNoStore, that of ctx, or of reading.
func ReadStat(ctx context.Context, dir string) (*Stat, error) {
	r := newReport(dir)
	state, err := readState(r, dir, true)
	if err != nil {
		return nil, err
	}
	r.State = state
	s := &Stat{Queues: []QueueStat{}, State: state}
	l, err := newLogWalk(r, dir)
	if err != nil {
		return nil, err
	}
	queues, err := loadQueues(r, dir)
	if err != nil {
		return nil, err
	}
	files, err := listIndex(r, dir)
	if err != nil {
		return nil, err
	}
	for _, f := range files {
		s.Index = IndexStat{s.Index.Files + 1, s.Index.Bytes + f.Bytes, s.Index.Items + int64(f.items()), max(s.Index.End, f.Header.EndPhysical)}
	}
	s.CommitLog = LogStat{Files: r.CommitLog.Files, Bytes: r.CommitLog.Bytes, Min: r.CommitLog.Min}
	end := s.CommitLog.Min
	for _, q := range queues.all {
		one, last, err := l.statOf(q)
		if err != nil {
			return nil, err
		}
		s.Queues = append(s.Queues, one)
		s.CommitLog.LastStoreMs = max(s.CommitLog.LastStoreMs, one.LastStoreMs)
		end = max(end, last)
	}
	first, _, err := l.at(s.CommitLog.Min)
	if err != nil {
		return nil, err
	}
	s.CommitLog.FirstStoreMs = first.StoreTimestamp
	return s, s.behind(ctx, l, end)
}

// statOf sums up one queue; end is the log offset behind its last record.
func (l *logWalk) statOf(q *queue) (s QueueStat, end int64, err error) {
	s = QueueStat{Topic: q.topic, QueueID: q.id}
	for _, f := range q.files {
		s.Bytes += f.size
	}
	if s.Min, s.Next, err = q.bounds(l.r.CommitLog.Min); err != nil || s.Min == s.Next {
		return s, 0, err
	}
	record := func(offset int64) (storeMs int64) {
		u, _, _, _, unread := q.read(offset)
		rec, _, unseen := l.at(u.PhysicalOffset)
		err, end = errors.Join(err, unread, unseen), u.End()
		return rec.StoreTimestamp
	}
	s.FirstStoreMs, s.LastStoreMs = record(s.Min), record(s.Next-1)
	return s, end, err
}

// bounds returns the queue offsets of the first message that a log from a physical offset
// on has, and behind the last one.
func (q *queue) bounds(logMin int64) (first, next int64, err error) {
	search := func(holds func(u consumequeue.Entry) bool) int64 {
		return q.first + int64(sort.Search(int(q.limit-q.first), func(i int) bool {
			u, _, _, _, unread := q.read(q.first + int64(i))
			err = errors.Join(err, unread)
			return u == (consumequeue.Entry{}) || holds(u)
		}))
	}
	first = search(func(u consumequeue.Entry) bool { return !u.IsPrefill() && u.PhysicalOffset >= logMin })
	next = search(func(consumequeue.Entry) bool { return false })
	return first, next, err
}

// behind finds the end of the log, and what the queues lack of it: they have
// records up to a log offset.
func (s *Stat) behind(ctx context.Context, l *logWalk, from int64) error {
	l.r.CommitLog.End = from
	i := l.files.at(from)
	if i < 0 {
		s.CommitLog.End = from
		return nil // the last record ends with its file
	}
	l.files, l.start = l.files[i:], from-l.files[i].base
	l.visit = func(rec *message.Record) error {
		if !message.TransactionOf(rec.SysFlag).Queued() || rec.PhysicalOffset < l.r.State.DeletedTopics[string(rec.Topic)].Before {
			return nil
		}
		at, known := slices.BinarySearchFunc(s.Queues, rec, func(q QueueStat, rec *message.Record) int {
			return cmp.Or(cmp.Compare(q.Topic, string(rec.Topic)), cmp.Compare(q.QueueID, rec.QueueID))
		})
		if !known {
			s.Queues = slices.Insert(s.Queues, at, QueueStat{Topic: string(rec.Topic), QueueID: rec.QueueID, Min: rec.QueueOffset, Next: rec.QueueOffset})
		}
		s.Queues[at].Lag++
		return nil
	}
	err := l.run(ctx)
	s.CommitLog.End, s.CommitLog.LastStoreMs = l.r.CommitLog.End, max(s.CommitLog.LastStoreMs, l.r.CommitLog.LastStoreMs)
	return err
}
