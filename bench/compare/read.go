package compare

import (
	"encoding/json"
	"strings"

	"commitlab/bench/hist"
	"commitlab/bench/result"
)

// readRun reads the files of one benchmark run and returns its summary and its latency
// distributions, keyed by name. If a file is corrupt, the run is marked as excluded, and the error
// is returned with the data read so far.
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

// samples returns the number of independent samples for each percentile of the named latency
// distribution, or nil if the numbers are unknown.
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

// exclusionReason returns the reason for excluding a run, or "" if the run is valid.
func exclusionReason(m result.Manifest, err error) string {
	switch {
	case m.Status() != result.OK:
		if reason := m.Reason(); reason != "" {
			return string(m.Status()) + ": " + reason
		}
		return string(m.Status())
	case err != nil:
		return "corrupt: its files are unreadable or have changed since they were written"
	case len(m.Profiles) > 0:
		return "profiled: measured with profiling enabled (" + strings.Join(m.Profiles, ", ") + ")"
	}
	return ""
}

// endValues returns the statistics recorded at the end of a run as text, keyed by JSON paths such
// as "load.steal".
func endValues(m result.Manifest) map[string]string {
	if m.End == nil {
		return nil
	}
	raw, err := json.Marshal(m.End)
	if err != nil {
		return nil // cannot happen: the record was decoded from JSON
	}
	values, err := flatten(raw)
	if err != nil {
		return nil
	}
	return values
}
