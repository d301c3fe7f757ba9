package consumer

import (
	"log/slog"
	"sort"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/deleted"
	"commitlab/engine/internal/storedir"
)

// A Config holds the parts of a store that Positions uses.
type Config struct {
	Dir     storedir.Layout
	Log     *commitlog.Log
	Queues  *consumequeue.Table
	Deleted *deleted.Topics
	Logger  *slog.Logger
}

// Resume returns the saved positions of a recovered store. It must be called before the first put.
//
// A position moves back if it would skip messages that its consumer has not seen. That happens if
// the log is older than the positions, as in a copy of a running store, or if RocketMQ has deleted
// the topic and restarted its offsets.
//
// A position is removed if a crash has kept DeleteTopic from doing so, and its queue has had no
// message since.
func Resume(cfg Config, saved []storedir.ConsumerPosition) *Positions {
	t := &Positions{cfg: cfg, byTopic: make(map[string]map[Key]*Position)}
	for _, s := range saved {
		p := t.add(s)
		end := cfg.Log.NextQueueOffset(s.Topic, s.QueueID)
		if s.TopicDeletedAt < p.topicDeletedAt && end == cfg.Deleted.NextOffset(s.Topic, s.QueueID) {
			p.move(none, 0)
		} else if next := t.withoutLaterMessages(s, min(s.Next, end)); next != s.Next {
			cfg.Logger.Warn("a consumer's position moves back, because its queue no longer has the messages before it",
				"consumer", s.Name, "topic", s.Topic, "queue", s.QueueID, "from", s.Next, "to", next)
			p.move(next, 0)
		}
	}
	_ = t.save() // the loop retries, and warns
	return t
}

// withoutLaterMessages returns the highest queue offset up to next before which no message was
// written after a position was saved.
func (t *Positions) withoutLaterMessages(saved storedir.ConsumerPosition, next int64) int64 {
	q := t.cfg.Queues.Get(saved.Topic, saved.QueueID)
	if q == nil {
		return next
	}
	if last, ok := q.Read(next - 1); !ok || last.PhysicalOffset < saved.LogEnd { // the usual case
		return next
	}
	from := min(max(q.Min(), t.cfg.Deleted.NextOffset(saved.Topic, saved.QueueID)), next)
	return from + int64(sort.Search(int(next-from), func(i int) bool {
		entry, ok := q.Read(from + int64(i))
		return !ok || entry.End() > saved.LogEnd
	}))
}
