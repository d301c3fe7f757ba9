package result

import (
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"path/filepath"
	"time"

	"commitlab/bench/hist"
)

// Run reads the files of one run. All its sequences stream: memory does not
// grow with the length of the run. It holds no open file.
type Run struct {
	Dir      string
	Manifest Manifest

	zipped *zippedRuns // nil where the files are on disk
}

// OpenRun reads the manifest of the run in dir.
func OpenRun(dir string) (*Run, error) { return openRun(nil, dir) }

func openRun(from *zippedRuns, dir string) (*Run, error) {
	m, err := readManifest(from, dir)
	if err != nil {
		return nil, fmt.Errorf("open run: %w", err)
	}
	return &Run{Dir: dir, Manifest: m, zipped: from}, nil
}

// Intervals reads the latency log in file order; see ReadLog.
func (r *Run) Intervals() iter.Seq2[Interval, error] {
	return readLog(r.zipped, filepath.Join(r.Dir, LatencyFile), everyTag)
}

// Counters reads the counters, one line per interval. A torn last line ends
// the sequence with an error that wraps ErrTorn.
func (r *Run) Counters() iter.Seq2[CountersLine, error] {
	return readLines[CountersLine](r.zipped, filepath.Join(r.Dir, CountersFile))
}

// Outliers reads the outliers. A torn last line ends the sequence with an
// error that wraps ErrTorn.
func (r *Run) Outliers() iter.Seq2[Outlier, error] {
	return readLines[Outlier](r.zipped, filepath.Join(r.Dir, OutliersFile))
}

// Merged is the whole of one or more runs: per tag one distribution.
type Merged struct {
	Tags map[string]*hist.Dist
	// Measured is the time that the intervals of a tag cover, and Intervals how
	// many there are. Pauses between merged runs are in neither, so that
	// Rate is right for any number of runs.
	Measured  map[string]time.Duration
	Intervals map[string]int
	// OutOfOrder counts intervals that start before their predecessor of the
	// same tag. They are merged like all others.
	OutOfOrder int
	// Torn: the last line of a file was cut off and left out.
	Torn bool
}

// Merge reads all intervals of the run into one distribution per tag. With an error it
// returns what came before the damage.
func (r *Run) Merge() (*Merged, error) { return r.MergeEach(func(Interval) {}) }

// MergeEach is Merge for those who want to see each interval too.
func (r *Run) MergeEach(see func(Interval)) (*Merged, error) {
	m := &Merged{
		Tags:      make(map[string]*hist.Dist),
		Measured:  make(map[string]time.Duration),
		Intervals: make(map[string]int),
	}
	last := make(map[string]time.Time)
	for i, err := range r.Intervals() {
		if errors.Is(err, ErrTorn) {
			m.Torn = true
			break
		}
		if err != nil {
			return m, errors.Join(err, r.addExtremes(m))
		}
		if t, ok := last[i.Tag]; ok && i.Start.Before(t) {
			m.OutOfOrder++
		}
		last[i.Tag] = i.Start
		see(i)
		m.Measured[i.Tag] += i.Length()
		m.Intervals[i.Tag]++
		if m.Tags[i.Tag] == nil {
			m.Tags[i.Tag] = new(hist.Dist)
		}
		m.Tags[i.Tag].AddCells(i.Cells)
	}
	return m, r.addExtremes(m)
}

// addExtremes takes the exact maxima from the manifest, or, if the run never
// ended, from its intervals.
func (r *Run) addExtremes(m *Merged) error {
	extremes, torn, err := r.Extremes()
	m.Torn = m.Torn || torn
	for tag, e := range extremes {
		if d := m.Tags[tag]; d != nil {
			d.SetExtremes(e)
		}
	}
	return err
}

// Extremes reads the exact maxima and over-range counts of each tag. torn reports
// that the last line of the file was cut off.
func (r *Run) Extremes() (all map[string]hist.Extremes, torn bool, err error) {
	if r.Manifest.End != nil {
		return r.Manifest.End.Extremes, false, nil
	}
	all = make(map[string]hist.Extremes)
	for c, err := range r.Counters() {
		switch {
		case errors.Is(err, ErrTorn):
			return all, true, nil
		case errors.Is(err, fs.ErrNotExist):
			return nil, false, nil // only the exact maxima are lost
		case err != nil:
			return nil, false, err
		}
		for tag, e := range c.Extremes {
			sum := all[tag]
			sum.Add(e)
			all[tag] = sum
		}
	}
	return all, false, nil
}

// Rate returns how many values of the tag there were per second of measured
// time. It is false where no time was measured.
func (m *Merged) Rate(tag string) (perSecond float64, ok bool) {
	d, t := m.Tags[tag], m.Measured[tag]
	if d == nil || t <= 0 {
		return 0, false
	}
	return float64(d.Count()) / t.Seconds(), true
}
