package retention

import "commitlab/engine/internal/schedule"

// OldestDelayed returns the value of State.Delayed: the log offset of the first undelivered delayed
// message plus one. It returns 0 if there is none or delivery is nil. The log starts at
// minPhysical.
func OldestDelayed(delivery *schedule.Service, minPhysical int64) int64 {
	if delivery != nil {
		if physical, ok := delivery.Oldest(minPhysical); ok {
			return physical + 1
		}
	}
	return 0
}

// waitingDelayed returns the number of undelivered delayed messages in the log range [from, to),
// and the earliest time at which one is due. The parameter "delivery" may be nil.
func waitingDelayed(delivery *schedule.Service, from, to int64) (messages, firstDueMs int64) {
	if delivery == nil {
		return 0, 0
	}
	for i, w := range delivery.Waiting(from, to) {
		messages += w.Messages
		if i == 0 || w.DueMs < firstDueMs {
			firstDueMs = w.DueMs
		}
	}
	return messages, firstDueMs
}
