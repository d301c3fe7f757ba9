package compare

import "commitlab/bench/result"

// Tail returns the causes of the slowest operations, merged over the configuration's runs. It
// returns nil if no run recorded them.
func (c *Cell) Tail() *result.Tail {
	var tails []*result.Tail
	for _, r := range c.ShownRuns() {
		if r.Manifest.End != nil {
			tails = append(tails, r.Manifest.End.Tail)
		}
	}
	return mergeTails(tails)
}

// mergeTails merges the causes of tail latency from several benchmark runs into weighted averages.
// A cause's share of the tail time is weighted by each run's total tail time. Its frequency among
// ordinary operations is weighted by the number sampled. The result has the highest latency
// threshold of any run, and is nil if all inputs are nil.
func mergeTails(tails []*result.Tail) *result.Tail {
	var all *result.Tail
	share, base, sampled := map[string]float64{}, map[string]float64{}, map[string]float64{}
	count := map[string]int64{}
	for _, t := range tails {
		if t == nil {
			continue
		}
		if all == nil {
			all = new(result.Tail)
		}
		all.ThresholdNs = max(all.ThresholdNs, t.ThresholdNs)
		all.Count += t.Count
		all.TimeNs += t.TimeNs
		all.Lost += t.Lost
		all.Sampled += t.Sampled
		for _, class := range t.Classes {
			count[class.Cause] += class.Count
			share[class.Cause] += class.Share * float64(t.TimeNs)
			if class.Base != nil {
				base[class.Cause] += *class.Base * float64(t.Sampled)
				sampled[class.Cause]++
			}
		}
	}
	if all == nil {
		return nil
	}
	for _, cause := range result.Causes {
		if count[cause] == 0 && base[cause] == 0 {
			continue
		}
		class := result.TailClass{Cause: cause, Count: count[cause]}
		if all.TimeNs > 0 {
			class.Share = share[cause] / float64(all.TimeNs)
		}
		if all.Sampled > 0 && sampled[cause] > 0 {
			rate := base[cause] / float64(all.Sampled)
			class.Base = &rate
		}
		all.Classes = append(all.Classes, class)
	}
	return all
}
