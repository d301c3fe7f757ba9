package backup

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/storedir"
)

// A Cut is the state of a store that a backup restores. It keeps the log files open that are not copied
// yet. Retention can delete them as usual, but their space is freed only when they are closed.
type Cut struct {
	src         Source
	checkpoint  storedir.Checkpoint
	config      map[string]configFile // by name
	configDirs  []string              // subdirectories of config/, which only RocketMQ writes
	queues      []storedir.QueueEnd
	queueStarts []int64 // the first queue offset of each of those
	start, end  int64   // of the log

	logFiles []logFile // those that are not copied yet, oldest first
	held     int       // how many of the first logFiles are open
}

type configFile struct {
	content []byte
	mode    fs.FileMode
}

type logFile struct {
	base int64
	file *os.File
}

// NewCut returns the current state of a store. The caller must keep files and topics from being deleted
// during the call, and must call Release.
//
// Puts, consumers and deliveries continue, so the order matters. Whatever refers to the log is read
// before the end of the log, and therefore cannot be ahead of it.
func NewCut(src Source) (*Cut, error) {
	c := &Cut{src: src, checkpoint: src.Checkpoint()}
	if err := c.readConfig(); err != nil {
		return nil, err
	}
	c.queues = src.QueueEnds.All()
	c.queueStarts = make([]int64, len(c.queues))
	for i, end := range c.queues {
		if q := src.Queues.Get(end.Topic, end.ID); q != nil {
			c.queueStarts[i] = q.Min()
		}
	}
	c.start, c.end = src.Log.MinOffset(), src.Log.Appended()

	entries, err := fsutil.List(src.Dir.CommitLogDir())
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		base, ok := segment.ParseFileName(e.Name())
		// Even an empty log keeps its first file, which shows where the log starts.
		if ok && (base == c.start || c.start < base && base < c.end) {
			c.logFiles = append(c.logFiles, logFile{base: base})
		}
	}
	if err := c.holdLogFiles(); err != nil {
		c.Release()
		return nil, err
	}
	return c, nil
}

// readConfig reads the files in config/, except for the spare and temporary ones.
func (c *Cut) readConfig() error {
	dir := c.src.Dir.ConfigDir()
	entries, err := fsutil.List(dir)
	if err != nil {
		return fsutil.IgnoreMissing(err)
	}
	c.config = make(map[string]configFile)
	for _, e := range entries {
		name := e.Name()
		if strings.HasPrefix(name, ".") || strings.HasSuffix(name, ".tmp") || name == lostAndFound {
			continue
		}
		if err := c.readConfigEntry(name); fsutil.IgnoreMissing(err) != nil { // an empty list removes its file
			return err
		}
	}
	return nil
}

func (c *Cut) readConfigEntry(name string) error {
	path := filepath.Join(c.src.Dir.ConfigDir(), name)
	info, err := fsutil.Stat(path)
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() {
		c.configDirs = append(c.configDirs, name)
		return nil
	}
	content, err := fsutil.ReadFile(path)
	if err != nil {
		return err
	}
	c.config[name] = configFile{content, info.Mode()}
	return nil
}

// descriptorDivisor limits a Cut to this part of the descriptors that the process may have.
const descriptorDivisor = 16

// holdLogFiles opens as many of the oldest uncopied log files as the Cut may.
func (c *Cut) holdLogFiles() (err error) {
	limit := max(fsutil.DescriptorLimit()/descriptorDivisor, 1)
	for ; c.held < min(len(c.logFiles), limit); c.held++ {
		f := &c.logFiles[c.held]
		f.file, err = fsutil.Open(logPath(c.src.Dir, f.base))
		if fsutil.IsMissing(err) {
			return fmt.Errorf("the log is deleted faster than it is copied, and the limit of open files lets a backup hold only %d of its files: %w", limit, err)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// holdsDeletedFiles reports whether the Cut keeps retention from freeing disk space.
func (c *Cut) holdsDeletedFiles() bool {
	return c.held > 0 && c.logFiles[0].base < c.src.Log.MinOffset()
}

func (c *Cut) releaseOldest() {
	_ = c.logFiles[0].file.Close() // it was only read
	c.logFiles = c.logFiles[1:]
	c.held--
}

// Release closes the log files that the Cut still holds.
func (c *Cut) Release() {
	for c.held > 0 {
		c.releaseOldest()
	}
}
