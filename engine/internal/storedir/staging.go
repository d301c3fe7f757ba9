package storedir

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"commitlab/engine/fsutil"
)

// A repair builds its files in the staging directory, a store of its own that shares the log:
//
//	<root>/commitlab-repair/
//	├── commitlog         a link to ../commitlog
//	├── consumequeue/     starts as a copy, and so do consumequeue_ext, config and checkpoint
//	├── index/            starts empty
//	└── commit.json       the commit point
//
// Without commit.json the store has its old state, and FinishStaging removes the staging directory.
// With it the store has its new state, and FinishStaging first moves the rest of that into place.
// RocketMQ ignores the staging directory. If it starts in between, it finds the queues and the
// index each complete, either old or new.
//
// Where one of the replaced directories is a symbolic link, the new one is built next to the
// link's target, with stagedSuffix, and the staging directory has a link to it.
const (
	stagingName  = "commitlab-repair"
	stagedSuffix = ".repair"
	commitName   = "commit.json"
)

// replaced are the directories that a repair replaces.
var replaced = []string{"consumequeue_ext", "consumequeue", "index"}

// A stagingCommit is commit.json.
type stagingCommit struct {
	// Checkpoint is the old checkpoint file. Once the store has another one, the swap has either
	// finished or was overtaken by a program that used the store, and must not continue.
	Checkpoint []byte `json:"checkpoint"`
	// Inodes identify the new directories, by name, before and after they are swapped.
	Inodes map[string]uint64 `json:"inodes"`
}

// Staging is the staging directory of a repair.
func (l Layout) Staging() Layout { return Layout(l.at(stagingName)) }

// CheckReplaceable reports why a repair could not replace the queues or the index. It only reads.
func (l Layout) CheckReplaceable() error {
	for _, name := range replaced {
		err := walkResolved(l.at(name), func(path, _ string, e fs.DirEntry) error {
			if e.Type()&fs.ModeSymlink == 0 && !fsutil.IsMountPoint(path) {
				return nil
			}
			return fmt.Errorf("%s is a mount point or a nested symbolic link, which cannot be replaced atomically; put all of %s into one ordinary directory (%[2]s may be a link to it)", path, l.at(name))
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// Stage creates the staging directory, which must not exist. The caller holds the lock, and calls
// FinishStaging afterwards, also after an error.
func (l Layout) Stage() error {
	staging := l.Staging()
	if err := errors.Join(fsutil.Mkdir(string(staging)), os.Symlink(filepath.Join("..", "commitlog"), staging.CommitLog())); err != nil {
		return err
	}
	for _, name := range replaced {
		if _, err := os.Readlink(l.at(name)); err != nil {
			continue
		}
		target, err := filepath.EvalSymlinks(l.at(name))
		if err == nil {
			target, err = filepath.Abs(target + stagedSuffix)
		}
		if err != nil {
			return err
		}
		if _, err := os.Lstat(target); err == nil {
			return fmt.Errorf("%s is in the way of the new %s; remove it", target, name)
		}
		if err := os.Symlink(target, staging.at(name)); err != nil { // first, so that a crash leaves no orphan
			return err
		}
		if err := fsutil.Mkdir(target); err != nil {
			return err
		}
	}
	for _, name := range []string{"abort", "checkpoint", "config", "consumequeue", "consumequeue_ext"} {
		err := walkResolved(l.at(name), func(path, relative string, e fs.DirEntry) error {
			if e.IsDir() {
				return fsutil.MkdirAll(filepath.Join(staging.at(name), relative))
			}
			return fsutil.CopyFile(path, filepath.Join(staging.at(name), relative))
		})
		if err != nil {
			return err
		}
	}
	if _, err := os.Stat(l.Recycle()); err == nil { // its existence tells recovery how to read the log
		return fsutil.Mkdir(staging.Recycle())
	}
	return nil
}

// CommitStaging gives the staged files the owners and modes of those that they replace, makes them
// durable, and then makes them the state of the store. FinishStaging has to follow.
func (l Layout) CommitStaging() error {
	commit := stagingCommit{Inodes: make(map[string]uint64)}
	for _, name := range replaced {
		staged, _ := l.stagedPaths(name)
		if commit.Inodes[name] = fsutil.Inode(staged); commit.Inodes[name] == 0 {
			continue
		}
		err := walkResolved(staged, func(path, relative string, e fs.DirEntry) error {
			like, err := predecessor(filepath.Join(l.at(name), relative), e)
			if err != nil {
				return err
			}
			return fsutil.SetOwner(path, like)
		})
		if err = errors.Join(err, fsutil.SyncDir(filepath.Dir(staged))); err != nil {
			return err
		}
	}
	var err error
	if commit.Checkpoint, err = readIfThere(l.Checkpoint()); err != nil {
		return err
	}
	if err := fsutil.SyncDir(string(l)); err != nil {
		return err
	}
	return l.Staging().saveJSON(l.Staging().at(commitName), commit)
}

// predecessor returns the file whose owner and mode the new entry e at path gets: the old one of
// that name, or for a file with a new name another file of the old directory, or else e itself.
func predecessor(path string, e fs.DirEntry) (fs.FileInfo, error) {
	if old, err := os.Stat(path); err == nil && old.IsDir() == e.IsDir() {
		return old, nil
	}
	if !e.IsDir() {
		siblings, _ := os.ReadDir(filepath.Dir(path)) // none if the directory is new
		if i := slices.IndexFunc(siblings, func(s fs.DirEntry) bool { return s.Type().IsRegular() }); i >= 0 {
			return siblings[i].Info()
		}
	}
	return e.Info()
}

// StagingCommitted reports whether a repair has passed its commit point and is not finished.
func (l Layout) StagingCommitted() bool {
	_, err := os.Stat(l.Staging().at(commitName))
	return err == nil
}

// FinishStaging completes a repair that was committed, and removes the staging directory, if there
// is one. If a directory cannot be swapped, it restores the old state and returns the error.
// syncDir makes the names of a directory durable. The caller holds the lock.
func (l Layout) FinishStaging(syncDir func(dir string) error) error {
	staging := l.Staging()
	if _, err := os.Lstat(string(staging)); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	var swapErr error
	if l.StagingCommitted() {
		var undone bool
		if undone, swapErr = l.swap(syncDir); swapErr != nil && !undone {
			return fmt.Errorf("finish the repair in %s, which the next Open tries again: %w", staging, swapErr)
		}
		if err := errors.Join(os.Remove(staging.at(commitName)), syncDir(string(staging))); err != nil {
			return errors.Join(swapErr, err)
		}
	}
	if err := l.removeStaged(); err != nil {
		return errors.Join(swapErr, err)
	}
	return errors.Join(swapErr, os.RemoveAll(string(staging)), syncDir(string(l)))
}

// removeStaged removes the staged directories: the new ones before the swap, the old ones after.
func (l Layout) removeStaged() (err error) {
	for _, name := range replaced {
		staged, _ := l.stagedPaths(name)
		err = errors.Join(err, os.RemoveAll(staged), os.RemoveAll(staged+".old")) // see fsutil.Exchange
	}
	return err
}

// swap moves the committed state into place, the checkpoint last. It may be repeated after a crash.
// undone reports that the store has its old state again after the error.
func (l Layout) swap(syncDir func(dir string) error) (undone bool, err error) {
	staging := l.Staging()
	var commit stagingCommit
	if err := loadJSON(staging.at(commitName), &commit); err != nil {
		return false, err
	}
	if now, err := readIfThere(l.Checkpoint()); err != nil || !bytes.Equal(now, commit.Checkpoint) {
		return false, err
	}
	if err := syncDir(string(staging)); err != nil { // a killed process may not have synced the commit
		return false, err
	}
	var swapped []string
	for _, name := range replaced {
		staged, live := l.stagedPaths(name)
		switch commit.Inodes[name] {
		case 0:
			continue
		case fsutil.Inode(live):
		case fsutil.Inode(staged):
			if err := fsutil.Exchange(staged, live); err != nil {
				var undoErr error
				for _, name := range swapped {
					staged, live := l.stagedPaths(name)
					undoErr = errors.Join(undoErr, fsutil.Exchange(staged, live), syncDir(filepath.Dir(live)))
				}
				return undoErr == nil, errors.Join(err, undoErr)
			}
		default: // in a copy of the store, old and new cannot be distinguished
			return false, nil
		}
		swapped = append(swapped, name)
		if err := errors.Join(syncDir(filepath.Dir(live)), syncDir(filepath.Dir(staged))); err != nil {
			return false, err
		}
	}
	if err = l.adoptStagedFiles(); fsutil.IsDiskFull(err) {
		err = errors.Join(l.removeStaged(), l.adoptStagedFiles())
	}
	return false, err
}

// adoptStagedFiles takes over what the rebuild found out about the log, and then the checkpoint.
// The checkpoint is written in place, which is atomic and needs no free space.
func (l Layout) adoptStagedFiles() error {
	for _, path := range []func(Layout) string{Layout.DeletedTopics, Layout.ClockSteps} {
		staged, stagedErr := readIfThere(path(l.Staging()))
		live, err := readIfThere(path(l))
		switch err = errors.Join(stagedErr, err); {
		case err != nil || bytes.Equal(staged, live):
		case staged == nil:
			err = removeIfThere(path(l))
		default:
			err = errors.Join(l.MakeConfig(), fsutil.ReplaceFile(path(l), staged))
		}
		if err != nil {
			return err
		}
	}
	checkpoint, err := l.Staging().ReadCheckpoint()
	if err != nil {
		return err
	}
	file, _, err := l.OpenCheckpoint()
	if err != nil {
		return err
	}
	return errors.Join(file.Save(checkpoint), file.Close())
}

// stagedPaths returns where the new directory of a name is built, and the path that it replaces.
func (l Layout) stagedPaths(name string) (staged, live string) {
	staged = l.Staging().at(name)
	if target, err := os.Readlink(staged); err == nil && strings.HasSuffix(target, stagedSuffix) {
		return target, strings.TrimSuffix(target, stagedSuffix)
	}
	return staged, l.at(name)
}

// walkResolved visits root, following it if it is a link, and all below it. It does nothing if root
// does not exist.
func walkResolved(root string, visit func(path, relative string, e fs.DirEntry) error) error {
	if _, err := os.Lstat(root); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	root, err := filepath.EvalSymlinks(root)
	if err != nil {
		return err
	}
	return filepath.WalkDir(root, func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		return visit(path, path[len(root):], e)
	})
}

// readIfThere returns the contents of a file, or nothing if it does not exist.
func readIfThere(path string) ([]byte, error) {
	b, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return b, err
}
