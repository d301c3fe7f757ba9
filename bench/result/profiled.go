package result

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
)

// ProfilesDir is the subdirectory of a result that has a directory for the profiled runs of each
// configuration. Those runs enter no table, so their histograms are not kept.
const ProfilesDir = "profiles"

// ProfiledDir returns the directory of a profiled run in a result.
func ProfiledDir(resultDir, config string, block int) string {
	return filepath.Join(resultDir, ProfilesDir, config, strconv.Itoa(block))
}

// IsProfiledDir reports whether dir has the record of a run.
func IsProfiledDir(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, runFile))
	return err == nil
}

// SaveProfiled writes the record of a profiled run to the directory that holds its profiles.
func SaveProfiled(dir string, r *Run) error { return writeJSON(filepath.Join(dir, runFile), r) }

// ReadProfiled reads the record that SaveProfiled wrote.
func ReadProfiled(dir string) (*Run, error) {
	path := filepath.Join(dir, runFile)
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	r := new(Run)
	if err := json.Unmarshal(data, r); err != nil {
		return nil, fmt.Errorf("read %s: %w", path, err)
	}
	return r, nil
}
