package schedule

import (
	"math"
	"time"

	"commitlab/engine/internal/handover"
	"commitlab/engine/message"
)

// WarnChangedLevels logs a warning for each delay level whose first waiting message was put with a
// different delay than is now configured. delayLevels is the value of the option, which the warning
// quotes.
func (c Config) WarnChangedLevels(delivery *Service, delayLevels string) {
	for _, waiting := range delivery.Waiting(0, math.MaxInt64) { // in the whole log
		var rec message.Record
		_, err := c.Reader.ReadRecord(&rec, nil, waiting.First.PhysicalOffset, 0)
		if err != nil {
			continue // delivery reports the error when the message is due
		}
		delayMs := waiting.First.DeliverAtMs - rec.StoreTimestamp
		corrupt := !rec.IsTagsCode(waiting.First.DeliverAtMs) // delivery reports that
		unchanged := waiting.Level <= len(c.Delays) && delayMs == c.Delays[waiting.Level-1]
		if unchanged || corrupt {
			continue
		}
		c.Logger.Warn("delayed messages were put with different delayLevels than are configured now; they keep their original delivery time",
			"level", waiting.Level, "messages", waiting.Messages,
			"delay", time.Duration(delayMs)*time.Millisecond, "delayLevels", delayLevels)
	}
}

// WarnTimers logs a warning if the store has RocketMQ timer messages that may not have been
// delivered. This store does not deliver them.
func (c Config) WarnTimers() {
	const timerQueueID = 0
	first, next := c.Reader.Bounds(c.Table.Get(message.TimerTopic, timerQueueID))
	if first == next { // the queue is empty or does not exist
		return
	}
	deliveredBefore, err := handover.TimersDeliveredBefore(c.Dir)
	if err != nil { // continue, and count all messages as pending
		c.Logger.Warn("cannot read which timer messages RocketMQ has delivered", "err", err)
	}
	firstPending := max(first, deliveredBefore)
	if pending := next - firstPending; pending > 0 {
		c.Logger.Warn("the store contains timer messages (with an exact delivery time); this engine has no timer, so only RocketMQ 5 can deliver those that are still pending",
			"topic", message.TimerTopic, "messages", pending)
	}
}
