package torture

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"commitlab/engine/enginetest"
)

// A FileLoss is the deletion or truncation of index or consume queue files before a process opens
// the store. The store must rebuild them from the commit log.
type FileLoss string

// The kinds of file loss. The affected file or queue is chosen at random.
const (
	indexDeleted       FileLoss = "index deleted"
	indexFileDeleted   FileLoss = "index file deleted"
	indexFileTruncated FileLoss = "index file truncated"
	queueDeleted       FileLoss = "queue deleted"
	queueFileDeleted   FileLoss = "queue file deleted"
	queueFileTruncated FileLoss = "queue file truncated"
)

var fileLosses = []FileLoss{
	indexDeleted,
	indexFileDeleted,
	indexFileTruncated,
	queueDeleted,
	queueFileDeleted,
	queueFileTruncated,
}

// loseFiles deletes or truncates index or consume queue files, both in the store and in the copy of
// its synced data. It returns the number of files affected, which is zero if the store has no such
// files yet, or if the chosen queue could not be rebuilt.
func (i image) loseFiles(loss FileLoss, rng *rand.Rand) (lostCount int, err error) {
	dir := "consumequeue"
	if strings.HasPrefix(string(loss), "index") {
		dir = "index"
	}
	paths, err := regularFiles(filepath.Join(i.StoreDir, dir))
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	if err != nil {
		return 0, fmt.Errorf("torture: %s: %w", loss, err)
	}
	if len(paths) == 0 {
		return 0, nil
	}
	chosen := paths[rng.IntN(len(paths))]
	if dir == "consumequeue" && !i.rebuildable(filepath.Dir(chosen)) {
		return 0, nil
	}
	for _, path := range paths {
		if !loss.affects(path, chosen) {
			continue
		}
		if loss == indexFileTruncated || loss == queueFileTruncated {
			err = i.truncate(path, rng)
		} else {
			err = (&recorder{image: i}).Remove(path) // also removes the synced copy
		}
		if err != nil {
			return 0, fmt.Errorf("torture: %s: %w", loss, err)
		}
		lostCount++
	}
	return lostCount, nil
}

// regularFiles returns the paths of the regular files in dir and its subdirectories.
func regularFiles(dir string) (paths []string, err error) {
	err = filepath.WalkDir(dir, func(path string, e fs.DirEntry, walkErr error) error {
		if walkErr != nil {
			return walkErr
		}
		if e.Type().IsRegular() {
			paths = append(paths, path)
		}
		return nil
	})
	return paths, err
}

// affects reports whether this kind of loss includes the file at path. chosen is the file that was
// picked at random for the loss. Both are index files, or both are queue files.
func (l FileLoss) affects(path, chosen string) bool {
	switch l {
	case indexDeleted:
		return true
	case queueDeleted: // each queue has its own directory
		return filepath.Dir(path) == filepath.Dir(chosen)
	}
	return path == chosen
}

// logFiles lists the files of the commit log, without the in-use marker.
func (i image) logFiles() ([]fs.DirEntry, error) {
	entries, err := os.ReadDir(filepath.Join(i.StoreDir, "commitlog"))
	return slices.DeleteFunc(entries, isInUseMarker), err
}

func isInUseMarker(e fs.DirEntry) bool {
	return e.Name() == filepath.Base(enginetest.Layout("").InUsePath())
}

// rebuildable reports whether the consume queue in dir can be rebuilt from the commit log. It can
// if the log still has one of the queue's messages, or if nothing has expired yet. Unreadable files
// and directories count as empty.
func (i image) rebuildable(dir string) bool {
	logFiles, _ := i.logFiles()
	if len(logFiles) == 0 {
		return false
	}
	logStart, _ := strconv.ParseUint(logFiles[0].Name(), 10, 64) // a file's name is its offset
	files, _ := os.ReadDir(dir)
	for _, f := range files {
		entries, _ := os.ReadFile(filepath.Join(dir, f.Name()))
		for ; len(entries) >= queueEntryBytes; entries = entries[queueEntryBytes:] {
			logOffset := binary.BigEndian.Uint64(entries) // the first field of an entry
			if logOffset >= logStart {
				return true
			}
		}
	}
	nothingExpired := logStart == 0
	return nothingExpired
}

// truncate shortens a store file to a random length. It also shortens the saved copy of the file's
// synced data.
func (i image) truncate(path string, rng *rand.Rand) error {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	size := rng.Int64N(max(info.Size(), 1)) // Int64N(0) would panic
	copyPath, err := i.syncedCopyPath(f)
	if err := errors.Join(err, f.Truncate(size)); err != nil {
		return err
	}
	copyInfo, err := os.Stat(copyPath)
	if err != nil {
		return nil // the file has no synced copy
	}
	if copyInfo.Size() > size {
		return os.Truncate(copyPath, size)
	}
	return nil
}
