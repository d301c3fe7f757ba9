package compare

import (
	"encoding/json"
	"strings"

	"commitlab/bench/hist"
	"commitlab/bench/result"
)

// readRun reads the files of one run and returns it with the distributions of its tags.
// On an error the run holds what came before the damage, and does not count.
func readRun(r *result.Run) (*Run, map[string]*hist.Dist, error) {
	run := &Run{Dir: r.Dir, Manifest: r.Manifest, Latency: map[string]*RunLatency{}, Files: r, EndValues: endValues(r.Manifest)}
	merged, err := r.Merge()
	if err == nil {
		var s result.Summary
		if s, err = r.Summarize(merged); err == nil {
			run.Summary = &s
		}
	}
	if err == nil {
		err = r.Check()
	}
	run.Corrupt = err != nil
	for tag, d := range merged.Tags {
		run.Latency[tag] = &RunLatency{
			Count: d.Count(), Extremes: d.Extremes, MeanNs: mean(d), Values: Percentiles(d), Curve: Curve(d), Samples: run.samples(tag),
		}
	}
	run.Excluded = exclusionReason(r.Manifest, err)
	return run, merged.Tags, err
}

// samples returns how many independent values each percentile of a tag rests on, nil
// where it is not known.
func (r *Run) samples(tag string) map[string]result.Samples {
	if r.Summary == nil {
		return nil
	}
	op, kind := SplitTag(tag)
	if kind == "" {
		return r.Summary.Hiccup.Samples
	}
	return r.Summary.Ops[op].Of(kind).Samples
}

// dropped states why a run does not count, "" if it does.
func exclusionReason(m result.Manifest, err error) string {
	switch {
	case m.Status() != result.OK:
		if reason := m.Reason(); reason != "" {
			return string(m.Status()) + ": " + reason
		}
		return string(m.Status())
	case err != nil:
		return "damaged: its files are not as they were written"
	case len(m.Profiles) > 0:
		return "profiled: " + strings.Join(m.Profiles, ", ") + " ran along"
	}
	return ""
}

// endValues flattens the end of a run for declared tables.
func endValues(m result.Manifest) map[string]string {
	if m.End == nil {
		return nil
	}
	raw, err := json.Marshal(m.End)
	if err != nil {
		return nil // it was read from JSON
	}
	values, err := flatten(raw)
	if err != nil {
		return nil
	}
	return values
}
