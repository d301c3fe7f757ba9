package fsutil

import (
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
	markerPath string
	floorUnix  int64 // Unix time of the marker at the start

	mu         sync.Mutex
	latestUnix int64 // latest Unix time given to a file; guarded by mu
}

// maxLeadSeconds is the most by which a file's time is raised to match that of another. A greater
// difference means that the file is old or the clock was wrong.
const maxLeadSeconds = 60

// NewModTimes returns a ModTimes that continues from the latest time that the previous ModTimes
// assigned. That time is saved as the modification time of the file at markerPath. Call NewModTimes
// before the file is written, because a write replaces the saved time.
func NewModTimes(markerPath string) *ModTimes {
	m := &ModTimes{markerPath: markerPath}
	if info, err := Stat(markerPath); err == nil { // a new store has no marker file
		m.floorUnix = info.ModTime().Unix()
	}
	return m
}

// Advance gives the file at path a time that it did not have before. Call it after the last write.
func (m *ModTimes) Advance(path string) error { return m.advancePast(path, m.floorUnix) }

// AdvanceAll calls Advance for every file below dir, following symbolic links. It continues after a
// failure and returns the first error.
func (m *ModTimes) AdvanceAll(dir string) error {
	entries, err := ReadDir(dir)
	if err != nil {
		return ignoreNotExist(err)
	}
	var firstErr error
	for _, entry := range entries {
		path := filepath.Join(dir, entry.Name())
		var entryErr error
		if entry.IsDir() {
			entryErr = m.AdvanceAll(path)
		} else {
			entryErr = m.Advance(path)
		}
		if firstErr == nil {
			firstErr = entryErr
		}
	}
	return firstErr
}

// AdvanceMarker saves the latest time that m has given to a file, so that the next ModTimes does
// not assign it again. It does so by advancing the marker file's modification time to at least that
// time.
func (m *ModTimes) AdvanceMarker() error {
	m.mu.Lock()
	latestUnix := m.latestUnix
	m.mu.Unlock()
	// advancePast adds one second, so latestUnix-1 is enough for the marker to reach latestUnix.
	return m.advancePast(m.markerPath, max(m.floorUnix, latestUnix-1))
}

// advancePast sets the modification time of a file to max(its current time, floorUnix) plus one
// second. It ignores a floor that is more than maxLeadSeconds after the file's time, so that an old
// file keeps its age. A missing file is not an error.
func (m *ModTimes) advancePast(path string, floorUnix int64) error {
	err := withOSPath(path, func(osPath string) error {
		info, err := os.Stat(osPath)
		if err != nil {
			return err
		}
		modTimeUnix := info.ModTime().Unix()
		if floorUnix-modTimeUnix <= maxLeadSeconds {
			modTimeUnix = max(modTimeUnix, floorUnix)
		}
		advancedUnix := modTimeUnix + 1
		m.mu.Lock()
		m.latestUnix = max(m.latestUnix, advancedUnix) // for AdvanceMarker
		m.mu.Unlock()
		var keepAccessTime time.Time
		return os.Chtimes(osPath, keepAccessTime, time.Unix(advancedUnix, 0))
	})
	return ignoreNotExist(err)
}
