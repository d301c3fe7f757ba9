package result

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// ProfiledDir is the subdirectory that holds a second execution of a benchmark run with profiling
// enabled. Profiling adds overhead, so its latencies are never used in comparisons.
const ProfiledDir = "profiled"

// Profile returns the path of the run's profile of the given kind, such as "cpu". If there is no
// such profile, the error wraps fs.ErrNotExist.
func (r *Run) Profile(kind string) (path string, err error) {
	pattern := "*." + kind + ".pprof"
	found, err := fs.Glob(os.DirFS(r.Dir), pattern)
	if err != nil {
		return "", fmt.Errorf("find profile %s in %s: %w", pattern, r.Dir, err)
	}
	switch len(found) {
	case 0:
		return "", fmt.Errorf("find profile %s in %s: %w", pattern, r.Dir, fs.ErrNotExist)
	case 1:
		return filepath.Join(r.Dir, found[0]), nil
	}
	return "", fmt.Errorf("find profile %s in %s: expected one file, found several: %s", pattern, r.Dir, strings.Join(found, ", "))
}
