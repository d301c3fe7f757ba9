package mmaptest

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// These methods simulate the functions of the same name in packages fsutil and os, so that a Heap
// sees every operation on a file. They do not allocate real blocks; tests that need those use a
// real file system.

// Fallocate extends f to size bytes if it is shorter, and starts tracking it. The length is not
// durable until SyncFile or Region.Sync is called.
func (m *memory) Fallocate(f *os.File, size int64) error {
	return m.withTrackedFile(f, func(*file) error {
		info, err := f.Stat()
		if err != nil || info.Size() >= size {
			return err
		}
		return f.Truncate(size)
	})
}

// SyncFile makes the length of f and its contents in the simulated page cache durable. Data that
// was only written through a mapping is not included.
func (m *memory) SyncFile(f *os.File) error { return m.withTrackedFile(f, (*file).sync) }

// SyncFileSystem is like SyncFile and SyncDir for everything below dir. Unlike the system call, it
// leaves the rest of the file system alone.
func (m *memory) SyncFileSystem(dir *os.File) error {
	return filepath.WalkDir(dir.Name(), func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil: // the walk could not read this entry
		case entry.IsDir():
			err = m.SyncDir(path)
		default:
			err = m.syncPath(path)
		}
		if errors.Is(err, fs.ErrNotExist) { // deleted during the walk
			return nil
		}
		return err
	})
}

// syncPath makes the file at path durable in the simulation. A file that the Heap does not track
// needs no sync, because a simulated crash leaves it unchanged.
func (m *memory) syncPath(path string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	if tracked := m.findTracked(info); tracked != nil {
		return tracked.sync()
	}
	return nil
}

// WriteAt writes p to the page cache and to all mappings of f. The data is not durable until it is
// synced. If f was not tracked yet, its previous contents count as durable.
func (m *memory) WriteAt(f *os.File, p []byte, off int64) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	tracked, err := m.trackAsDurable(f)
	if err != nil {
		return err
	}
	if off < int64(len(tracked.mappedData)) {
		copy(tracked.mappedData[off:], p)
	}
	_, err = f.WriteAt(p, off)
	return err
}

// PunchHole zeroes a range of f in the page cache and in all mappings. The change is not durable
// until it is synced.
func (m *memory) PunchHole(f *os.File, off, n int64) error {
	return m.withTrackedFile(f, func(tracked *file) error {
		if mappedBytes := int64(len(tracked.mappedData)); off < mappedBytes {
			clear(tracked.mappedData[off:min(off+n, mappedBytes)])
		}
		_, err := f.WriteAt(make([]byte, n), off)
		return err
	})
}

// NextData simulates lseek with SEEK_DATA. It always returns off, as if the file had no holes. The
// real file system cannot answer, because it does not see writes to a simulated mapping.
func (m *memory) NextData(_ *os.File, off, _ int64) (int64, error) { return off, nil }

// NextHole always returns size, as if the file had no holes.
func (m *memory) NextHole(_ *os.File, _, size int64) (int64, error) { return size, nil }

// Remove deletes a file. Until SyncDir is called, a simulated crash may undo the deletion.
func (m *memory) Remove(path string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	return os.Remove(path)
}

// SyncDir makes the directory entries of dir durable. It saves the current names of the tracked
// files in m.syncedNames, and a simulated crash can revert the directory only to that state.
func (m *memory) SyncDir(dir string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	absoluteDir, err := filepath.Abs(dir)
	if err != nil {
		return err
	}
	entries, err := os.ReadDir(absoluteDir)
	if err != nil {
		return err
	}
	filesByName := make(map[string]*file)
	for _, entry := range entries {
		info, err := entry.Info()
		if errors.Is(err, fs.ErrNotExist) {
			continue // deleted since the directory was read
		}
		if err != nil {
			return err
		}
		if tracked := m.findTracked(info); tracked != nil {
			filesByName[entry.Name()] = tracked
			tracked.awaitsName = false // a file created with O_TMPFILE now has a durable name
		}
	}
	m.syncedNames[absoluteDir] = filesByName
	return nil
}

// withTrackedFile passes the simulated state of f to the given function while holding mu. It
// creates that state if f has not been seen before.
func (m *memory) withTrackedFile(f *os.File, call func(tracked *file) error) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	tracked, _, err := m.track(f)
	if err != nil {
		return err
	}
	return call(tracked)
}
