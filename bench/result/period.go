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
	// Waiting holds how long the oldest unanswered operation of each kind had waited at the end.
	Waiting map[Metric]time.Duration `json:"waiting_ns,omitempty"`

	Samples   []Sample        `json:"samples,omitempty"`
	Unknown   Unknown         `json:"unknown,omitzero"` // of the counters in Samples
	Rolls     []time.Duration `json:"rolls_ns,omitempty"`
	Deletions []time.Duration `json:"deletions_ns,omitempty"`
	Intervals []Interval      `json:"-"`
}

// Add appends the intervals, samples, rolls and deletions of a period to those of r.
func (r *Run) Add(p Period) {
	r.Intervals = append(r.Intervals, p.Intervals...)
	r.Samples = append(r.Samples, p.Samples...)
	r.Rolls = append(r.Rolls, p.Rolls...)
	r.Deletions = append(r.Deletions, p.Deletions...)
}

// DropLog releases all that grows with the duration of r, and sets LogMissing.
func (r *Run) DropLog() {
	r.Intervals, r.Samples, r.Rolls, r.Deletions = nil, nil, nil, nil
	r.LogMissing = true
}

// Partial reports whether the run has measurements, but was stopped or is still going on. Such a
// run is not Valid. Its steps may have only their rates, duration and latencies.
func (r *Run) Partial() bool { return r.Status == Interrupted && len(r.Intervals) > 0 }

// These prefixes start the comments of a log that hold JSON.
const (
	runComment    = "#Run: " // the Run, as it was known in its first period
	periodComment = "#Period: "
)

func encodeComment(prefix string, v any) ([]byte, error) {
	text, err := json.Marshal(v)
	return fmt.Appendf(nil, "%s%s\n", prefix, text), err
}

// scanComments calls visit with the value of each comment of a log that has the prefix.
func scanComments[T any](log []byte, prefix string, visit func(T)) error {
	number := 0
	for line := range bytes.Lines(log) {
		number++
		text, found := bytes.CutPrefix(line, []byte(prefix))
		if !found {
			continue
		}
		var v T
		if err := json.Unmarshal(text, &v); err != nil {
			return fmt.Errorf("line %d: %w", number, err)
		}
		visit(v)
	}
	return nil
}

// addLog adds the content of its log to r. An interrupted run also gets its missing steps.
func (r *Run) addLog(log []byte) (err error) {
	r.Intervals, err = decodeLog(log)
	if err != nil {
		return err
	}
	var last Period
	steps := map[int]Step{}
	err = scanComments(log, periodComment, func(p Period) {
		r.Add(p)
		step := steps[p.Step]
		step.Offered = p.Offered
		step.Duration += p.End - p.Start
		step.Usage.Messages += p.Messages
		step.Usage.Unknown = step.Usage.Unknown.Or(p.Unknown)
		steps[p.Step] = step
		last = p
	})
	if err != nil || r.Status != Interrupted {
		return err
	}
	r.addWaiting(last)
	return r.addMissingSteps(steps)
}

// addMissingSteps completes the steps of an interrupted run. steps holds the sums of its periods,
// by the index of their step.
func (r *Run) addMissingSteps(steps map[int]Step) error {
	for i := len(r.Steps); steps[i].Duration > 0; i++ {
		step := steps[i]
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

// addWaiting records the oldest operations that never got an answer. Otherwise a run that was
// stopped because its store froze would not show the freeze.
func (r *Run) addWaiting(last Period) {
	for _, m := range Metrics {
		if waited := last.Waiting[m]; waited > 0 {
			var d hist.Dist
			d.Record(int64(waited), 1)
			in := Interval{Step: last.Step, Metric: m, Start: last.Start, End: last.End, Values: d.Clone()}
			r.Intervals = append(r.Intervals, in)
		}
	}
}

func (r *Run) summarize(step int) map[Metric]Summary {
	summaries := map[Metric]Summary{}
	for _, m := range Metrics {
		if d := r.Merged(step, m); d.Count() > 0 {
			summaries[m] = Summarize(d)
		}
	}
	return summaries
}
