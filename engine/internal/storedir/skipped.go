package storedir

import "fmt"

// A SkippedRange is a damaged part of the commit log that reading skips, in log
// offsets: [From, To). RocketMQ does not know of such ranges; it ends the log at the
// first.
type SkippedRange struct {
	From int64 `json:"from"`
	To   int64 `json:"to"`
}

// skippedFile is config/skippedRanges.json.
type skippedFile struct {
	Ranges []SkippedRange `json:"ranges"`
}

// Skipped is the path of the list of skipped ranges.
func (l Layout) Skipped() string { return l.config("skippedRanges.json") }

// LoadSkipped reads the skipped ranges, in ascending order; without the file there are
// none.
func (l Layout) LoadSkipped() ([]SkippedRange, error) {
	var f skippedFile
	if err := loadJSON(l.Skipped(), &f); err != nil {
		return nil, err
	}
	end := int64(0)
	for _, r := range f.Ranges {
		if r.From < end || r.To <= r.From {
			return nil, fmt.Errorf("load %s: range [%d, %d) is empty or out of order", l.Skipped(), r.From, r.To)
		}
		end = r.To
	}
	return f.Ranges, nil
}

// SaveSkipped replaces the list durably; without any range it removes the file.
func (l Layout) SaveSkipped(ranges []SkippedRange) error {
	if len(ranges) == 0 {
		return removeIfThere(l.Skipped())
	}
	return l.saveJSON(l.Skipped(), skippedFile{ranges})
}
