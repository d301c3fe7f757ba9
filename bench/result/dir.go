package result

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"commitlab/engine/fsutil"
)

// These are the names of the files in a result directory.
const (
	StudyFile = "study.json"
	runsDir   = "runs"
	runFile   = "run.json"
	LogFile   = "latency.hlog"
)

// storedRun is the content of run.json.
type storedRun struct {
	Run
	LogBytes int    `json:"log_bytes"`
	LogCRC   uint32 `json:"log_crc32"`
}

// A Dir is a result directory that is open for adding runs. It is locked against other writers
// until Close, or until the process ends.
type Dir struct {
	path string
	lock *os.File
}

// Create creates a directory under parent, named after the study's start time and name, and writes
// study.json. It fills in the schema, and the start time if that is zero.
func Create(parent string, s Study) (*Dir, error) {
	s.Schema = Schema
	if s.Started.IsZero() {
		s.Started = time.Now()
	}
	if err := errors.Join(checkName("study", s.Name), s.validate()); err != nil {
		return nil, err
	}
	path, err := MakeDir(parent, s.Started, s.Name)
	if err != nil {
		return nil, fmt.Errorf("create the result directory: %w", err)
	}
	d, err := lockDir(path)
	if err != nil {
		return nil, err
	}
	if err := writeJSON(filepath.Join(path, StudyFile), s); err != nil {
		return nil, errors.Join(err, d.Close())
	}
	return d, nil
}

// MakeDir creates the empty directory parent/<utc>-name and returns its path. If that exists, it
// appends a number to the name.
func MakeDir(parent string, at time.Time, name string) (string, error) {
	// The format has no colons, which some file systems reject.
	name = at.UTC().Format("20060102T150405Z") + "-" + name
	if err := os.MkdirAll(parent, 0o777); err != nil {
		return "", err
	}
	path := filepath.Join(parent, name)
	for n := 2; ; n++ {
		err := os.Mkdir(path, 0o777)
		nameTaken := errors.Is(err, fs.ErrExist)
		if !nameTaken {
			return path, err
		}
		path = filepath.Join(parent, fmt.Sprintf("%s-%d", name, n))
	}
}

// Resume opens an existing result directory. The result omits the interrupted runs, which are to be
// repeated.
func Resume(path string) (*Dir, *Result, error) {
	if hasSummaries(path) {
		return nil, nil, fmt.Errorf("cannot resume %s: it has only the summaries of its runs; start a new study", path)
	}
	d, err := lockDir(path)
	if err != nil {
		return nil, nil, err
	}
	r, err := Read(path)
	if err != nil {
		return nil, nil, errors.Join(err, d.Close())
	}
	r.Runs = slices.DeleteFunc(r.Runs, func(run *Run) bool { return run.Status == Interrupted })
	return d, r, nil
}

// lockDir opens a result directory with an exclusive flock. It fails if another study has the lock.
func lockDir(path string) (*Dir, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("open the result directory: %w", err)
	}
	// Other errors are ignored, because some network file systems cannot lock a directory.
	if err := unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB); errors.Is(err, unix.EWOULDBLOCK) {
		inUse := fmt.Errorf("the result directory %s is in use by a study that is still running", path)
		return nil, errors.Join(inUse, f.Close())
	}
	return &Dir{path, f}, nil
}

// Path returns the path of the directory.
func (d *Dir) Path() string { return d.path }

// RunDir returns the path of the directory for the files of one run. Record creates the directory.
func (d *Dir) RunDir(config, disk string, block int) string {
	return filepath.Join(d.path, runsDir, configDirName(config, disk), strconv.Itoa(block))
}

// configDirName returns the name of the directory for the runs of a configuration on the disk
// with a [Disk.Key].
func configDirName(config, disk string) string {
	if disk == "" { // the real disk
		return config
	}
	return config + "@" + strings.ReplaceAll(disk, "/", "_")
}

// Save stores a whole run at once; see Record.
func (d *Dir) Save(r *Run) error {
	w, err := d.Record(r.Config, r.DiskKey(), r.Block)
	if err != nil {
		return err
	}
	return errors.Join(w.Finish(r), w.Close())
}

// Close releases the lock.
func (d *Dir) Close() error { return d.lock.Close() }

func writeJSON(path string, v any) error {
	text, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return fsutil.ReplaceFile(path, append(text, '\n'))
}
