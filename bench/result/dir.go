package result

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"commitlab/engine/fsutil"
)

// Dir is the directory of a study, or of a single run that stands alone.
type Dir struct {
	// Path is the directory as it was given.
	Path string
	// Study is nil when the directory is that of a single run.
	Study *Study

	zipped *zippedRuns // nil where the runs are on disk
}

const runsDir = "runs"

// utcLayout names a study's directory. It has no colon, which some file
// systems refuse.
const utcLayout = "20060102T150405Z"

// CreateStudy makes root/<utc>-<name> with study.json in it. It fills Schema,
// and Start if that is zero; see MakeDir.
func CreateStudy(root string, s Study) (*Dir, error) {
	s.Schema = StudySchema
	if s.Start.IsZero() {
		s.Start = time.Now()
	}
	if err := s.Validate(); err != nil {
		return nil, err
	}
	path, err := MakeDir(root, s.Start, s.Name)
	if err != nil {
		return nil, fmt.Errorf("create study: %w", err)
	}
	if err := writeJSON(filepath.Join(path, StudyFile), &s); err != nil {
		return nil, fmt.Errorf("create study: %w", err)
	}
	return &Dir{Path: path, Study: &s}, nil
}

// MakeDir makes a directory of its own for a result, root/<utc>-<name>, with a number
// behind it if there are several in one second.
func MakeDir(root string, start time.Time, name string) (string, error) {
	if err := os.MkdirAll(root, 0o777); err != nil {
		return "", err
	}
	first := filepath.Join(root, start.UTC().Format(utcLayout)+"-"+name)
	path := first
	for n := 2; ; n++ {
		if err := os.Mkdir(path, 0o777); !errors.Is(err, fs.ErrExist) {
			return path, err
		}
		path = fmt.Sprintf("%s-%d", first, n)
	}
}

// View creates a directory inside d for another program that runs some cells of
// the study: with a study.json of its own and the runs of d. The caller removes
// it.
func (d *Dir) View(s Study) (*Dir, error) {
	s.Schema = StudySchema
	path, err := os.MkdirTemp(d.Path, "view-")
	if err != nil {
		return nil, fmt.Errorf("create view of study: %w", err)
	}
	err = errors.Join(
		s.Validate(),
		os.MkdirAll(filepath.Join(d.Path, runsDir), 0o777),
		os.Symlink(filepath.Join("..", runsDir), filepath.Join(path, runsDir)),
		writeJSON(filepath.Join(path, StudyFile), &s),
	)
	if err != nil {
		return nil, fmt.Errorf("create view of study: %w", errors.Join(err, os.RemoveAll(path)))
	}
	return &Dir{Path: path, Study: &s}, nil
}

// Open opens the directory of a study or of a run. Any other directory is an
// error. Runs that are in a ZipFile are read into memory.
func Open(path string) (*Dir, error) {
	var s Study
	err := readJSON(nil, filepath.Join(path, StudyFile), &s)
	switch {
	case err == nil:
		if s.Schema != StudySchema {
			return nil, fmt.Errorf("open %s: schema of %s is %q, want %q: the result was written by another version of loadgen", path, StudyFile, s.Schema, StudySchema)
		}
		// Names become paths.
		if err := s.Validate(); err != nil {
			return nil, fmt.Errorf("open %s: %w", filepath.Join(path, StudyFile), err)
		}
		zipped, err := openZippedRuns(path, maxUnzippedBytes)
		if err != nil {
			return nil, err
		}
		return &Dir{Path: path, Study: &s, zipped: zipped}, nil
	case !errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf("open study: %w", err)
	}
	if _, err := os.Stat(filepath.Join(path, ManifestFile)); err != nil {
		return nil, fmt.Errorf("open %s: neither %s nor %s in it: %w", path, StudyFile, ManifestFile, err)
	}
	return &Dir{Path: path}, nil
}

// RunPath returns the directory of one run of the study.
func (d *Dir) RunPath(cell string, block int) string {
	return filepath.Join(d.Path, runsDir, cell, fmt.Sprintf("%03d", block))
}

// CreateRun starts the run that the manifest names by Cell and Block. An
// earlier attempt of the same run is moved aside, to <block>~<n>, and is no
// longer among Runs: evidence is never written over.
func (d *Dir) CreateRun(m Manifest) (*Writer, error) {
	if d.Study == nil {
		return nil, fmt.Errorf("create run in %s: not the directory of a study", d.Path)
	}
	if err := checkName("cell", m.Cell); err != nil {
		return nil, err
	}
	if m.Block < 1 {
		return nil, fmt.Errorf("create run of cell %s: block is %d, want 1 or more", m.Cell, m.Block)
	}
	path := d.RunPath(m.Cell, m.Block)
	if err := moveAside(path); err != nil {
		return nil, err
	}
	m.Study = d.Study.Name
	return CreateRun(path, m)
}

func moveAside(path string) error {
	for n := 1; ; n++ {
		if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		aside := path + "~" + strconv.Itoa(n)
		if _, err := os.Lstat(aside); err == nil {
			continue
		}
		if err := os.Rename(path, aside); err != nil {
			return fmt.Errorf("move earlier attempt aside: %w", err)
		}
		return nil
	}
}

// DroppedFile holds a Dropped in each line.
const DroppedFile = "dropped.jsonl"

// Dropped is a block of a study whose runs were moved aside, all of them.
type Dropped struct {
	Block int       `json:"block"`
	Why   string    `json:"why"`
	Time  time.Time `json:"time"`
}

// DropBlock moves the runs of all cells in a block aside, where Runs does not find
// them, and notes why.
func (d *Dir) DropBlock(block int, why string) error {
	var errs []error
	for _, c := range d.Study.Cells {
		errs = append(errs, moveAside(d.RunPath(c.Name, block)))
	}
	f, err := os.OpenFile(filepath.Join(d.Path, DroppedFile), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o666)
	if err != nil {
		return errors.Join(append(errs, err)...)
	}
	errs = append(errs, json.NewEncoder(f).Encode(Dropped{Block: block, Why: why, Time: time.Now()}), f.Close())
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("drop block %d of %s: %w", block, d.Path, err)
	}
	return nil
}

// Dropped lists the blocks that were dropped.
func (d *Dir) Dropped() ([]Dropped, error) {
	var all []Dropped
	for line, err := range ReadLines[Dropped](filepath.Join(d.Path, DroppedFile)) {
		if errors.Is(err, fs.ErrNotExist) {
			break
		}
		if err != nil {
			return all, err
		}
		all = append(all, line)
	}
	return all, nil
}

// Runs opens all runs, ordered by cell (in the order of the study) and block.
// A run whose manifest cannot be read is reported in the error, joined with
// the others; the runs that could be read are returned all the same.
func (d *Dir) Runs() ([]*Run, error) {
	if d.Study == nil {
		r, err := OpenRun(d.Path)
		if err != nil {
			return nil, err
		}
		return []*Run{r}, nil
	}
	var runs []*Run
	var errs []error
	for _, c := range d.Study.Cells {
		blocks, _, err := d.blocks(c.Name)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		for _, b := range blocks {
			r, err := openRun(d.zipped, d.RunPath(c.Name, b))
			if err != nil {
				errs = append(errs, err)
				continue
			}
			runs = append(runs, r)
		}
	}
	return runs, errors.Join(errs...)
}

// Superseded lists the directories of attempts that were moved aside, so that
// a report can count how many there were.
func (d *Dir) Superseded() ([]string, error) {
	if d.Study == nil {
		return nil, nil
	}
	var paths []string
	var errs []error
	for _, c := range d.Study.Cells {
		_, aside, err := d.blocks(c.Name)
		errs = append(errs, err)
		paths = append(paths, aside...)
	}
	return paths, errors.Join(errs...)
}

// blocks lists the blocks of a cell that were run, in ascending order, and the
// directories of earlier attempts.
func (d *Dir) blocks(cell string) (blocks []int, aside []string, err error) {
	path := filepath.Join(d.Path, runsDir, cell)
	entries, err := d.zipped.readDir(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil, nil // not run yet
	}
	if err != nil {
		return nil, nil, err
	}
	for _, e := range entries {
		if n, err := strconv.Atoi(e.Name()); err == nil && n > 0 {
			blocks = append(blocks, n)
		} else {
			aside = append(aside, filepath.Join(path, e.Name()))
		}
	}
	slices.Sort(blocks)
	return blocks, aside, nil
}

func readJSON(from *zippedRuns, path string, v any) error {
	f, err := from.open(path)
	if err != nil {
		return err
	}
	defer f.Close() // it was only read
	b, err := io.ReadAll(f)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(b, v); err != nil {
		return fmt.Errorf("read %s: %w", path, err)
	}
	return nil
}

// writeJSON replaces the file at path with v, atomically.
func writeJSON(path string, v any) error {
	b, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return fsutil.ReplaceFile(path, append(b, '\n'))
}
