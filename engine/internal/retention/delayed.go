package retention

import "commitlab/engine/internal/schedule"

// OldestDelayedPlusOne returns the log offset of the oldest undelivered delayed message plus one.
// It returns 0 if there is no such message.
func OldestDelayedPlusOne(delivery *schedule.Service, logStart int64) int64 {
	if logOffset, ok := delivery.OldestUndelivered(logStart); ok {
		return logOffset + 1
	}
	return 0
}

// waitingDelayed returns the number of undelivered delayed messages in the log range [from, to),
// and the earliest time at which one is due.
func waitingDelayed(delivery *schedule.Service, from, to int64) (messages, earliestDueMs int64) {
	for i, w := range delivery.Waiting(from, to) {
		messages += w.Messages
		if i == 0 || w.EarliestDueMs < earliestDueMs {
			earliestDueMs = w.EarliestDueMs
		}
	}
	return messages, earliestDueMs
}
