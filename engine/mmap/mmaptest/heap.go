package mmaptest

import (
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"syscall"

	"commitlab/engine/mmap"
)

// A Heap is a Disk and a mmap.Mapper that simulates mappings in Go memory and supports fault
// injection. Create one with NewHeap.
type Heap struct {
	*Faults
	// LoseNames makes CrashClone undo directory changes that were not followed by SyncDir: new
	// files disappear, and removed or renamed files return under their old names. Set it before the
	// Heap is first used.
	LoseNames bool
	memory    *memory
}

// NewHeap returns a Heap that does not track any files yet.
func NewHeap() *Heap {
	m := &memory{syncedNames: make(map[string]map[string]*file)}
	return &Heap{Faults: NewFaults(m, m), memory: m}
}

// memory implements the simulated disk and mappings of a Heap, without the tracing and fault
// injection.
type memory struct {
	mu          sync.Mutex
	files       []*file                     // tracked files, oldest first; guarded by mu
	syncedNames map[string]map[string]*file // synced entries of each directory; guarded by mu
}

// file holds the simulated state of one file, which is identified by its inode rather than its
// name. The fields are guarded by memory.mu. The mapped bytes themselves are not, because callers
// access them directly.
type file struct {
	// awaitsName marks a file that was created without a name, until its directory is synced. It
	// has no link at first, but is not deleted.
	awaitsName bool

	osFile        *os.File    // private descriptor, which also prevents reuse of the inode
	info          os.FileInfo // for os.SameFile
	mappedData    []byte      // nil while no Region is mapped
	mappingCount  int         // number of Regions not yet unmapped
	mayBeModified bool        // mappedData has had a writable mapping
	syncedData    []byte      // bytes past the end of the slice are zero
	lengthSynced  bool        // whether the length of the file is durable
}

// Map simulates mmap.OS.Map. The first mapping of a file loads it into a buffer, which all its
// mappings share. There are two limitations:
//
//   - A further mapping cannot be longer than that buffer.
//   - A file that was first seen through a read-only descriptor cannot be written later.
func (m *memory) Map(f *os.File, length int64, p mmap.Prot) (mmap.Region, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	if length <= 0 || info.Size() < length {
		return nil, fmt.Errorf("map %d bytes: %w: the file has %d bytes", length, mmap.ErrRange, info.Size())
	}
	tracked, err := m.trackAsDurable(f)
	if err != nil {
		return nil, err
	}
	if tracked.mappingCount == 0 { // the first mapping loads the file into memory
		tracked.mappedData, err = tracked.readRealFile()
		if err != nil {
			return nil, err
		}
		// Pad the copy of the synced contents with zeros, so that Sync can copy any range into it.
		addedBytes := max(0, len(tracked.mappedData)-len(tracked.syncedData))
		tracked.syncedData = append(tracked.syncedData, make([]byte, addedBytes)...)
	}
	if int64(len(tracked.mappedData)) < length {
		return nil, fmt.Errorf("map %d bytes: %w: the file is already mapped with a length of %d bytes",
			length, errors.ErrUnsupported, len(tracked.mappedData))
	}
	tracked.mappingCount++
	if p == mmap.ReadWrite {
		tracked.mayBeModified = true
	}
	mapped := tracked.mappedData[:length:length]
	return &region{memory: m, file: tracked, bytes: mapped, writable: p == mmap.ReadWrite}, nil
}

// track returns the state of f, and starts tracking the file if necessary. A newly tracked file has
// no durable contents. The caller holds mu.
func (m *memory) track(f *os.File) (tracked *file, isNew bool, err error) {
	info, err := f.Stat()
	if err != nil {
		return nil, false, err
	}
	if tracked := m.findTracked(info); tracked != nil {
		return tracked, false, nil
	}
	m.forgetDeletedFiles()
	fd, err := duplicateDescriptor(f)
	if err != nil {
		return nil, false, err
	}
	tracked = &file{osFile: os.NewFile(uintptr(fd), f.Name()), info: info}
	tracked.awaitsName = info.Sys().(*syscall.Stat_t).Nlink == 0 // created with O_TMPFILE
	m.files = append(m.files, tracked)
	return tracked, true, nil
}

// trackAsDurable returns the state of f. If f was not tracked yet, its existing contents count as
// durable. The caller holds mu.
func (m *memory) trackAsDurable(f *os.File) (*file, error) {
	tracked, isNew, err := m.track(f)
	if err != nil {
		return nil, err
	}
	if isNew {
		return tracked, tracked.sync()
	}
	return tracked, nil
}

// findTracked returns the tracked file that info describes, or nil. The caller holds mu.
func (m *memory) findTracked(info os.FileInfo) *file {
	for _, tracked := range m.files {
		if os.SameFile(tracked.info, info) {
			return tracked
		}
	}
	return nil
}

// forgetDeletedFiles stops tracking files that are deleted, are not mapped and cannot be restored
// by a simulated crash. The caller holds mu.
func (m *memory) forgetDeletedFiles() {
	hasSyncedName := make(map[*file]bool)
	for _, filesByName := range m.syncedNames {
		for _, tracked := range filesByName {
			hasSyncedName[tracked] = true
		}
	}
	var keptFiles []*file
	for _, tracked := range m.files {
		info, err := tracked.osFile.Stat()
		hasNoLinks := err == nil && info.Sys().(*syscall.Stat_t).Nlink == 0
		// A crash can restore a file with a synced name. A file that awaits its name was created
		// with O_TMPFILE, so it has no links although it was not deleted.
		needed := tracked.mappingCount > 0 || hasSyncedName[tracked] || tracked.awaitsName
		if hasNoLinks && !needed {
			tracked.osFile.Close()
		} else {
			keptFiles = append(keptFiles, tracked)
		}
	}
	m.files = keptFiles
}

// duplicateDescriptor returns a copy of f's descriptor, which remains valid after f is closed.
func duplicateDescriptor(f *os.File) (fd int, err error) {
	conn, err := f.SyscallConn()
	if err != nil {
		return 0, err
	}
	var dupErr error
	err = conn.Control(func(original uintptr) {
		syscall.ForkLock.RLock() // no child process may inherit the copy before CloseOnExec
		defer syscall.ForkLock.RUnlock()
		fd, dupErr = syscall.Dup(int(original))
		if dupErr == nil {
			syscall.CloseOnExec(fd)
		}
	})
	return fd, errors.Join(err, dupErr)
}

// readRealFile reads the real file, which represents the page cache.
func (f *file) readRealFile() ([]byte, error) {
	info, err := f.osFile.Stat()
	if err != nil {
		return nil, err
	}
	content := make([]byte, info.Size())
	if _, err := f.osFile.ReadAt(content, 0); err != nil && err != io.EOF {
		return nil, err
	}
	return content, nil
}

// sync simulates fsync. It saves the current contents of the real file as those that survive a
// simulated crash.
func (f *file) sync() (err error) {
	f.syncedData, err = f.readRealFile()
	if err != nil {
		return err
	}
	f.lengthSynced = true
	return nil
}

// Close closes the descriptors with which h keeps track of files. h must not be used afterwards.
func (h *Heap) Close() {
	m := h.memory
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, tracked := range m.files {
		tracked.osFile.Close()
	}
}
