package profile

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
)

// Path returns the file in dir to which Start writes the profile of kind k.
func (k Kind) Path(dir string) string { return filepath.Join(dir, string(k)+".pprof") }

// Start starts the given profiles. The function that it returns stops them and writes them to dir,
// which must exist.
func Start(dir string, kinds []Kind) (finish func() error, err error) {
	var running []recording
	// The CPU profiler starts last and stops first, to leave out the wall profiler's setup.
	for _, kind := range []Kind{Wall, CPU} {
		if !slices.Contains(kinds, kind) {
			continue
		}
		r := recording{kind: kind, data: new(bytes.Buffer)}
		r.stop, err = kind.start(r.data)
		if err != nil {
			for _, started := range running {
				_ = started.stop() // the profile is discarded
			}
			return nil, fmt.Errorf("start %s profile: %w", kind, err)
		}
		running = append(running, r)
	}
	return func() error { return finishAll(running, dir) }, nil
}

// finishAll stops the recordings in reverse order, and writes their profiles to dir.
func finishAll(recordings []recording, dir string) (errs error) {
	for _, r := range slices.Backward(recordings) {
		if err := r.finish(dir); err != nil {
			errs = errors.Join(errs, fmt.Errorf("write %s profile: %w", r.kind, err))
		}
	}
	return errs
}

// recording is a profile that has been started.
type recording struct {
	kind Kind
	data *bytes.Buffer
	stop func() error
}

// finish stops the profile and writes it to dir, even if stopping fails.
func (r recording) finish(dir string) error {
	stopErr := r.stop()
	writeErr := os.WriteFile(r.kind.Path(dir), r.data.Bytes(), 0o666)
	return errors.Join(stopErr, writeErr)
}
