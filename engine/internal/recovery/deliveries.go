package recovery

import (
	"slices"
	"strconv"
	"sync"

	"commitlab/engine/message"
)

// Deliveries determines from the commit log which delayed messages have already been delivered. The
// zero value is ready to use. It is safe for concurrent use.
type Deliveries struct {
	mu   sync.Mutex
	done []delivered // unordered; guarded by mu
}

// A delivered records that the delayed message at the log offset source, in the schedule topic, was
// delivered as the record at the log offset copy.
type delivered struct {
	level        int
	copy, source int64
}

// Visit notes rec if it is the delivered copy of a delayed message. It does not retain rec.
func (d *Deliveries) Visit(rec *message.Record) {
	level, ok := deliveredFrom(rec)
	if !ok {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.done = append(d.done, delivered{level: level, copy: rec.PhysicalOffset, source: rec.PreparedOffset})
}

// Sources returns, for each delay level, the ascending log offsets of the delayed messages that
// have been delivered. It ignores deliveries whose records are beyond end or in a skipped range.
func (d *Deliveries) Sources(end End) map[int][]int64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	sources := make(map[int][]int64)
	for _, m := range d.done {
		if gap, ok := end.Skipped.At(m.copy); m.copy >= end.Offset || ok && gap.Contains(m.copy) {
			continue
		}
		sources[m.level] = append(sources[m.level], m.source)
	}
	for _, offsets := range sources {
		slices.Sort(offsets)
	}
	return sources
}

// deliveredFrom returns the delay level if rec is the delivered copy of a delayed message. Such a
// copy keeps the properties of the original, except that the real topic may be omitted if it did
// not fit.
func deliveredFrom(rec *message.Record) (level int, ok bool) {
	delay, ok := rec.Properties.Get(message.PropertyDelay)
	if !ok || string(rec.Topic) == message.ScheduleTopic || !message.TransactionOf(rec.SysFlag).Queued() {
		return 0, false
	}
	if real, ok := rec.Properties.Get(message.PropertyRealTopic); ok && string(real) != string(rec.Topic) {
		return 0, false
	}
	level, err := strconv.Atoi(string(delay))
	return level, err == nil && level > 0
}
