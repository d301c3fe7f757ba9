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

// A delivered describes one completed delivery of a delayed message. The source field is the log
// offset of the original in the schedule topic. The copy field is the log offset of the record
// written to the destination topic.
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

// Sources returns the log offsets of the delayed messages that have been delivered, in ascending
// order for each delay level. A delivery does not count if its record is past the end of the
// recovered log or in a skipped corrupt range.
func (d *Deliveries) Sources(end End) map[int][]int64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	sources := make(map[int][]int64)
	for _, m := range d.done {
		gap, ok := end.Skipped.At(m.copy)
		skipped := ok && gap.Contains(m.copy)
		if skipped || m.copy >= end.Offset {
			continue
		}
		sources[m.level] = append(sources[m.level], m.source)
	}
	for _, offsets := range sources {
		slices.Sort(offsets)
	}
	return sources
}

// deliveredFrom reports whether rec was written by the delivery of a delayed message, and returns
// the delay level if so. Such a record keeps the properties of the original. Only the REAL_TOPIC
// property may be missing, if there was no room for it.
func deliveredFrom(rec *message.Record) (level int, ok bool) {
	delay, ok := rec.Properties.Get(message.PropertyDelay)
	if !ok || rec.Topic.Is(message.ScheduleTopic) || !message.TransactionOf(rec.SysFlag).Queued() {
		return 0, false
	}
	if real, ok := rec.Properties.Get(message.PropertyRealTopic); ok && string(real) != string(rec.Topic) {
		return 0, false
	}
	level, err := strconv.Atoi(string(delay))
	return level, err == nil && level > 0
}
