package result

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"path/filepath"
)

// sums returns the SHA-256 of the files that a Writer wrote in dir, by name.
func sums(dir string) (map[string]string, error) {
	all := make(map[string]string)
	for _, name := range []string{LatencyFile, CountersFile, OutliersFile} {
		sum, err := sumOf(nil, filepath.Join(dir, name))
		if err != nil {
			return nil, err
		}
		all[name] = sum
	}
	return all, nil
}

func sumOf(from *zippedRuns, path string) (string, error) {
	f, err := from.open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	h := sha256.New()
	if _, err := io.Copy(h, f); err != nil {
		return "", err
	}
	return hex.EncodeToString(h.Sum(nil)), nil
}

// Check returns an error unless the run's files are those that it wrote: what was cut,
// doubled or taken from another run can often be read. A run without an end, and one from
// before there were sums, has none to check.
func (r *Run) Check() error {
	var errs []error
	for name, want := range r.Manifest.Sums {
		got, err := sumOf(r.zipped, filepath.Join(r.Dir, filepath.Base(name)))
		if err == nil && got != want {
			err = fmt.Errorf("%s has changed since the run ended", filepath.Join(r.Dir, name))
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}
