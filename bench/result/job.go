package result

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// jobsFile holds the JobRuns of a result, if it has any.
const jobsFile = "jobs.json"

// A Measure is something that a store uses, with one value for each run.
type Measure string

const (
	CPUTime      Measure = "cpu_ns"
	WallTime     Measure = "wall_ns"
	WrittenBytes Measure = "written_bytes"
	MemoryBytes  Measure = "memory_bytes"
	LogSyncs     Measure = "log_syncs"
)

// A JobRun is one short run of a Go benchmark at full speed, by one build of the store. The runs of
// a job in the same round have shared the machine.
type JobRun struct {
	Job    string `json:"job"`
	Config string `json:"config"`
	Round  int    `json:"round"`
	// Values are for one message or one restart, except the memory. They are empty if the run has an
	// Error, or if the build does not have the job.
	Values map[Measure]float64 `json:"values,omitempty"`
	Error  string              `json:"error,omitempty"` // continues the words "The job"
}

// SaveJobs replaces the runs of the jobs.
func (d *Dir) SaveJobs(runs []JobRun) error { return writeJSON(filepath.Join(d.path, jobsFile), runs) }

// HasJobs reports whether jobs have been saved.
func (d *Dir) HasJobs() bool {
	_, err := os.Stat(filepath.Join(d.path, jobsFile))
	return err == nil
}

// readJobs returns the runs of the jobs in a result directory, which may have none.
func readJobs(dir string) (runs []JobRun, err error) {
	path := filepath.Join(dir, jobsFile)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(text, &runs); err != nil {
		return nil, fmt.Errorf("read %s: the file is truncated or corrupt: %w", path, err)
	}
	return runs, nil
}
