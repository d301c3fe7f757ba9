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

// Samples is how many independent values a percentile rests on.
type Samples struct {
	// NEff is the number of values divided by their clustering; null when there
	// are too few intervals to know.
	NEff *float64 `json:"n_eff"`
	// Need is how many independent values the percentile takes.
	Need   float64 `json:"need"`
	Enough bool    `json:"enough"`
}

// maxBatches bounds the batches that a run is cut into. Few long batches see
// clustering that lasts longer than one interval; too few could not measure it.
const maxBatches = 30

// samples reads the log again and counts, batch by batch, the values above
// each percentile of the whole. Values that are independent spread over the
// batches like coin tosses; one stall of a second puts all slow values into
// one batch, and then they say as much as one value.
func (r *Run) samples(m *Merged) (map[string]map[string]Samples, error) {
	if e := r.Manifest.End; e != nil && e.Samples != nil {
		return e.Samples, nil
	}
	// Inflating is most of the work, so several readers share the tags.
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

// countTails adds the intervals of the log to the counts of their tags.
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

// tailCounts counts the values of one tag above its percentiles, per batch of
// consecutive intervals.
type tailCounts struct {
	perBatch int     // intervals in one batch
	seen     int     // intervals counted so far
	values   []int64 // per percentile: the value of the whole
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
