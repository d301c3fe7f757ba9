package recovery

import (
	"slices"
	"strconv"

	"commitlab/engine/message"
)

// Deliveries determines from the commit log which delayed messages have already been delivered. The
// zero value is ready to use.
type Deliveries struct {
	done []delivery // unordered
}

// A delivery describes one completed delivery of a delayed message.
type delivery struct {
	level          int
	originalOffset int64 // log offset of the original in the schedule topic
	copyOffset     int64 // log offset of the record in the destination topic
}

// Visit notes rec if it is the delivered copy of a delayed message. It does not retain rec.
func (d *Deliveries) Visit(rec *message.Record) {
	level, ok := deliveredLevel(rec)
	if !ok {
		return
	}
	// A delivered copy carries the log offset of its original in PreparedOffset.
	d.done = append(d.done, delivery{level: level, originalOffset: rec.PreparedOffset, copyOffset: rec.PhysicalOffset})
}

// OriginalOffsets returns the log offsets of the delayed messages that have been delivered, in
// ascending order for each delay level. A delivery does not count if its record is past the end of
// the recovered log or in a skipped corrupt range.
func (d *Deliveries) OriginalOffsets(end End) map[int][]int64 {
	originals := make(map[int][]int64)
	for _, done := range d.done {
		gap, ok := end.Skipped.AtOrAfter(done.copyOffset) // may return a range that starts later
		skipped := ok && gap.Contains(done.copyOffset)
		if skipped || done.copyOffset >= end.Offset {
			continue
		}
		originals[done.level] = append(originals[done.level], done.originalOffset)
	}
	for _, offsets := range originals {
		slices.Sort(offsets)
	}
	return originals
}

// deliveredLevel reports whether rec is the delivered copy of a delayed message, and returns its
// delay level if so.
//
// The original waits in the schedule topic, with the properties DELAY and REAL_TOPIC (its
// destination). The copy keeps both, but is stored under the destination topic. REAL_TOPIC is
// missing if the copy had no room for it.
func deliveredLevel(rec *message.Record) (level int, ok bool) {
	delay, ok := rec.Properties.Get(message.PropertyDelay)
	if !ok || rec.Topic.Is(message.ScheduleTopic) || !message.TransactionOf(rec.SysFlag).Queued() {
		return 0, false
	}
	realTopic, hasRealTopic := rec.Properties.Get(message.PropertyRealTopic)
	if hasRealTopic && string(realTopic) != string(rec.Topic) {
		return 0, false
	}
	level, err := strconv.Atoi(string(delay))
	return level, err == nil && level > 0 // any other value does not delay a message
}
