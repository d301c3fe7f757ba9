package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"math"
	"os"
	"path/filepath"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"commitlab/bench/hist"
	"commitlab/bench/measure"
	"commitlab/bench/peer"
	"commitlab/bench/result"
)

// results is the measure.Sink that writes the result files of the peer protocol. It converts times:
// package measure counts from the start of the measurement window, and the protocol counts from the
// start of the warm-up.
type results struct {
	plan                     *plan
	count                    int            // intervals received so far
	pending                  []func() error // each encodes one interval or outlier
	latency, ticks, outliers bytes.Buffer
}

type object = map[string]any

// pendingTicks is the number of intervals that are buffered before they are encoded. Encoding takes
// CPU time away from the store, so a short run defers all of it to the end, as it does for
// commitlab's engine.
const pendingTicks = 64

// Outlier implements measure.Sink.
func (r *results) Outlier(o result.Outlier) error {
	tick, opened := r.count, int64(r.plan.WarmupNs)
	r.pending = append(r.pending, func() error {
		return json.NewEncoder(&r.outliers).Encode(object{
			"tick": tick, "worker": o.Worker, "n": o.Seq, "ownNs": o.OwnNs, "cause": o.Cause,
			"dueNs": opened + *cmp.Or(o.DueNs, &o.StartNs), "startNs": opened + o.StartNs, "endNs": opened + o.EndNs,
		})
	})
	return nil
}

// Tick implements measure.Sink.
func (r *results) Tick(t result.Tick) error {
	r.pending = append(r.pending, func() error { return r.encodeTick(t) })
	if r.count++; r.count%pendingTicks == 0 {
		return r.encode()
	}
	return nil
}

func (r *results) encode() (err error) {
	for _, encode := range r.pending {
		err = errors.Join(err, encode())
	}
	r.pending = nil
	return err
}

func (r *results) encodeTick(t result.Tick) (err error) {
	tags, extremes := []string{}, object{}
	add := func(tag string, d *hist.Dist) {
		if d.Count() == 0 {
			return
		}
		tags, extremes[tag] = append(tags, tag), d.Extremes
		h := d.Histogram()
		h.SetTag(tag)
		h.SetStartTimeMs(t.Start.UnixMilli())
		h.SetEndTimeMs(t.End.UnixMilli())
		err = errors.Join(err, hdrhistogram.NewHistogramLogWriter(&r.latency).OutputIntervalHistogram(h))
	}
	add(result.HiccupTag, t.Hiccup)
	for _, op := range t.Ops {
		for _, kind := range result.Kinds {
			add(result.Tag(op.Name, kind), op.Of(kind))
		}
	}
	return errors.Join(err, json.NewEncoder(&r.ticks).Encode(object{
		"fromNs": r.plan.WarmupNs + t.From, "toNs": r.plan.WarmupNs + t.To,
		"tags": tags, "extremes": extremes, "failed": t.Failed, "counters": t.Counters,
	}))
}

// write writes the result files. It writes outcome.json last, because that marks them as complete.
func (r *results) write(o measure.Outcome, acknowledged uint64) error {
	outcome, err := json.Marshal(r.outcome(o, acknowledged))
	err = errors.Join(err, r.encode())
	write := func(name string, text []byte) {
		if err == nil {
			err = os.WriteFile(filepath.Join(r.plan.dir, name), text, 0o666)
		}
	}
	write("latency.hlog", r.latency.Bytes())
	write("ticks.jsonl", r.ticks.Bytes())
	write("outliers.jsonl", r.outliers.Bytes())
	write("outcome.json", outcome)
	return err
}

// outcome converts the rates and fractions of a measure.Outcome to the counts that the peer
// protocol requires.
func (r *results) outcome(o measure.Outcome, acknowledged uint64) object {
	window, end := float64(o.Window), o.Warmup+o.Window
	out := object{
		"schema": peer.Schema, "target": libraries[r.plan.library].facts(),
		"dateMs": o.Start.Add(-o.Warmup).UnixMilli(), "openedNs": o.Warmup, "endNs": end, "drainedNs": end + o.Drained,
		"done": o.Done, "late": o.Late, "failed": o.Failed, "unfinished": o.Unfinished,
		"ended":        math.Round(o.AchievedPerS * o.Window.Seconds()),
		"busyNs":       math.Round(o.Busy * window * float64(r.plan.Workers)),
		"acknowledged": acknowledged, "outliersDropped": o.OutliersDropped,
		"accounting": o.Accounting, "tail": o.Tail, "cost": o.Cost,
	}
	if o.Start.IsZero() {
		out["dateMs"], out["openedNs"] = time.Now().UnixMilli(), -1
	}
	if o.Load != nil && o.Load.HeldBack != nil {
		started := float64(o.Due - o.NeverSent)
		out["started"], out["held"] = started, math.Round(*o.Load.HeldBack*started)
		out["delayedNs"] = math.Round(*o.Load.StartedLate * window)
	}
	switch {
	case o.Status == result.Failed:
		out["failure"] = o.Reason
	case o.Status == result.Interrupted:
		out["cancelled"] = true
	case o.Window < r.plan.DurationNs:
		out["endedEarly"] = "the log has reached maxBytes"
	}
	return out
}
