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
	Store string `json:"store"`
	// Dir is the directory that holds the copy of the synced data. It has one file per store file,
	// named by inode number, and an empty marker file for each synced directory entry. If Dir does
	// not exist, the whole store counts as durable.
	Dir string `json:"dir"`
}

// content returns the path of the file that holds the synced data of f.
func (i image) content(f *os.File) (string, error) {
	info, err := f.Stat()
	if err != nil {
		return "", err
	}
	inode := info.Sys().(*syscall.Stat_t).Ino
	return filepath.Join(i.Dir, "content", strconv.FormatUint(inode, 10)), nil
}

// marker returns the path of the empty file which records that the directory entry for path is
// durable.
func (i image) marker(path string) string {
	relative, err := filepath.Rel(i.Store, path)
	if err != nil {
		panic(err) // the store never uses paths outside its directory
	}
	return filepath.Join(i.Dir, "names", relative)
}

// create starts the copy of the store's durable data, treating all current files as durable. It
// does nothing if the copy already exists.
func (i image) create() error {
	if exists(i.Dir) {
		return nil
	}
	if err := os.MkdirAll(filepath.Join(i.Dir, "content"), 0o755); err != nil {
		return err
	}
	return i.files(func(path string, f *os.File) error {
		durable, err := i.content(f)
		content, readErr := io.ReadAll(f)
		return errors.Join(err, readErr, writeFile(durable, content), writeFile(i.marker(path), nil))
	})
}

func writeFile(path string, content []byte) error {
	return errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, content, 0o644))
}

// load initializes the simulated disk h from the saved copy of the store's synced data. Only the
// data and directory entries in that copy will count as durable.
func (i image) load(h *mmaptest.Heap) error {
	// loadFiles loads either the files whose directory entries are durable, or the others.
	loadFiles := func(durableName bool) error {
		return i.files(func(path string, f *os.File) error {
			if i.hasDurableName(path) != durableName {
				return nil
			}
			return i.loadFile(h, f)
		})
	}
	// SyncDir makes only the files loaded so far durable in their directories.
	syncDir := func(path string, _ *os.File) error { return h.SyncDir(filepath.Dir(path)) }
	return errors.Join(loadFiles(true), i.files(syncDir), loadFiles(false))
}

func (i image) hasDurableName(path string) bool { return !exists(i.Dir) || exists(i.marker(path)) }

// loadFile makes the synced content of f durable on h, and leaves its current content unsynced.
func (i image) loadFile(h *mmaptest.Heap, f *os.File) error {
	if !exists(i.Dir) {
		return h.SyncFile(f)
	}
	durable, err := i.content(f)
	if err != nil {
		return err
	}
	before, err := os.ReadFile(durable)
	if errors.Is(err, fs.ErrNotExist) {
		return h.Fallocate(f, 0) // register the file without any durable data
	}
	cached, readErr := io.ReadAll(f)
	if err := errors.Join(err, readErr); err != nil {
		return err
	}
	write := func(content []byte) error {
		_, err := f.WriteAt(content, 0)
		return errors.Join(err, f.Truncate(int64(len(content))))
	}
	return errors.Join(write(before), h.SyncFile(f), write(cached))
}

// files calls the visit function for each store file that a simulated power failure can affect. It
// skips files in the store's root and config directories, which are synced as soon as they are
// written.
func (i image) files(visit func(path string, f *os.File) error) error {
	return filepath.WalkDir(i.Store, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		dir := filepath.Dir(path)
		if dir == i.Store || dir == filepath.Join(i.Store, "config") {
			return nil
		}
		f, err := os.OpenFile(path, os.O_RDWR, 0)
		if err != nil {
			return err
		}
		return errors.Join(visit(path, f), f.Close())
	})
}
