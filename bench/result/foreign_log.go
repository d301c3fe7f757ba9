package result

import (
	"errors"
	"fmt"
	"time"

	"commitlab/bench/hist"
)

// ForeignLog holds an HdrHistogram interval log of any tool, summed over its intervals.
type ForeignLog struct {
	Tags       map[string]*hist.Foreign // the key is empty for lines without a tag
	Start, End time.Time                // the time that the intervals span
	Torn       bool                     // the last line was incomplete and was skipped
}

// ReadForeignLog reads an interval log whose histograms may have any range and precision, in the
// compressed V2 encoding. A log does not record the unit of its values, so the caller must give it.
// A line that cannot be parsed is an error, unless it is an incomplete last line. A log without
// values is also an error.
func ReadForeignLog(path string, unit time.Duration) (*ForeignLog, error) {
	log := &ForeignLog{Tags: map[string]*hist.Foreign{}}
	var decoder hist.Decoder
	add := func(tag string, encoded []byte) (hist.Cells, error) {
		if log.Tags[tag] == nil {
			log.Tags[tag] = new(hist.Foreign)
		}
		return nil, decoder.Import(log.Tags[tag], encoded, unit)
	}
	for i, err := range scanLog(nil, path, add) {
		if log.Torn = errors.Is(err, ErrTorn) && !log.End.IsZero(); log.Torn {
			break
		}
		if err != nil {
			return nil, fmt.Errorf("not a supported HdrHistogram interval log: %w", err)
		}
		if log.Start.IsZero() || i.Start.Before(log.Start) {
			log.Start = i.Start
		}
		if i.End.After(log.End) {
			log.End = i.End
		}
	}
	for tag, f := range log.Tags {
		if f.Dist.Count() == 0 {
			delete(log.Tags, tag)
		} else {
			f.Dist = *f.Dist.Clone() // the clone is compact
		}
	}
	if len(log.Tags) == 0 {
		return nil, fmt.Errorf("read %s: found no values, want an HdrHistogram interval log with at least one", path)
	}
	return log, nil
}
