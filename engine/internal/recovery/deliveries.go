package recovery

import (
	"slices"
	"strconv"
	"sync"

	"commitlab/engine/message"
)

// Deliveries are the delayed messages that were delivered, by the records of the log.
// The zero value has visited none. It is safe for concurrent use.
type Deliveries struct {
	mu   sync.Mutex
	done []delivered // guarded by mu; in no order
}

// delivered: the record at log offset copy delivered the one at source, which lies in
// the schedule topic.
type delivered struct {
	level        int
	copy, source int64
}

// Visit takes one record of the log into account. The record is not kept.
func (d *Deliveries) Visit(rec *message.Record) {
	level, ok := deliveredFrom(rec)
	if !ok {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.done = append(d.done, delivered{level: level, copy: rec.PhysicalOffset, source: rec.PreparedOffset})
}

// Sources returns, for each delay level, the log offsets of the records in the schedule
// topic that were delivered, ascending, by the records that a log with this end keeps.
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

// deliveredFrom returns the delay level of a record that was delivered after a delay: it
// keeps the properties with which it waited, but for its destination where that had no
// room.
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
