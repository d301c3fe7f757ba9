package latencyfile

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"time"
)

const (
	openMessagingField = "aggregatedPublishLatencyQuantiles"
	maxResultBytes     = 16 << 20 // a result usually has under 1 MiB
	usualCount         = 100_000  // of the messages in a result that has no rates
	secondsPerRate     = 10       // the benchmark records its rates at this interval
)

// readOpenMessaging reads the latencies of a whole run of the OpenMessaging Benchmark. They include only
// the messages that were acknowledged. The publish delay is how late the messages were sent.
func (f *File) readOpenMessaging(text io.Reader) error {
	data, err := io.ReadAll(io.LimitReader(text, maxResultBytes))
	if err != nil {
		return err
	}
	var fields map[string]json.RawMessage
	var rates struct{ PublishRate, PublishErrorRate, ConsumeRate []float64 }
	if err := cmp.Or(json.Unmarshal(data, &fields), json.Unmarshal(data, &rates)); err != nil {
		return fmt.Errorf("want one JSON object of up to %d MiB, without comments: %w", maxResultBytes>>20, err)
	} else if fields[openMessagingField] == nil {
		return errUnknownFormat
	}
	// Only the rates are compared, because a run that drains a backlog sooner is shorter.
	f.CountUnknown = true
	published := workAt(rates.PublishRate)
	published.Failed = workAt(rates.PublishErrorRate).Served
	f.count(f.kind("publish", Request, "published messages"), published)
	f.count(f.kind("end-to-end", Secondary, "consumed messages"), workAt(rates.ConsumeRate))
	for _, metric := range []struct {
		tag, prefix string
		unit        time.Duration
	}{
		{"publish", "aggregatedPublishLatency", f.unit(time.Millisecond)},
		{"end-to-end", "aggregatedEndToEndLatency", time.Millisecond},
		{"publish-delay", "aggregatedPublishDelayLatency", time.Microsecond},
	} {
		d, err := parseQuantiles(fields[metric.prefix+"Quantiles"], metric.unit, cmp.Or(f.Served, usualCount))
		if err != nil {
			return fmt.Errorf("%sQuantiles: %w", metric.prefix, err)
		} else if len(d.points) == 0 {
			continue
		}
		for percentile, suffix := range map[float64]string{50: "50pct", 99: "99pct", 99.9: "999pct"} {
			if value, err := strconv.ParseFloat(string(fields[metric.prefix+suffix]), 64); err == nil {
				d.printed[percentile] = value * float64(metric.unit)
			}
		}
		// Most versions take the end-to-end latency from a clock with whole milliseconds.
		step := time.Millisecond
		if slices.ContainsFunc(d.points, func(p point) bool { return math.Abs(math.Remainder(p.ns, 1e6)) > p.ns/1e4 }) {
			step = time.Microsecond
		}
		f.addDistribution(metric.tag, d, float64(step))
	}
	return nil
}

// workAt returns the work of a run with these rates. Unless it has none, its rate is above 0.
func workAt(rates []float64) (w Work) {
	for _, rate := range rates {
		w.Served += int64(math.Round(min(max(rate, 0), 1e9) * secondsPerRate))
	}
	if len(rates) > 0 {
		w.Rate = max(float64(w.Served), 1e-6) / secondsPerRate / float64(len(rates))
	}
	return w
}

// parseQuantiles parses an object that maps percentiles to values, of which there were about count.
func parseQuantiles(object json.RawMessage, unit time.Duration, count int64) (*distribution, error) {
	d := &distribution{printed: map[float64]float64{}}
	var byText map[string]float64
	if err := json.Unmarshal(object, &byText); err != nil && object != nil {
		return nil, err
	}
	var quantiles [][2]float64 // the percentile and its value
	for text, value := range byText {
		percentile, err := strconv.ParseFloat(text, 64)
		if err != nil || !(percentile >= 0 && percentile <= 100) {
			return nil, fmt.Errorf("got %.20q, want a percentile from 0 to 100", text)
		}
		quantiles = append(quantiles, [2]float64{percentile, value})
	}
	slices.SortFunc(quantiles, func(a, b [2]float64) int { return slices.Compare(a[:], b[:]) })
	if len(quantiles) > 0 && quantiles[len(quantiles)-1][0] != 100 {
		return nil, errors.New("the percentile 100 is missing")
	}
	for _, q := range quantiles {
		if err := d.add(int64(math.Round(q[0]/100*float64(count))), q[1]*float64(unit)); err != nil {
			return nil, fmt.Errorf("got %v for the percentile %v, %w", q[1], q[0], err)
		}
	}
	return d, nil
}
