package study

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"commitlab/bench/result"
)

// A Shard is a part of a study: every Count-th block, starting with block Number. The zero value is
// the whole study.
//
// All shards must offer the same rates. If the workload needs a ladder, the first shard that
// finishes its pilot publishes the ladder in Options.Out, and the others use it.
type Shard struct{ Number, Count int }

// ParseShard parses text such as "2/3". The empty string is the whole study.
func ParseShard(text string) (Shard, error) {
	if text == "" {
		return Shard{}, nil
	}
	first, second, _ := strings.Cut(text, "/")
	number, numberErr := strconv.Atoi(first)
	count, countErr := strconv.Atoi(second)
	parsed := numberErr == nil && countErr == nil
	if !parsed || number < 1 || number > count {
		return Shard{}, fmt.Errorf("got %q, want I/N for part I of N, such as 2/3", text)
	}
	return Shard{number, count}, nil
}

// String returns the text that ParseShard accepts.
func (s Shard) String() string {
	if s.Count == 0 { // the whole study
		return ""
	}
	return fmt.Sprintf("%d/%d", s.Number, s.Count)
}

// check returns an error if some shards would get none of the blocks.
func (s Shard) check(blocks int) error {
	if s.Count > blocks {
		return fmt.Errorf("cannot divide %d blocks into %d shards; use fewer shards or more blocks", blocks, s.Count)
	}
	return nil
}

// hasBlock reports whether s runs a block, counted from 1. For example, shard 2/3 runs the blocks
// 2, 5, 8 and so on. The zero Shard runs all blocks.
func (s Shard) hasBlock(block int) bool { return s.Count == 0 || (block-1)%s.Count == s.Number-1 }

// ladderPath returns the path of the file in which the shards of a plan share their rates for a
// disk. The name starts with a dot, so that the pattern OUT/* matches only results.
func ladderPath(out string, plan result.Study, d result.Disk) string {
	sum := sha256.Sum256([]byte(planIdentity(plan) + d.Key()))
	return filepath.Join(out, fmt.Sprintf(".ladder-%s-%x.json", plan.Name, sum[:8]))
}

// shareLadder makes all shards of a study use the same append rates (the ladder). It returns the
// rates in the file at path. If the file does not exist, it first calls pilot to measure them, and
// creates the file.
func shareLadder(path string, pilot func() ([]float64, error)) ([]float64, error) {
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		ladder, err := pilot()
		if err != nil {
			return nil, err
		}
		if err := publishLadder(path, ladder); err != nil {
			return nil, fmt.Errorf("publish the ladder for the other shards: %w", err)
		}
	}
	// Read the file even after a pilot, because another shard may have published its ladder first.
	ladder, err := readLadder(path)
	if err != nil {
		return nil, fmt.Errorf("read the ladder of the shards from %s: %w", path, err)
	}
	return ladder, nil
}

// readLadder returns the rates in the JSON file at path. An empty list is an error.
func readLadder(path string) ([]float64, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var ladder []float64
	if err := json.Unmarshal(data, &ladder); err != nil {
		return nil, err
	}
	if len(ladder) == 0 {
		return nil, errors.New("it has no rates")
	}
	return ladder, nil
}

// publishLadder writes ladder as JSON to a new file at path. An existing file is left unchanged.
// The file is created as a hard link to a temporary file, which is atomic even on a network
// file system.
func publishLadder(path string, ladder []float64) error {
	f, err := os.CreateTemp(filepath.Dir(path), ".ladder-*.tmp")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	// All three calls run in this order, so the file is closed even if writing fails.
	if err := errors.Join(json.NewEncoder(f).Encode(ladder), f.Sync(), f.Close()); err != nil {
		return err
	}
	err = os.Link(f.Name(), path)
	if errors.Is(err, fs.ErrExist) {
		return nil // another shard was first
	}
	return err
}
