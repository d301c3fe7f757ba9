package result

import (
	"bytes"
	"encoding/json"
	"fmt"
	"time"

	"commitlab/bench/result/hist"
)

// A Period is all that a run measured during one interval. Its times count from the start of the
// first step.
type Period struct {
	Step     int           `json:"step"` // index in Run.Steps
	Offered  float64       `json:"offered"`
	Start    time.Duration `json:"start_ns"`
	End      time.Duration `json:"end_ns"`
	Messages int64         `json:"messages"` // acknowledged
	// OldestWait holds how long the oldest unanswered operation of each kind had waited at the end.
	OldestWait map[Metric]time.Duration `json:"waiting_ns,omitempty"`

	Samples   []Sample        `json:"samples,omitempty"`
	Unknown   Unknown         `json:"unknown,omitzero"` // of the counters in Samples
	Rolls     []time.Duration `json:"rolls_ns,omitempty"`
	Deletions []time.Duration `json:"deletions_ns,omitempty"`
	Intervals []Interval      `json:"-"`
}

// AddPeriod appends the intervals, samples, rolls and deletions of a period to those of r.
func (r *Run) AddPeriod(p Period) {
	r.Intervals = append(r.Intervals, p.Intervals...)
	r.Samples = append(r.Samples, p.Samples...)
	r.Rolls = append(r.Rolls, p.Rolls...)
	r.Deletions = append(r.Deletions, p.Deletions...)
}

// DropLog frees the data that grows with the duration of a run, and sets LogMissing.
func (r *Run) DropLog() {
	r.Intervals, r.Samples, r.Rolls, r.Deletions = nil, nil, nil, nil
	r.LogMissing = true
}

// Partial reports whether the run has measurements, but was stopped or is still going on. Such a
// run is not Valid. Its steps may have only their rates, duration and latencies.
func (r *Run) Partial() bool { return r.Status == Interrupted && len(r.Intervals) > 0 }

// These prefixes start the comments of a log that hold JSON.
const (
	runPrefix    = "#Run: " // the Run, as it was known in its first period
	periodPrefix = "#Period: "
)

func encodeComment(prefix string, v any) ([]byte, error) {
	text, err := json.Marshal(v)
	return fmt.Appendf(nil, "%s%s\n", prefix, text), err
}

// scanComments decodes the JSON in each line of a log that starts with the prefix, and calls visit
// with the value. It stops at the first line that cannot be decoded.
func scanComments[T any](log []byte, prefix string, visit func(T)) error {
	lineNumber := 0
	for line := range bytes.Lines(log) {
		lineNumber++
		text, found := bytes.CutPrefix(line, []byte(prefix))
		if !found {
			continue
		}
		var v T
		if err := json.Unmarshal(text, &v); err != nil {
			return fmt.Errorf("line %d: %w", lineNumber, err)
		}
		visit(v)
	}
	return nil
}

// addLog fills in r from the text of its latency log. The log's lines hold the histograms, and its
// #Period comments hold the other measurements of each interval.
//
// The record of an interrupted run is incomplete. For such a run, addLog also adds the waiting
// times of unanswered operations, and rebuilds the missing steps from their periods.
func (r *Run) addLog(log []byte) (err error) {
	r.Intervals, err = decodeLog(log)
	if err != nil {
		return err
	}
	// These two are needed only for an interrupted run.
	var lastPeriod Period
	stepTotals := map[int]Step{}
	err = scanComments(log, periodPrefix, func(p Period) {
		r.AddPeriod(p)
		step := stepTotals[p.Step]
		step.Offered = p.Offered
		step.Duration += p.End - p.Start
		step.Usage.Messages += p.Messages
		step.Usage.Unknown = step.Usage.Unknown.Or(p.Unknown)
		stepTotals[p.Step] = step
		lastPeriod = p
	})
	if err != nil {
		return err
	}
	if r.Status != Interrupted {
		return nil
	}
	r.addUnansweredWaits(lastPeriod)
	return r.addMissingSteps(stepTotals)
}

// addMissingSteps appends the steps that an interrupted run measured, but that are not in r.Steps.
// stepTotals holds the totals of the run's periods by step index. It is an error if an interval
// still has no step afterwards.
func (r *Run) addMissingSteps(stepTotals map[int]Step) error {
	// The loop ends at the first step without periods, for which the map returns zeros.
	for i := len(r.Steps); stepTotals[i].Duration > 0; i++ {
		step := stepTotals[i]
		step.Achieved = float64(step.Usage.Messages) / step.Duration.Seconds()
		step.Latency = r.summarize(i)
		r.Steps = append(r.Steps, step)
	}
	for _, in := range r.Intervals {
		if in.Step >= len(r.Steps) {
			return fmt.Errorf("got an interval of step %d, but only %d steps", in.Step+1, len(r.Steps))
		}
	}
	return nil
}

// addUnansweredWaits records, for each metric, how long the oldest unanswered operation had waited
// when the run ended. Otherwise a run that was stopped because its store froze would not show the
// freeze.
func (r *Run) addUnansweredWaits(lastPeriod Period) {
	for _, m := range Metrics {
		if waited := lastPeriod.OldestWait[m]; waited > 0 {
			var d hist.Dist
			d.Record(int64(waited), 1)
			waiting := Interval{
				Step: lastPeriod.Step, Metric: m, Start: lastPeriod.Start, End: lastPeriod.End, Values: d.Clone(),
			}
			r.Intervals = append(r.Intervals, waiting)
		}
	}
}

func (r *Run) summarize(step int) map[Metric]Summary {
	summaries := map[Metric]Summary{}
	for _, m := range Metrics {
		if d := r.MergedDist(step, m); d.Count() > 0 {
			summaries[m] = Summarize(d)
		}
	}
	return summaries
}
