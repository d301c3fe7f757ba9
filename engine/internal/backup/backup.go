// Package backup copies the files of a running store.
//
// A backup begins with a [Cut], which fixes a range of the log and the metadata that describes it.
// Records never change, so that range can be copied at any speed. The queues and the index do change
// meanwhile, and may lose files. Their copy is therefore like what a power cut leaves, and the caller
// must run recovery on it:
//
//	Create ─► NewCut ─► Copy ─► recovery ─► Finish, or Discard after an error
//
// From Create to Finish, a marker makes every program reject the directory.
package backup

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/deleted"
	"commitlab/engine/internal/retention"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/storedir"
)

// A Source holds the parts of the running store that a backup reads.
type Source struct {
	Dir        storedir.Layout
	Log        *commitlog.Log
	Deleted    *deleted.Topics
	Queues     *consumequeue.Table
	QueueEnds  *retention.QueueEnds
	Checkpoint func() storedir.Checkpoint // returns the current one
	Policy     retention.Policy
	DiskUsage  func(path string) (fsutil.DiskUsage, error)
	Closing    <-chan struct{}
}

// Copy writes the store to dest as it was at the cut. The log must be flushed up to the cut.
func (c *Cut) Copy(dest *Destination) error {
	j := &job{Cut: c, dest: dest.Dir(), sharedDirs: dirsOnDiskOf(dest.Dir(), c.src.Dir)}
	if err := j.check(c.end - c.start); err != nil {
		return err
	}
	// Retention may delete any of these files. The queues and the index come first, because only the
	// log files stay readable then, and whatever else is lost must be rebuilt.
	for _, step := range []func() error{j.prepare, j.copyQueues, j.copyOthers, j.copyLog, j.saveMetadata} {
		if err := step(); err != nil {
			return err
		}
	}
	return j.checkOpen() // after Close, another process may have changed the files
}

// A job is one call of Copy.
type job struct {
	*Cut
	dest       storedir.Layout
	sharedDirs []string // the store's directories that are on the disk of dest
}

// prepare creates the directories, and the marker that makes recovery treat the copy as crashed.
func (j *job) prepare() error {
	for _, dir := range []string{j.dest.CommitLogDir(), j.dest.ConsumeQueueDir(), j.dest.ConfigDir()} {
		if err := fsutil.Mkdir(dir); err != nil {
			return err
		}
	}
	return j.dest.MarkInUse(j.src.Policy.FileBytes)
}

// copyQueues copies the queues that existed at the cut. It leaves out those that have lost a file or
// were deleted since, which recovery then rebuilds from the log.
func (j *job) copyQueues() error {
	for i, end := range j.queues {
		name := filepath.Join(end.Topic, strconv.Itoa(int(end.ID)))
		entries, extension := filepath.Join(j.dest.ConsumeQueueDir(), name), filepath.Join(j.dest.ConsumeQueueExtDir(), name)
		err := j.copyEntries(filepath.Join(j.src.Dir.ConsumeQueueDir(), name), entries, j.queueStarts[i], end.NextOffset)
		if err == nil {
			err = j.copyTree(filepath.Join(j.src.Dir.ConsumeQueueExtDir(), name), extension)
		}
		if deletedSince := j.src.Deleted.Before(end.Topic) >= j.end; deletedSince || fsutil.IsMissing(err) {
			err = errors.Join(fsutil.RemoveAll(entries), fsutil.RemoveAll(extension))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// copyEntries copies the entries of one queue that precede the queue offset next. The error is
// fs.ErrNotExist if retention has deleted some of those from the offset first on.
func (j *job) copyEntries(fromDir, toDir string, first, next int64) error {
	files, err := fsutil.List(fromDir)
	if err != nil {
		return err
	}
	if err := fsutil.MkdirAll(toDir); err != nil {
		return err
	}
	endByte := next * consumequeue.EntryBytes
	hasFirst := false
	for _, f := range files {
		base, ok := segment.ParseFileName(f.Name())
		if !ok || base >= endByte {
			continue
		}
		// The files are sorted. Recovery does not always notice that a queue begins too late.
		if hasFirst = hasFirst || base <= first*consumequeue.EntryBytes; !hasFirst {
			return fs.ErrNotExist
		}
		if err := j.copyPath(filepath.Join(fromDir, f.Name()), filepath.Join(toDir, f.Name()), endByte-base); err != nil {
			return err
		}
	}
	return nil
}

// copyOthers copies the index, and what RocketMQ has left in the directory. Hidden files belong to
// the user's program.
func (j *job) copyOthers() error {
	from := j.src.Dir
	notCopiedHere := []string{
		from.CommitLogDir(), from.ConsumeQueueDir(), from.ConsumeQueueExtDir(), from.ConfigDir(),
		from.AbortPath(), from.CheckpointPath(), from.LockPath(), filepath.Join(string(from), lostAndFound),
	}
	entries, err := fsutil.List(string(from))
	if err != nil {
		return err
	}
	for _, e := range entries {
		path := filepath.Join(string(from), e.Name())
		if strings.HasPrefix(e.Name(), ".") || slices.Contains(notCopiedHere, path) {
			continue
		}
		if err := j.copyTree(path, filepath.Join(string(j.dest), e.Name())); err != nil {
			return err
		}
	}
	for _, name := range j.configDirs {
		if err := j.copyTree(filepath.Join(from.ConfigDir(), name), filepath.Join(j.dest.ConfigDir(), name)); err != nil {
			return err
		}
	}
	return nil
}

// copyLog copies the log files, oldest first, and closes each as soon as it is copied.
func (j *job) copyLog() error {
	for len(j.logFiles) > 0 {
		if err := j.holdLogFiles(); err != nil {
			return err
		}
		f := j.logFiles[0]
		isOld := func(position int64) bool { return j.src.Log.Loader().IsOld(f.base + position) }
		if err := j.copyFile(f.file, logPath(j.dest, f.base), j.end-f.base, isOld); err != nil {
			return err
		}
		j.releaseOldest()
	}
	return nil
}

// saveMetadata writes config/ and the checkpoint.
func (j *job) saveMetadata() error {
	for name, f := range j.config {
		out, err := createLike(filepath.Join(j.dest.ConfigDir(), name), f.mode)
		if err != nil {
			return err
		}
		_, err = out.Write(f.content)
		if err := errors.Join(err, out.Close()); err != nil {
			return err
		}
	}
	// If a queue has no record in the log and no file in the copy, only this has its next offset.
	ends := slices.DeleteFunc(slices.Clone(j.queues), func(e storedir.QueueEnd) bool { return e.NextOffset == 0 || e.LogEnd == 0 })
	if err := errors.Join(j.dest.SaveQueueEnds(ends), j.dest.SaveSkipped(j.src.Log.SkippedRanges())); err != nil {
		return err
	}

	checkpoint := j.checkpoint
	checkpoint.Positions.LogDurable = j.end // recovery fails if the copy has less
	if checkpoint.Replicated {              // the copied index may have keys that were confirmed after the cut
		checkpoint.ConfirmOffset = min(j.src.Checkpoint().ConfirmOffset, j.end)
	}
	file, _, err := j.dest.OpenCheckpoint()
	if err != nil {
		return err
	}
	return errors.Join(file.Save(checkpoint), file.Close())
}

func logPath(dir storedir.Layout, base int64) string {
	return filepath.Join(dir.CommitLogDir(), segment.FileName(base))
}
