package storedir

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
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

// rebuiltDirs lists the directories that a repair replaces.
var rebuiltDirs = []string{"consumequeue_ext", "consumequeue", "index"}

// A stagingCommit is the format of commit.json.
type stagingCommit struct {
	// OldCheckpoint holds the contents of the store's checkpoint file from before the repair. The
	// repaired files are installed only while the checkpoint still matches. A mismatch means that
	// they are already installed, or that another program has used the store since.
	OldCheckpoint []byte `json:"checkpoint"`
	// RebuiltInodes maps the name of each rebuilt directory to its inode number. After a crash,
	// this shows whether the directory has already been moved into place.
	RebuiltInodes map[string]uint64 `json:"inodes"`
}

// Staging returns the layout of the repair's staging directory.
func (l Layout) Staging() Layout { return Layout(l.join(stagingName)) }

// CheckReplaceable returns an error if a repair could not atomically replace the queue or index
// directories. It changes nothing.
func (l Layout) CheckReplaceable() error {
	for _, name := range rebuiltDirs {
		err := walkResolved(l.join(name), func(path, _ string, e fs.DirEntry) error {
			isSymlink := e.Type()&fs.ModeSymlink != 0
			if !isSymlink && !fsutil.IsMountPoint(path) {
				return nil
			}
			return fmt.Errorf("%s is a mount point or a nested symbolic link, which cannot be replaced atomically; put all of %s into one ordinary directory (%[2]s may be a link to it)",
				path, l.join(name))
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// CreateStaging creates the staging directory, in which an offline repair builds its files. That
// directory is a second store: it links to the real commit log, and has copies of the queues and
// the metadata. It must not exist yet. If a directory that the repair replaces is a symbolic link,
// its staged version is created next to the link's target.
//
// The caller must hold the store's lock and must call FinishStaging afterward, even on failure.
func (l Layout) CreateStaging() error {
	staging := l.Staging()
	mkdirErr := fsutil.Mkdir(string(staging))
	linkErr := fsutil.Symlink(filepath.Join("..", "commitlog"), staging.CommitLogDir())
	if err := errors.Join(mkdirErr, linkErr); err != nil {
		return err
	}
	for _, name := range rebuiltDirs {
		if !isLink(l.join(name)) {
			continue
		}
		if err := l.stageLinked(name); err != nil {
			return err
		}
	}
	// The index is not copied, because the repair builds it from scratch.
	for _, name := range []string{"abort", "checkpoint", "config", "consumequeue", "consumequeue_ext"} {
		if err := copyTree(l.join(name), staging.join(name)); err != nil {
			return err
		}
	}
	return nil
}

// stageLinked creates the directory in which a repair rebuilds the subdirectory name, which is a
// symbolic link. The new directory lies next to the link's target, so that a rename can swap the
// two. For example:
//
//	<root>/index    -> /ssd/index          exists
//	<staging>/index -> /ssd/index.repair   the link and the empty directory are created
func (l Layout) stageLinked(name string) error {
	link := l.join(name)
	target, err := fsutil.RealPath(link)
	if err != nil {
		return err
	}
	target, err = filepath.Abs(target)
	if err != nil {
		return err
	}
	// Check that target and link lead to the same directory. If another open store was once at the
	// path target, package fsutil still resolves that path to the other store; see fsutil.Pin.
	if fsutil.Inode(target) != fsutil.Inode(link+"/.") { // "/." makes Inode follow the link
		return fmt.Errorf("%s links to %s, but this process still has another store open under that path; close it first",
			link, target)
	}
	stagedDir := target + stagedSuffix
	if _, err := fsutil.Lstat(stagedDir); err == nil {
		return fmt.Errorf("%s already exists, but the repair needs that path for the new %s directory; remove it",
			stagedDir, name)
	}
	// Create the link first, so that a crash cannot leave a directory that nothing links to.
	if err := fsutil.Symlink(stagedDir, l.Staging().join(name)); err != nil {
		return err
	}
	return fsutil.Mkdir(stagedDir)
}

// copyTree copies a file or a directory, if it exists.
func copyTree(from, to string) error {
	return walkResolved(from, func(path, relative string, e fs.DirEntry) error {
		if e.IsDir() {
			return fsutil.MkdirAll(filepath.Join(to, relative))
		}
		return fsutil.CopyFile(path, filepath.Join(to, relative))
	})
}

// CommitStaging marks the files that a repair has built in the staging directory as complete, so
// that they are installed even after a crash. It gives them the owners and modes of the files that
// they replace, syncs them, and writes commit.json. The caller must then call FinishStaging, which
// installs them.
func (l Layout) CommitStaging() error {
	commit := stagingCommit{RebuiltInodes: make(map[string]uint64)}
	for _, name := range rebuiltDirs {
		stagedDir, _ := l.stagedPaths(name)
		commit.RebuiltInodes[name] = fsutil.Inode(stagedDir) // identifies it even after a rename
		if commit.RebuiltInodes[name] == 0 {
			continue // the repair has not built this directory
		}
		ownerErr := copyOwners(l.join(name), stagedDir)
		if err := errors.Join(ownerErr, fsutil.SyncDir(filepath.Dir(stagedDir))); err != nil {
			return err
		}
	}
	// Save the current checkpoint, so that FinishStaging can detect a later use of the store.
	var err error
	if commit.OldCheckpoint, err = readIfExists(l.CheckpointPath()); err != nil {
		return err
	}
	if err := fsutil.SyncDir(string(l)); err != nil {
		return err
	}
	return l.Staging().saveJSON(l.Staging().join(commitName), commit)
}

// copyOwners gives the files under stagedDir the owners and modes of those under liveDir.
func copyOwners(liveDir, stagedDir string) error {
	return walkResolved(stagedDir, func(path, relative string, e fs.DirEntry) error {
		template, err := ownerTemplate(filepath.Join(liveDir, relative), e)
		if err != nil {
			return err
		}
		return fsutil.SetOwner(path, template) // also syncs the file
	})
}

// ownerTemplate chooses the source of the owner and mode for e, a repaired file or directory that
// will be installed at path. It prefers the old one at path. For a file, the second choice is any
// regular file next to path. The last resort is e itself.
func ownerTemplate(path string, e fs.DirEntry) (fs.FileInfo, error) {
	if old, err := fsutil.Stat(path); err == nil && old.IsDir() == e.IsDir() {
		return old, nil
	}
	if !e.IsDir() {
		siblings, _ := fsutil.List(filepath.Dir(path)) // empty if the directory is new
		for _, sibling := range siblings {
			if sibling.Type().IsRegular() {
				return sibling.Info()
			}
		}
	}
	return e.Info()
}

// StagingCommitted reports whether a repair has been committed but not yet finished.
func (l Layout) StagingCommitted() bool {
	_, err := fsutil.Stat(l.Staging().join(commitName))
	return err == nil
}

// FinishStaging ends an offline repair, if there is one. If CommitStaging has marked the repair as
// complete, FinishStaging swaps the rebuilt directories into the store. Otherwise it discards them.
// It then removes the staging directory.
//
// If the swap fails and is rolled back, the repair is discarded too. If it fails without a
// rollback, the staging directory is kept for a retry. Both cases return the error.
//
// syncDir is used to sync directories. The caller must hold the store's lock.
func (l Layout) FinishStaging(syncDir func(dir string) error) error {
	staging := l.Staging()
	if _, err := fsutil.Lstat(string(staging)); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	var swapErr error // after a rollback, it is returned once the staged files are removed
	if l.StagingCommitted() {
		var rolledBack bool
		rolledBack, swapErr = l.installStaged(syncDir)
		if swapErr != nil && !rolledBack {
			return fmt.Errorf("cannot finish the repair staged in %s (it is retried when the store is next opened): %w",
				staging, swapErr)
		}
		// Remove commit.json first, so that a crash cannot leave a committed repair without files.
		if err := errors.Join(fsutil.Unlink(staging.join(commitName)), syncDir(string(staging))); err != nil {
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
	for _, name := range rebuiltDirs {
		staged, _ := l.stagedPaths(name)
		// An interrupted fsutil.Exchange may leave the ".old" directory.
		err = errors.Join(err, fsutil.RemoveAll(staged), fsutil.RemoveAll(staged+".old"))
	}
	return err
}

// installStaged exchanges the store's directories with the rebuilt ones of a committed repair, and
// then installs the repair's metadata files and checkpoint. It is safe to repeat after a crash. If
// it fails, rolledBack reports whether the old state was restored.
func (l Layout) installStaged(syncDir func(dir string) error) (rolledBack bool, err error) {
	staging := l.Staging()
	var commit stagingCommit
	if err := loadJSON(staging.join(commitName), &commit); err != nil {
		return false, err
	}
	checkpoint, err := readIfExists(l.CheckpointPath())
	if err != nil {
		return false, err
	}
	if !bytes.Equal(checkpoint, commit.OldCheckpoint) {
		return false, nil // the swap is complete, or another program has used the store since
	}
	// A killed process may not have synced commit.json.
	if err := syncDir(string(staging)); err != nil {
		return false, err
	}
	// commit.json has the inode of each rebuilt directory, which shows where that directory is now.
	var swappedNames []string
	for _, name := range rebuiltDirs {
		stagedDir, liveDir := l.stagedPaths(name)
		rebuiltInode := commit.RebuiltInodes[name]
		switch rebuiltInode {
		case 0: // the repair has not built this directory
			continue
		case fsutil.Inode(liveDir): // it was swapped before a crash
		case fsutil.Inode(stagedDir): // it still has to be swapped
			if err := fsutil.Exchange(stagedDir, liveDir); err != nil {
				undoErr := l.swapBack(swappedNames, syncDir)
				rolledBack = undoErr == nil
				return rolledBack, errors.Join(err, undoErr)
			}
		default: // the store was copied, so inodes no longer identify the new directory
			return false, nil
		}
		swappedNames = append(swappedNames, name)
		if err := errors.Join(syncDir(filepath.Dir(liveDir)), syncDir(filepath.Dir(stagedDir))); err != nil {
			return false, err
		}
	}
	err = l.installMetadata()
	if fsutil.IsDiskFull(err) { // removing the old directories makes room
		removeErr := l.removeStaged()
		err = errors.Join(removeErr, l.installMetadata())
	}
	return false, err
}

// swapBack restores the old versions of the named directories. It continues after a failure.
func (l Layout) swapBack(names []string, syncDir func(dir string) error) (err error) {
	for _, name := range names {
		staged, live := l.stagedPaths(name)
		err = errors.Join(err, fsutil.Exchange(staged, live), syncDir(filepath.Dir(live)))
	}
	return err
}

// installMetadata copies the metadata files of a repair from the staging directory into the store.
// It copies deletedTopics.json first and the checkpoint last. The checkpoint is
// overwritten in place, which is atomic and needs no free space.
func (l Layout) installMetadata() error {
	staging := l.Staging()
	if err := l.installConfigFile(staging.DeletedTopicsPath(), l.DeletedTopicsPath()); err != nil {
		return err
	}
	checkpoint, err := staging.ReadCheckpoint()
	if err != nil {
		return err
	}
	file, _, err := l.OpenCheckpoint()
	if err != nil {
		return err
	}
	return errors.Join(file.Save(checkpoint), file.Close())
}

// installConfigFile copies the file at stagedPath to livePath if the two differ. If there is no
// staged file, it removes the live one.
func (l Layout) installConfigFile(stagedPath, livePath string) error {
	staged, stagedErr := readIfExists(stagedPath)
	live, liveErr := readIfExists(livePath)
	if err := errors.Join(stagedErr, liveErr); err != nil {
		return err
	}
	if bytes.Equal(staged, live) {
		return nil
	}
	if staged == nil {
		return removeIfExists(livePath)
	}
	return errors.Join(l.MakeConfigDir(), fsutil.ReplaceFile(livePath, staged))
}

// stagedPaths returns two paths for a directory that a repair replaces: where the new version is
// built, and where the store's current version is.
func (l Layout) stagedPaths(name string) (staged, live string) {
	staged = l.Staging().join(name)
	// If the live directory is a symbolic link, stageLinked has put the new one next to its target.
	if target, err := fsutil.Readlink(staged); err == nil && strings.HasSuffix(target, stagedSuffix) {
		return target, strings.TrimSuffix(target, stagedSuffix)
	}
	return staged, l.join(name)
}

// walkResolved calls visit for root and everything under it, following root if it is a symbolic
// link. It does nothing if root does not exist.
func walkResolved(root string, visit func(path, relative string, e fs.DirEntry) error) error {
	// Lstat, unlike Stat, distinguishes a missing root from a broken link, which is an error.
	if _, err := fsutil.Lstat(root); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	info, err := fsutil.Stat(root)
	if err != nil {
		return err
	}
	return walkEntry(root, "", fs.FileInfoToDirEntry(info), visit)
}

// walkEntry calls visit for the entry e at root/relative, and then for everything under e. If visit
// returns fs.SkipDir for a directory, the contents of that directory are skipped.
func walkEntry(root, relative string, e fs.DirEntry, visit func(path, relative string, e fs.DirEntry) error) error {
	path := filepath.Join(root, relative)
	err := visit(path, relative, e)
	if err == fs.SkipDir {
		return nil
	}
	if err != nil || !e.IsDir() {
		return err
	}
	children, err := fsutil.List(path)
	if err != nil {
		return err
	}
	for _, child := range children {
		if err := walkEntry(root, filepath.Join(relative, child.Name()), child, visit); err != nil {
			return err
		}
	}
	return nil
}

// readIfExists returns the contents of a file, or nil if the file does not exist.
func readIfExists(path string) ([]byte, error) {
	b, err := fsutil.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return b, err
}
