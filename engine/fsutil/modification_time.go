package fsutil

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"
)

// ModTimes advances the modification times of files, so that programs such as rsync notice that
// they have changed. The kernel's own updates are not enough: a write through a mapping updates the
// time only if it causes a page fault, and rsync compares whole seconds.
//
// A file gets the second after its own time, so its age stays about the same, and the time can be
// in the future. A file that is written again within that second would get the same time twice.
// To prevent that, a marker file passes the latest time on to the next ModTimes.
//
// The methods are safe for concurrent use. They ignore files that do not exist, and need the
// permission of the file's owner.
type ModTimes struct {
	marker string
	floor  int64 // Unix time of the marker at the start

	mu     sync.Mutex
	latest int64 // latest Unix time given to a file; guarded by mu
}

// maxLeadSeconds is the most by which a file's time is raised to match that of another. A greater
// difference means that the file is old or the clock was wrong.
const maxLeadSeconds = 60

// NewModTimes returns a ModTimes with the given marker file. Call it before that file is written.
func NewModTimes(marker string) *ModTimes {
	m := &ModTimes{marker: marker}
	if info, err := Stat(marker); err == nil { // a new store has none, and no earlier times
		m.floor = info.ModTime().Unix()
	}
	return m
}

// Advance gives the file at path a time that it did not have before. Call it after the last write.
func (m *ModTimes) Advance(path string) error { return m.advance(path, m.floor) }

// AdvanceAll calls Advance for every file below dir. It follows symbolic links.
func (m *ModTimes) AdvanceAll(dir string) error {
	entries, err := ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, e := range entries {
		advance := m.Advance
		if e.IsDir() {
			advance = m.AdvanceAll
		}
		failed := advance(filepath.Join(dir, e.Name()))
		if err == nil {
			err = failed
		}
	}
	return err
}

// AdvanceMarker advances the time of the marker file to at least that of every other file.
func (m *ModTimes) AdvanceMarker() error {
	m.mu.Lock()
	latest := m.latest
	m.mu.Unlock()
	return m.advance(m.marker, max(m.floor, latest-1))
}

// advance sets the time of a file to the second after its own time or the Unix time floor,
// whichever is later.
func (m *ModTimes) advance(path string, floor int64) error {
	err := resolve(path, func(route string) error {
		info, err := os.Stat(route)
		if err != nil {
			return err
		}
		seconds := info.ModTime().Unix()
		if floor-seconds <= maxLeadSeconds {
			seconds = max(seconds, floor)
		}
		m.mu.Lock()
		m.latest = max(m.latest, seconds+1)
		m.mu.Unlock()
		return os.Chtimes(route, time.Time{}, time.Unix(seconds+1, 0))
	})
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
