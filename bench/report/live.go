package report

import (
	"fmt"
	"time"

	"commitlab/bench/compare"
	"commitlab/bench/result"
	"commitlab/bench/result/hist"
)

// Live describes a run that is going on. The zero value is ready. It is not safe for concurrent
// use.
type Live struct {
	sum hist.Dist // reused, so that the display causes little garbage collection in the generator
}

// Lines returns the text of the live view. The first line has the achieved rate. Each further line
// describes one operation: its p99 and maximum in the recent intervals, and how long it has been
// waiting for an answer. An operation with no values and no noticeable wait is omitted.
func (l *Live) Lines(achieved float64, recent []result.Interval, oldestWait map[result.Metric]time.Duration) []string {
	const noticeableWait = 200 * time.Millisecond
	lines := []string{"achieved " + formatRate(achieved)}
	for _, m := range compare.Operations {
		l.sum.Reset()
		for _, interval := range recent {
			if interval.Metric == m {
				l.sum.Add(interval.Values)
			}
		}
		text := ""
		if s := result.Summarize(&l.sum); s.Count > 0 {
			text = fmt.Sprintf(" p99 %8s   max %8s  ", formatDuration(s.P99), formatDuration(s.Max))
		}
		if oldestWait[m] >= noticeableWait {
			text += " waiting for " + formatDuration(oldestWait[m])
		}
		if text != "" {
			lines = append(lines, fmt.Sprintf("%-8s%s", metricName(m), text))
		}
	}
	return lines
}
