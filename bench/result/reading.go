package result

import "time"

// Reading sums the gets of the lagging groups that were answered during a step. Stores return
// different numbers of messages for a get, so only the time per message can be compared.
type Reading struct {
	Messages int64         `json:"messages"`
	Service  time.Duration `json:"service_ns"` // 0 for a broker
	Response time.Duration `json:"response_ns"`
	// TimedByReply marks a result of version 0.8. Each value of its ReadResponse and ReadService is
	// for one reply of any size. Even its sums cannot be compared, because a store with smaller replies
	// had more gets waiting during a stall.
	TimedByReply bool `json:"timed_by_reply,omitempty"`
}

// deriveReading sums the reads of a run of version 0.8 from its histograms. Such a run has only the
// rate of its slowest lagging group, so the messages are known only if there was one group.
func (r *Run) deriveReading(w Workload) {
	for i := range r.Steps {
		step := &r.Steps[i]
		if step.Reading != (Reading{}) || step.Latency[ReadResponse].Count == 0 {
			continue
		}
		step.Reading.TimedByReply = true
		if len(w.LaggingShares) == 1 && w.BodyBytes > 0 && !r.LogMissing {
			step.Reading.Messages = int64(step.CatchUpAchieved * step.Duration.Seconds() / w.BodyBytes)
			step.Reading.Service = time.Duration(r.MergedDist(i, ReadService).SumAbove(0))
			step.Reading.Response = time.Duration(r.MergedDist(i, ReadResponse).SumAbove(0))
		}
	}
}
