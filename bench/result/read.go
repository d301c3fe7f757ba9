package result

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"

	"commitlab/bench/internal/textfile"
)

// Read reads a result directory, or the directories of several shards of one study. It may be
// called while the study is running. Any corrupt file is an error.
//
// Shards need no correction for their machines, because runs are compared only within a block.
func Read(paths ...string) (*Result, error) {
	r := &Result{Dirs: paths}
	owners := map[int]string{} // the directory of each block
	for i, path := range paths {
		s, err := ReadStudy(path)
		if err != nil {
			return nil, err
		}
		if i == 0 {
			r.Study = s
		} else if err := r.Study.join(s); err != nil {
			return nil, fmt.Errorf("cannot combine %s with %s: %w", path, paths[0], err)
		}
		runs, err := readRuns(path, &s, func(*Run) bool { return true })
		if err != nil {
			return nil, err
		}
		for _, run := range runs {
			if owner, ok := owners[run.Block]; ok {
				return nil, fmt.Errorf("cannot combine %s with %s: both hold block %d, which would count twice",
					path, owner, run.Block)
			}
		}
		for _, run := range runs {
			owners[run.Block] = path
		}
		r.Runs = append(r.Runs, runs...)
	}
	slices.SortStableFunc(r.Runs, func(a, b *Run) int { return cmp.Compare(a.Block, b.Block) })
	return r, nil
}

// ReadStudy reads the plan of a result directory, without its runs.
func ReadStudy(dir string) (s Study, err error) {
	path := filepath.Join(dir, StudyFile)
	text, err := os.ReadFile(path)
	if err != nil {
		err = fmt.Errorf("%s is not a result directory: %w", dir, err)
		return s, cmp.Or(textfile.Mistaken(dir, textfile.ResultDir), err)
	}
	// The other fields of another schema may not parse, so the schema is checked first.
	err = json.Unmarshal(text, &s)
	_, corrupt := errors.AsType[*json.SyntaxError](err)
	if !corrupt && s.Schema != Schema {
		err = fmt.Errorf("got the schema %q, want %q: the result is from another version of loadgen", s.Schema, Schema)
	}
	if err := cmp.Or(err, s.check()); err != nil {
		return s, fmt.Errorf("read %s: %w", path, err)
	}
	return s, nil
}

// join adds another shard of the same study to s.
func (s *Study) join(other Study) error {
	differs := ""
	switch {
	case s.Seed != other.Seed:
		differs = "seed"
	case s.Blocks != other.Blocks:
		differs = "number of blocks"
	case !reflect.DeepEqual(s.Configs, other.Configs):
		differs = "configurations"
	case !bytes.Equal(s.Workload.Definition, other.Workload.Definition):
		differs = "workload"
	case s.Pressure != other.Pressure:
		differs = "pressure"
	case !reflect.DeepEqual(s.Disks, other.Disks) || s.Hold != other.Hold:
		differs = "disks, conditions or steps"
	case s.Objective != other.Objective:
		differs = "objective"
	}
	if differs != "" {
		return fmt.Errorf("they differ in their %s, so they are not shards of one study", differs)
	}
	s.Shard = ""
	s.AddNotes(other)
	return nil
}

// AddNotes adds the notes and shortfalls of another plan that s does not have yet.
func (s *Study) AddNotes(other Study) {
	s.Notes = AppendNew(s.Notes, other.Notes...)
	s.NotInEffect = AppendNew(s.NotInEffect, other.NotInEffect...)
}

// AppendNew appends those items, such as notes, that the list does not have yet.
func AppendNew[T any](list []T, more ...T) []T {
	for _, item := range more {
		if !slices.ContainsFunc(list, func(other T) bool { return reflect.DeepEqual(item, other) }) {
			list = append(list, item)
		}
	}
	return list
}

// readRuns returns the runs in a result directory, by disk and configuration.
// wanted selects them by their configuration, disk and block.
func readRuns(dir string, s *Study, wanted func(*Run) bool) (runs []*Run, err error) {
	if hasSummaries(dir) {
		runs, err = readSummaries(dir, s)
		return slices.DeleteFunc(runs, func(run *Run) bool { return !wanted(run) }), err
	}
	for _, d := range s.Disks {
		for _, c := range s.Configs {
			found, err := readCell(dir, c.Name, d.Key(), wanted)
			if err != nil {
				return nil, err
			}
			runs = append(runs, found...)
		}
	}
	return runs, nil
}

// readCell returns the wanted runs of one configuration on one disk.
func readCell(dir, config, disk string, wanted func(*Run) bool) (runs []*Run, err error) {
	name := cell(config, disk)
	parent := filepath.Join(dir, runsDir, name)
	entries, err := os.ReadDir(parent)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, e := range entries {
		block, err := strconv.Atoi(e.Name())
		if err != nil {
			continue // not a run, such as a file of a file manager
		}
		if !wanted(&Run{Config: config, Disk: disk, Block: block}) {
			continue
		}
		run, err := readRun(filepath.Join(parent, e.Name()), name, block)
		if err != nil {
			return nil, err
		}
		if run != nil {
			runs = append(runs, run)
		}
	}
	return runs, nil
}

// readRun returns nil if the run in dir has neither finished nor measured anything.
func readRun(dir, name string, block int) (*Run, error) {
	path := filepath.Join(dir, runFile)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return readUnfinished(filepath.Join(dir, LogFile), name, block)
	} else if err != nil {
		return nil, err
	}
	var stored storedRun
	if err := json.Unmarshal(text, &stored); err != nil {
		return nil, fmt.Errorf("read %s: the file is truncated or corrupt: %w", path, err)
	}
	if got := cell(stored.Config, stored.diskKey()); got != name || stored.Block != block {
		return nil, fmt.Errorf("read %s: got block %d of %q, want block %d of %q", path, stored.Block, got, block, name)
	}
	if err := stored.readLog(filepath.Join(dir, LogFile)); err != nil {
		return nil, err
	}
	return &stored.Run, nil
}

// readLog verifies the log of a finished run, and adds its content. The log may be missing.
func (r *storedRun) readLog(path string) error {
	text, size, crc, err := readCondensed(path)
	if errors.Is(err, fs.ErrNotExist) {
		r.LogMissing = true // the logs are large, and may be left out when a result is published
		return nil
	}
	if err != nil {
		return err
	}
	if size != r.LogBytes || crc != r.LogCRC {
		return fmt.Errorf("read %s: the file is truncated or corrupt: "+
			"got %d bytes with the checksum %d, want %d bytes with %d", path, size, crc, r.LogBytes, r.LogCRC)
	}
	if err := r.addLog(text); err != nil {
		return fmt.Errorf("read %s: %w", path, err)
	}
	return nil
}

// readUnfinished reads a run of which there is only the log. It returns nil if that has no
// interval.
func readUnfinished(path, name string, block int) (run *Run, err error) {
	text, _, _, err := readCondensed(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	// A power failure can leave zeros, and a kill can leave a part of a line.
	text, _, _ = bytes.Cut(text, []byte{0})
	text = text[:bytes.LastIndexByte(text, '\n')+1]
	err = scanComments(text, runComment, func(r Run) { run = &r })
	if err == nil && run != nil {
		run.Status = Interrupted
		run.Error = "it was killed or is still running"
		err = run.addLog(text)
	}
	switch {
	case err != nil:
		return nil, fmt.Errorf("read %s: %w", path, err)
	case run == nil || !run.Partial():
		return nil, nil
	case cell(run.Config, run.diskKey()) != name || run.Block != block:
		return nil, fmt.Errorf("read %s: the log is not that of block %d of %q", path, block, name)
	}
	return run, nil
}
