package engine

import (
	"fmt"
	"slices"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/storedir"
)

// loadSkipped reads the corrupt commit log ranges that an earlier Open has skipped.
func loadSkipped(dir storedir.Layout) (commitlog.Ranges, error) {
	saved, err := dir.LoadSkipped()
	var ranges commitlog.Ranges
	for _, r := range saved {
		ranges = ranges.Add(commitlog.Range(r))
	}
	return ranges, err
}

// saveSkipped writes the skipped commit log ranges to disk if they have changed.
func saveSkipped(dir storedir.Layout, before, now commitlog.Ranges) error {
	if slices.Equal(before, now) {
		return nil
	}
	saved := make([]storedir.SkippedRange, len(now))
	for i, r := range now {
		saved[i] = storedir.SkippedRange(r)
	}
	if err := dir.SaveSkipped(saved); err != nil {
		return fmt.Errorf("save the skipped ranges of the commit log: %w", err)
	}
	return nil
}
