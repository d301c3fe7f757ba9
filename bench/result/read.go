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

// Read reads a result directory. It may be called while the study is running. Any corrupt file is
// an error.
//
// Several paths must be shards of one study: directories that each hold some of its blocks. Read
// combines their runs. Shards may come from different machines, because runs are compared only
// within a block.
func Read(paths ...string) (*Result, error) {
	r := &Result{Dirs: paths}
	dirOfBlock := map[int]string{}
	for i, path := range paths {
		study, err := ReadStudy(path)
		if err != nil {
			return nil, err
		}
		if i == 0 {
			r.Study = study
		} else if err := r.Study.mergeShard(study); err != nil {
			return nil, fmt.Errorf("cannot combine %s with %s: %w", path, paths[0], err)
		}
		runs, err := readRuns(path, &study, func(*Run) bool { return true })
		if err != nil {
			return nil, err
		}
		for _, run := range runs {
			if otherDir, ok := dirOfBlock[run.Block]; ok {
				return nil, fmt.Errorf("cannot combine %s with %s: both hold block %d, which would count twice",
					path, otherDir, run.Block)
			}
		}
		// This is a second loop because the runs of one directory may share a block.
		for _, run := range runs {
			dirOfBlock[run.Block] = path
			run.deriveReading(study.WorkloadOf(run.Config))
		}
		r.Runs = append(r.Runs, runs...)
		jobs, err := readJobs(path)
		if err != nil {
			return nil, err
		}
		r.Jobs = append(r.Jobs, jobs...)
	}
	slices.SortStableFunc(r.Runs, func(a, b *Run) int { return cmp.Compare(a.Block, b.Block) })
	return r, nil
}

// ReadStudy reads the plan of a result directory, without its runs.
func ReadStudy(dir string) (s Study, err error) {
	path := filepath.Join(dir, StudyFile)
	text, err := os.ReadFile(path)
	if err != nil {
		if wrongKind := textfile.WrongKindError(dir, textfile.ResultDir); wrongKind != nil {
			return s, wrongKind // says what dir is instead
		}
		return s, fmt.Errorf("%s is not a result directory: %w", dir, err)
	}
	if err := s.decode(text); err != nil {
		return s, fmt.Errorf("read %s: %w", path, err)
	}
	return s, nil
}

// decode fills in s from the text of study.json, and validates it.
func (s *Study) decode(text []byte) error {
	err := json.Unmarshal(text, s)
	_, invalidJSON := errors.AsType[*json.SyntaxError](err)
	switch {
	case invalidJSON:
		return err
	case s.Schema != Schema: // checked before other errors, since it explains a field of a wrong type
		return fmt.Errorf("got the schema %q, want %q: the result is from another version of loadgen", s.Schema, Schema)
	case err != nil:
		return err
	}
	return s.validate()
}

// mergeShard returns an error unless other is a shard of the same study as s. It then adds the
// notes of other to s, and clears s.Shard.
func (s *Study) mergeShard(other Study) error {
	differingPart := ""
	switch {
	case s.Seed != other.Seed:
		differingPart = "seed"
	case s.Schedule != other.Schedule:
		differingPart = "schedule of requests"
	case s.Blocks != other.Blocks:
		differingPart = "number of blocks"
	case !reflect.DeepEqual(s.Configs, other.Configs):
		differingPart = "configurations"
	case !bytes.Equal(s.Workload.Definition, other.Workload.Definition):
		differingPart = "workload"
	case s.Pressure != other.Pressure:
		differingPart = "pressure"
	case !reflect.DeepEqual(s.Disks, other.Disks) || s.HoldDuration != other.HoldDuration:
		differingPart = "disks, pressures, varied values or steps"
	case s.Objective != other.Objective:
		differingPart = "objective"
	}
	if differingPart != "" {
		return fmt.Errorf("they differ in their %s, so they are not shards of one study", differingPart)
	}
	s.Shard = ""
	s.Notes = AppendNew(s.Notes, other.Notes...)
	s.NotInEffect = AppendNew(s.NotInEffect, other.NotInEffect...)
	return nil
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

// readRuns returns the runs in a result directory, by disk and configuration. It reads the
// summariesFile if there is one, and otherwise the directories of the runs. The filter wanted may
// use only a run's configuration, disk and block.
func readRuns(dir string, s *Study, wanted func(*Run) bool) (runs []*Run, err error) {
	if hasSummaries(dir) {
		runs, err = readSummaries(dir, s)
		if err != nil {
			return nil, err
		}
		return slices.DeleteFunc(runs, func(run *Run) bool { return !wanted(run) }), nil
	}
	for _, d := range s.Disks {
		for _, c := range s.On(d).Configs {
			found, err := readConfigRuns(dir, c.Name, d.Key(), wanted)
			if err != nil {
				return nil, err
			}
			runs = append(runs, found...)
		}
	}
	return runs, nil
}

// readConfigRuns returns the wanted runs of one configuration on one disk. A configuration without
// a directory has no runs, which is not an error.
func readConfigRuns(dir, config, disk string, wanted func(*Run) bool) (runs []*Run, err error) {
	configDir := configDirName(config, disk)
	parent := filepath.Join(dir, runsDir, configDir)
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
		run, err := readRun(filepath.Join(parent, e.Name()), configDir, block)
		if err != nil {
			return nil, err
		}
		if run != nil { // nil is an unfinished run that has measured nothing
			runs = append(runs, run)
		}
	}
	return runs, nil
}

// readRun reads the run in dir, and checks that it belongs to the given configDir and block.
// Without run.json, the run is read from its log as unfinished. If such a run has measured nothing,
// the result is nil.
func readRun(dir, configDir string, block int) (*Run, error) {
	path := filepath.Join(dir, runFile)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return readUnfinished(filepath.Join(dir, LogFile), configDir, block)
	} else if err != nil {
		return nil, err
	}
	var stored storedRun
	if err := json.Unmarshal(text, &stored); err != nil {
		return nil, fmt.Errorf("read %s: the file is truncated or corrupt: %w", path, err)
	}
	if got := configDirName(stored.Config, stored.DiskKey()); got != configDir || stored.Block != block {
		return nil, fmt.Errorf("read %s: got block %d of %q, want block %d of %q",
			path, stored.Block, got, block, configDir)
	}
	if err := stored.readLog(filepath.Join(dir, LogFile)); err != nil {
		return nil, err
	}
	return &stored.Run, nil
}

// readLog checks the size and checksum of a finished run's log, and adds the log's content to r. A
// missing log only sets r.LogMissing.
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

// readUnfinished rebuilds an interrupted run from the intact lines of its log, and checks that it
// belongs to the given configDir and block. It returns nil if the log is missing or has no
// interval.
func readUnfinished(path, configDir string, block int) (run *Run, err error) {
	text, _, _, err := readCondensed(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	text = intactLines(text)
	// There is no run.json, but a comment in the log has the Run as it was in its first period.
	if err := scanComments(text, runPrefix, func(r Run) { run = &r }); err != nil {
		return nil, fmt.Errorf("read %s: %w", path, err)
	}
	if run == nil { // the log ends before its first period
		return nil, nil
	}
	run.Status = Interrupted
	run.Error = "it was killed or is still running"
	if err := run.addLog(text); err != nil {
		return nil, fmt.Errorf("read %s: %w", path, err)
	}
	if len(run.Intervals) == 0 {
		return nil, nil
	}
	if configDirName(run.Config, run.DiskKey()) != configDir || run.Block != block {
		return nil, fmt.Errorf("read %s: the log is not that of block %d of %q", path, block, configDir)
	}
	return run, nil
}

// intactLines returns the complete lines before the first zero byte of a log. A power failure can
// leave zeros, and a kill can leave a part of a line.
func intactLines(log []byte) []byte {
	beforeZeros, _, _ := bytes.Cut(log, []byte{0})
	lastLineEnd := bytes.LastIndexByte(beforeZeros, '\n') + 1
	return beforeZeros[:lastLineEnd]
}
