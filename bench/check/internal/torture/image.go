package torture

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"syscall"

	"commitlab/engine/mmap/mmaptest"
)

// An image is a copy of the synced parts of a store's files, used to simulate a power failure that
// follows a process kill. A killed process leaves unsynced data in the page cache, and the image
// shows which data was really durable. It is kept on disk so that it outlives the killed process.
// Directories themselves are treated as durable.
type image struct {
	StoreDir string `json:"store"`
	// SyncedDir is the directory that holds the copy of the synced data. It has one file per store
	// file, named by inode number, and an empty marker file for each synced directory entry. If
	// SyncedDir does not exist, the whole store counts as durable.
	SyncedDir string `json:"dir"`
}

// syncedCopyPath returns the path of the file that holds the synced data of f.
func (i image) syncedCopyPath(f *os.File) (string, error) {
	info, err := f.Stat()
	if err != nil {
		return "", err
	}
	inode := info.Sys().(*syscall.Stat_t).Ino
	return filepath.Join(i.SyncedDir, "content", strconv.FormatUint(inode, 10)), nil
}

// nameMarkerPath returns the path of the empty file which records that the directory entry for path
// is durable.
func (i image) nameMarkerPath(path string) string {
	relative, err := filepath.Rel(i.StoreDir, path)
	if err != nil {
		panic(err) // the store never uses paths outside its directory
	}
	return filepath.Join(i.SyncedDir, "names", relative)
}

// create starts the copy of the store's durable data, treating all current files as durable. It
// does nothing if the copy already exists.
func (i image) create() error {
	if exists(i.SyncedDir) {
		return nil
	}
	if err := os.MkdirAll(filepath.Join(i.SyncedDir, "content"), 0o755); err != nil {
		return err
	}
	return i.eachFile(func(path string, f *os.File) error {
		copyPath, err := i.syncedCopyPath(f)
		content, readErr := io.ReadAll(f)
		// The empty marker file records that the directory entry is durable too.
		return errors.Join(err, readErr, writeFile(copyPath, content), writeFile(i.nameMarkerPath(path), nil))
	})
}

func writeFile(path string, content []byte) error {
	return errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, content, 0o644))
}

// loadInto registers the store's files with the simulated disk. It tells the disk which data and
// which file names (directory entries) earlier processes have synced. A power failure may lose the
// rest.
func (i image) loadInto(disk *mmaptest.Heap) error {
	loadIfNameDurable := func(path string, f *os.File) error {
		if i.hasDurableName(path) {
			return i.loadFile(disk, f)
		}
		return nil
	}
	syncDir := func(path string, _ *os.File) error { return disk.SyncDir(filepath.Dir(path)) }
	loadIfNameUnsynced := func(path string, f *os.File) error {
		if i.hasDurableName(path) {
			return nil
		}
		return i.loadFile(disk, f)
	}
	// SyncDir makes the names of all files loaded so far durable. Files whose names were never
	// synced must therefore be loaded after it.
	return errors.Join(i.eachFile(loadIfNameDurable), i.eachFile(syncDir), i.eachFile(loadIfNameUnsynced))
}

// hasDurableName reports whether the directory entry for path has been synced. Without a copy of
// the synced data, all entries count as synced.
func (i image) hasDurableName(path string) bool {
	return !exists(i.SyncedDir) || exists(i.nameMarkerPath(path))
}

// loadFile registers f with the simulated disk, so that only the data that earlier processes synced
// counts as durable. The disk learns what is durable from syncs. loadFile therefore puts the old
// synced data into f, syncs it, and then restores the current data without a sync.
func (i image) loadFile(disk *mmaptest.Heap, f *os.File) error {
	if !exists(i.SyncedDir) { // no syncs were recorded, so all current data counts as synced
		return disk.SyncFile(f)
	}
	copyPath, err := i.syncedCopyPath(f)
	if err != nil {
		return err
	}
	syncedData, syncedErr := os.ReadFile(copyPath)
	if errors.Is(syncedErr, fs.ErrNotExist) {
		return disk.Fallocate(f, 0) // register the file without any durable data
	}
	currentData, currentErr := io.ReadAll(f)
	if err := errors.Join(syncedErr, currentErr); err != nil {
		return err
	}
	setContent := func(content []byte) error {
		_, err := f.WriteAt(content, 0)
		return errors.Join(err, f.Truncate(int64(len(content))))
	}
	return errors.Join(setContent(syncedData), disk.SyncFile(f), setContent(currentData))
}

// eachFile calls the visit function for each store file that a simulated power failure can affect.
// It skips the in-use marker and the files in the store's root directory, which are synced as soon as
// they are written. It also skips config/; see configImage.
func (i image) eachFile(visit func(path string, f *os.File) error) error {
	return filepath.WalkDir(i.StoreDir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() || isInUseMarker(entry) {
			return nil
		}
		dir := filepath.Dir(path)
		if dir == i.StoreDir || dir == filepath.Join(i.StoreDir, "config") {
			return nil
		}
		f, err := os.OpenFile(path, os.O_RDWR, 0)
		if err != nil {
			return err
		}
		return errors.Join(visit(path, f), f.Close())
	})
}
