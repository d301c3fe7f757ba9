package storedir

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"commitlab/engine/fsutil"
)

// An offline repair builds its files in a staging directory, which is a separate store that shares
// the commit log:
//
//	<root>/commitlab-repair/
//	├── commitlog         symbolic link to ../commitlog
//	├── consumequeue/     starts as a copy, as do consumequeue_ext, config and checkpoint
//	├── index/            starts empty
//	└── commit.json       written last; commits the repair
//
// If commit.json does not exist, FinishStaging discards the staging directory. If it exists,
// FinishStaging first moves the new files into place. RocketMQ ignores the staging directory. If it
// starts during the swap, it finds the queues and the index each either entirely old or entirely
// new.
//
// If a directory to be replaced is a symbolic link, its replacement is built next to the link's
// target, with stagedSuffix appended, and the staging directory links to it.
const (
	stagingName  = "commitlab-repair"
	stagedSuffix = ".repair"
	commitName   = "commit.json"
)

// replaced lists the directories that a repair replaces.
var replaced = []string{"consumequeue_ext", "consumequeue", "index"}

// A stagingCommit is the format of commit.json.
type stagingCommit struct {
	// Checkpoint holds the contents of the store's checkpoint file from before the repair. The
	// repaired files are installed only while the checkpoint still matches. A mismatch means that
	// they are already installed, or that another program has used the store since.
	Checkpoint []byte `json:"checkpoint"`
	// Inodes maps the name of each rebuilt directory to its inode number. After a crash, this shows
	// whether the directory has already been moved into place.
	Inodes map[string]uint64 `json:"inodes"`
}

// Staging returns the layout of the repair's staging directory.
func (l Layout) Staging() Layout { return Layout(l.at(stagingName)) }

// CheckReplaceable returns an error if a repair could not atomically replace the queue or index
// directories. It changes nothing.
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

// Stage creates and populates the staging directory for a repair. The directory must not exist. The
// caller must hold the store's lock and must call FinishStaging afterward, even if Stage fails.
func (l Layout) Stage() error {
	staging := l.Staging()
	if err := errors.Join(fsutil.Mkdir(string(staging)), fsutil.Symlink(filepath.Join("..", "commitlog"), staging.CommitLog())); err != nil {
		return err
	}
	for _, name := range replaced {
		if _, err := fsutil.Readlink(l.at(name)); err != nil {
			continue
		}
		target, err := fsutil.RealPath(l.at(name))
		if err == nil {
			target, err = filepath.Abs(target)
		}
		if err != nil {
			return err
		}
		if fsutil.Inode(target) != fsutil.Inode(l.at(name)+"/.") {
			return fmt.Errorf("%s links to %s, but this process still has another store open under that path; close it first", l.at(name), target)
		}
		target += stagedSuffix
		if _, err := fsutil.Lstat(target); err == nil {
			return fmt.Errorf("%s already exists, but the repair needs that path for the new %s directory; remove it", target, name)
		}
		// Link first, so a crash leaves no orphan.
		if err := fsutil.Symlink(target, staging.at(name)); err != nil {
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
	return nil
}

// CommitStaging commits a repair. It gives the staged files the owners and modes of the files that
// they replace, syncs them, and writes commit.json. The caller must then call FinishStaging.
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

// predecessor chooses the file from which a repaired file e, to be installed at path, inherits its
// owner and mode. It prefers the old file at path, then any other file in that directory. If there
// is neither, it returns e itself.
func predecessor(path string, e fs.DirEntry) (fs.FileInfo, error) {
	if old, err := fsutil.Stat(path); err == nil && old.IsDir() == e.IsDir() {
		return old, nil
	}
	if !e.IsDir() {
		siblings, _ := fsutil.List(filepath.Dir(path)) // empty if the directory is new
		if i := slices.IndexFunc(siblings, func(s fs.DirEntry) bool { return s.Type().IsRegular() }); i >= 0 {
			return siblings[i].Info()
		}
	}
	return e.Info()
}

// StagingCommitted reports whether a repair has been committed but not yet finished.
func (l Layout) StagingCommitted() bool {
	_, err := fsutil.Stat(l.Staging().at(commitName))
	return err == nil
}

// FinishStaging completes a committed repair and removes the staging directory, if there is one. If
// a directory cannot be swapped, it restores the old state and returns the error. It calls syncDir
// to sync directories. The caller must hold the store's lock.
func (l Layout) FinishStaging(syncDir func(dir string) error) error {
	staging := l.Staging()
	if _, err := fsutil.Lstat(string(staging)); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	var swapErr error
	if l.StagingCommitted() {
		var undone bool
		if undone, swapErr = l.swap(syncDir); swapErr != nil && !undone {
			return fmt.Errorf("cannot finish the repair staged in %s (it is retried when the store is next opened): %w", staging, swapErr)
		}
		if err := errors.Join(fsutil.Unlink(staging.at(commitName)), syncDir(string(staging))); err != nil {
			return errors.Join(swapErr, err)
		}
	}
	if err := l.removeStaged(); err != nil {
		return errors.Join(swapErr, err)
	}
	return errors.Join(swapErr, fsutil.RemoveAll(string(staging)), syncDir(string(l)))
}

// removeStaged deletes the queue and index directories in the repair's staging area. After a
// successful repair these are the old directories, which were swapped out. Otherwise they are the
// unused new ones.
func (l Layout) removeStaged() (err error) {
	for _, name := range replaced {
		staged, _ := l.stagedPaths(name)
		// An interrupted fsutil.Exchange may leave the ".old" directory.
		err = errors.Join(err, fsutil.RemoveAll(staged), fsutil.RemoveAll(staged+".old"))
	}
	return err
}

// swap moves the committed files into place, ending with the checkpoint. It is safe to repeat after
// a crash. If it fails, undone reports whether the old state was restored.
func (l Layout) swap(syncDir func(dir string) error) (undone bool, err error) {
	staging := l.Staging()
	var commit stagingCommit
	if err := loadJSON(staging.at(commitName), &commit); err != nil {
		return false, err
	}
	if now, err := readIfThere(l.Checkpoint()); err != nil || !bytes.Equal(now, commit.Checkpoint) {
		return false, err
	}
	// A killed process may not have synced commit.json.
	if err := syncDir(string(staging)); err != nil {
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
		default: // the store was copied, so inodes no longer identify the new directory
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

// adoptStagedFiles copies the metadata files of a repair from the staging directory into the store.
// It copies deletedTopics.json and clockSteps.json first and the checkpoint last. The checkpoint is
// overwritten in place, which is atomic and needs no free space.
func (l Layout) adoptStagedFiles() error {
	for _, path := range []func(Layout) string{Layout.DeletedTopics, Layout.ClockJumps} {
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

// stagedPaths returns two paths for a directory that a repair replaces: where the new version is
// built, and where the store's current version is.
func (l Layout) stagedPaths(name string) (staged, live string) {
	staged = l.Staging().at(name)
	if target, err := fsutil.Readlink(staged); err == nil && strings.HasSuffix(target, stagedSuffix) {
		return target, strings.TrimSuffix(target, stagedSuffix)
	}
	return staged, l.at(name)
}

// walkResolved calls visit for root and everything under it, following root if it is a symbolic
// link. It does nothing if root does not exist.
func walkResolved(root string, visit func(path, relative string, e fs.DirEntry) error) error {
	if _, err := fsutil.Lstat(root); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	info, err := fsutil.Stat(root)
	if err != nil {
		return err
	}
	var walk func(relative string, e fs.DirEntry) error
	walk = func(relative string, e fs.DirEntry) error {
		path := filepath.Join(root, relative)
		if err := visit(path, relative, e); err == fs.SkipDir {
			return nil
		} else if err != nil || !e.IsDir() {
			return err
		}
		entries, err := fsutil.List(path)
		for i := 0; i < len(entries) && err == nil; i++ {
			err = walk(filepath.Join(relative, entries[i].Name()), entries[i])
		}
		return err
	}
	return walk("", fs.FileInfoToDirEntry(info))
}

// readIfThere returns the contents of a file, or nil if the file does not exist.
func readIfThere(path string) ([]byte, error) {
	b, err := fsutil.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return b, err
}
