package result

import (
	"cmp"
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"sync"

	"commitlab/bench/hist"
	"commitlab/bench/stat"
)

// Samples says whether a percentile is based on enough independent values.
type Samples struct {
	// NEff is the effective sample size: the number of values, reduced to account for their
	// clustering in time. It is nil if there are too few intervals to estimate it.
	NEff *float64 `json:"n_eff"`
	// Need is the effective sample size that a reliable estimate of the percentile requires.
	Need   float64 `json:"need"`
	Enough bool    `json:"enough"`
}

// maxBatches limits the number of time slices (batches) into which a benchmark run is divided to
// estimate its effective sample size. Fewer, longer slices detect slow operations that cluster over
// longer periods, but too few make the estimate unreliable.
const maxBatches = 30

// samples estimates the effective sample size of each latency percentile. It divides the benchmark
// run into time slices and counts the values above the percentile in each. If those values cluster
// in a few slices, as after one long stall, they are not independent and the effective size is
// smaller.
func (r *Run) samples(m *Merged) (map[string]map[string]Samples, error) {
	if e := r.Manifest.End; e != nil && e.Samples != nil {
		return e.Samples, nil
	}
	// Decompression dominates the cost, so the tags are divided among several goroutines.
	var parts [4]map[string]*tailCounts
	for i := range parts {
		parts[i] = make(map[string]*tailCounts)
	}
	for i, tag := range slices.Sorted(maps.Keys(m.Tags)) {
		if d := m.Tags[tag]; d.Count() > 0 {
			parts[i%len(parts)][tag] = newTailCounts(d, m.Intervals[tag])
		}
	}
	var errs [len(parts)]error
	var readers sync.WaitGroup
	for i, part := range parts {
		readers.Go(func() { errs[i] = r.countTails(part) })
	}
	readers.Wait()
	if err := cmp.Or(errs[:]...); err != nil {
		return nil, err
	}
	all := make(map[string]map[string]Samples)
	for _, part := range parts {
		for tag, c := range part {
			all[tag] = c.samples()
		}
	}
	return all, nil
}

// countTails reads the latency log and counts the values above each percentile. It processes only
// the histograms that have an entry in the given map.
func (r *Run) countTails(counts map[string]*tailCounts) error {
	for i, err := range readLog(r.zipped, filepath.Join(r.Dir, LatencyFile), func(tag string) bool { return counts[tag] != nil }) {
		if errors.Is(err, ErrTorn) {
			break
		}
		if err != nil {
			return err
		}
		if c := counts[i.Tag]; c != nil {
			c.add(i)
		}
	}
	return nil
}

// tailCounts counts how many values of one latency histogram exceed each percentile, separately for
// each time slice (batch) of a benchmark run.
type tailCounts struct {
	perBatch int     // intervals per batch
	seen     int     // intervals counted so far
	values   []int64 // each percentile's value over the whole run
	hits     [][]int64
	sizes    []int64
}

func newTailCounts(d *hist.Dist, intervals int) *tailCounts {
	c := &tailCounts{
		perBatch: (intervals + maxBatches - 1) / maxBatches,
		hits:     make([][]int64, len(Percentiles)),
	}
	for _, p := range Percentiles {
		v, _ := d.Percentile(p.P)
		c.values = append(c.values, v)
	}
	return c
}

func (c *tailCounts) add(i Interval) {
	if c.seen%c.perBatch == 0 {
		c.sizes = append(c.sizes, 0)
		for p := range c.hits {
			c.hits[p] = append(c.hits[p], 0)
		}
	}
	c.seen++
	last := len(c.sizes) - 1
	c.sizes[last] += i.Cells.Count()
	for p, v := range c.values {
		c.hits[p][last] += i.Cells.Above(v)
	}
}

func (c *tailCounts) samples() map[string]Samples {
	all := make(map[string]Samples, len(Percentiles))
	for i, p := range Percentiles {
		s := Samples{Need: stat.SamplesNeeded(p.P)}
		if n, ok := stat.EffectiveHits(c.hits[i], c.sizes); ok {
			s.NEff = &n
			s.Enough = n >= s.Need
		}
		all[p.Name] = s
	}
	return all
}
