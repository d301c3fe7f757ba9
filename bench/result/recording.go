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

	steps int // whose outcome is in the log
	bytes int
	crc   uint32
	err   error // of the first write that failed
}

// Record begins a run in place of any earlier attempt, given the Key of its disk. Other files in
// the run's directory are kept. The caller must call Close.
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

// Add appends a period of a run, of which soFar is the record up to now. The period then survives
// the death of the process. It is not synced, because that would disturb a store on the same
// volume. After an error, nothing more is written.
func (w *Recording) Add(soFar *Run, p Period) error {
	first := w.bytes == 0
	w.describe(soFar)
	if first {
		w.comment(runComment, soFar)
	}
	w.comment(periodComment, p)
	w.write(w.encoder.encode(p.Intervals))
	return w.err
}

// Finish adds the intervals, samples and rolls that r itself holds, and stores the run durably.
func (w *Recording) Finish(r *Run) error {
	w.describe(r)
	if len(r.Samples) > 0 || len(r.Rolls) > 0 {
		w.comment(periodComment, Period{Samples: r.Samples, Rolls: r.Rolls})
	}
	w.write(w.encoder.encode(r.Intervals))
	if err := cmp.Or(w.err, w.log.Sync()); err != nil {
		return fmt.Errorf("save a run: %w", err)
	}
	return writeJSON(filepath.Join(w.dir, runFile), storedRun{*r, w.bytes, w.crc})
}

// Close closes the log.
func (w *Recording) Close() error { return w.log.Close() }

// describe writes the header and the outcomes of the steps, unless they are already in the log.
func (w *Recording) describe(r *Run) {
	if w.bytes == 0 {
		w.write(encodeHeader(r))
	} else {
		w.write(encodeSteps(r.Steps, w.steps))
	}
	w.steps = len(r.Steps)
}

func (w *Recording) comment(prefix string, v any) {
	line, err := encodeComment(prefix, v)
	w.err = cmp.Or(w.err, err)
	w.write(line)
}

func (w *Recording) write(text []byte) {
	if w.err != nil || len(text) == 0 {
		return
	}
	_, w.err = w.log.Write(text)
	w.bytes += len(text)
	w.crc = crc32.Update(w.crc, crc32.IEEETable, text)
}
