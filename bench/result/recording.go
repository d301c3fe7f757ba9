package result

import (
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
)

// A Recording writes the log of a run while the run goes on. Until Finish has succeeded, the run is
// read as interrupted. It is not safe for concurrent use.
type Recording struct {
	dir     string
	log     *os.File
	encoder intervalEncoder

	stepsWritten int // number of steps whose outcome is in the log
	bytesWritten int
	crc          uint32
	err          error // of the first write that failed
}

// Record creates the log of a run, after deleting the log and the run.json of any earlier attempt.
// Other files in the run's directory are kept. The caller must call Close.
func (d *Dir) Record(config, disk string, block int) (*Recording, error) {
	dir := d.RunDir(config, disk, block)
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return nil, fmt.Errorf("record a run: %w", err)
	}
	for _, name := range []string{runFile, LogFile} {
		err := os.Remove(filepath.Join(dir, name))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("record a run: %w", err)
		}
	}
	log, err := os.Create(filepath.Join(dir, LogFile))
	if err != nil {
		return nil, fmt.Errorf("record a run: %w", err)
	}
	return &Recording{dir: dir, log: log}, nil
}

// Add appends the measurements of a period to the log, so that they survive if the process is
// killed. The first call also stores runSoFar, which takes the place of run.json if the run never
// finishes.
//
// The log is not synced, because that would disturb a store on the same volume. After an error,
// nothing more is written.
func (w *Recording) Add(runSoFar *Run, p Period) error {
	isFirstPeriod := w.bytesWritten == 0
	w.writeNewSteps(runSoFar)
	if isFirstPeriod {
		w.writeComment(runPrefix, runSoFar)
	}
	w.writeComment(periodPrefix, p)
	w.write(w.encoder.encode(p.Intervals))
	return w.err
}

// Finish appends the new steps, samples, rolls and intervals of r to the log, and syncs the log. It
// then writes run.json, which marks the run as finished.
func (w *Recording) Finish(r *Run) error {
	w.writeNewSteps(r)
	if len(r.Samples) > 0 || len(r.Rolls) > 0 {
		w.writeComment(periodPrefix, Period{Samples: r.Samples, Rolls: r.Rolls})
	}
	w.write(w.encoder.encode(r.Intervals))
	// The writes keep their first error in w.err. It takes precedence over an error of the sync.
	if err := cmp.Or(w.err, w.log.Sync()); err != nil {
		return fmt.Errorf("save a run: %w", err)
	}
	return writeJSON(filepath.Join(w.dir, runFile), storedRun{*r, w.bytesWritten, w.crc})
}

// Close closes the log.
func (w *Recording) Close() error { return w.log.Close() }

// writeNewSteps writes the outcomes of the steps that are not yet in the log. An empty log gets the
// whole header, which includes those outcomes.
func (w *Recording) writeNewSteps(r *Run) {
	if w.bytesWritten == 0 {
		w.write(encodeHeader(r))
	} else {
		w.write(encodeSteps(r.Steps, w.stepsWritten))
	}
	w.stepsWritten = len(r.Steps)
}

// writeComment writes a line with the prefix and v as JSON. The first error is kept in w.err.
func (w *Recording) writeComment(prefix string, v any) {
	line, err := encodeComment(prefix, v)
	w.err = cmp.Or(w.err, err)
	w.write(line) // does nothing after an error
}

// write appends text to the log and updates the size and checksum, unless w has already failed.
func (w *Recording) write(text []byte) {
	if w.err != nil || len(text) == 0 {
		return
	}
	_, w.err = w.log.Write(text)
	w.bytesWritten += len(text)
	w.crc = crc32.Update(w.crc, crc32.IEEETable, text)
}
