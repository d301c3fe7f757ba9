package segment

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"

	"commitlab/engine/fsutil"
)

// A List holds, in order, the contiguous, equally sized files that form one log. Changes replace
// its slice atomically, so readers need no lock.
type List struct {
	dir string
	opt *Options

	files atomic.Pointer[[]*File] // replaced as a whole under mu
	mu    sync.Mutex
	// emptyLastPath is the path of an empty last file, left by a crash while it was being created.
	emptyLastPath string // guarded by mu

	logger *slog.Logger // immutable
}

// NewList returns an empty list without accessing its directory, which need not exist yet.
func NewList(dir string, o *Options, logger *slog.Logger) *List {
	l := &List{dir: dir, opt: o, logger: logger}
	l.files.Store(&[]*File{})
	return l
}

// OpenList is like LoadList, but also creates dir if it does not exist.
func OpenList(dir string, o *Options, logger *slog.Logger) (*List, error) {
	l, err := LoadList(dir, o, logger)
	if err != nil {
		return nil, err
	}
	if err := l.MakeDir(); err != nil {
		return nil, err
	}
	return l, nil
}

// MakeDir creates the directory of an empty list. It also makes the directory durable, unless
// Options.DeferMetadataSync is set.
func (l *List) MakeDir() error {
	if len(l.Files()) > 0 {
		return nil
	}
	if err := fsutil.MkdirAll(l.dir); err != nil {
		return fmt.Errorf("create log directory: %w", err)
	}
	if l.opt.DeferMetadataSync {
		return nil
	}
	if err := l.opt.Disk.SyncDir(filepath.Dir(l.dir)); err != nil {
		return fmt.Errorf("create log directory: %w", err)
	}
	return nil
}

// Dir returns the directory that holds the list's files.
func (l *List) Dir() string { return l.dir }

// Files returns the list's files, oldest first. The caller must not modify the slice.
func (l *List) Files() []*File { return *l.files.Load() }

// Last returns the file that is being appended to, or nil if the list is empty.
func (l *List) Last() *File {
	files := l.Files()
	if len(files) == 0 {
		return nil
	}
	return files[len(files)-1]
}

// MinOffset returns the start offset of the oldest log file, ignoring files that are being deleted.
// It returns 0 if there is no such file.
func (l *List) MinOffset() int64 {
	for _, f := range l.Files() {
		if !f.Destroying() {
			return f.Base()
		}
	}
	return 0
}

// Find returns the file that contains the log offset, or nil.
func (l *List) Find(offset int64) *File {
	files := l.Files()
	if len(files) == 0 || offset < files[0].base {
		return nil
	}
	i := (offset - files[0].base) / l.opt.FileBytes
	if i >= int64(len(files)) {
		return nil
	}
	return files[i]
}

// Add appends f to the list. It panics if f does not start where the last file ends.
func (l *List) Add(f *File) {
	l.mu.Lock()
	defer l.mu.Unlock()
	old := l.Files()
	if n := len(old); n > 0 && old[n-1].End() != f.base {
		panic(fmt.Sprintf("segment: cannot add a file at log offset %d to a list that ends at %d",
			f.base, old[n-1].End()))
	}
	files := append(old, f) // readers of the old slice do not look past its length
	l.files.Store(&files)
}

// removeEmptyLast deletes the empty last file that LoadList found, if any. The caller holds mu.
func (l *List) removeEmptyLast() error {
	if l.emptyLastPath == "" {
		return nil
	}
	l.logger.Warn("removing an empty last log file, left by a crash while it was being created",
		"file", l.emptyLastPath)
	if err := errors.Join(l.opt.Disk.Remove(l.emptyLastPath), l.opt.Disk.SyncDir(l.dir)); err != nil {
		return fmt.Errorf("remove empty last log file: %w", err)
	}
	l.emptyLastPath = ""
	return nil
}

// Create creates and maps the file that starts at the log offset base, and appends it to the list.
func (l *List) Create(base int64) (*File, error) { return l.create(base, true) }

// CreateUnmapped is like Create, but leaves the new file closed until its first use.
func (l *List) CreateUnmapped(base int64) (*File, error) { return l.create(base, false) }

// create first makes the previous file's name durable, so that a crash leaves no gap.
func (l *List) create(base int64, mapped bool) (*File, error) {
	if lastFile := l.Last(); lastFile != nil {
		if err := lastFile.SyncMetadata(); err != nil {
			return nil, err
		}
		// Close the full file's descriptor now instead of in the next Sync. Recovery fills many
		// files between syncs, and could run out of descriptors.
		if lastFile.Opened() {
			lastFile.closeDescriptor()
		}
	}
	f := newFile(filepath.Join(l.dir, FileName(base)), base, l.opt)
	take := (*os.File).Close
	if mapped {
		take = f.mapFile
	}
	if err := f.create(nil, take); err != nil {
		return nil, err
	}
	f.shareDir(l.dir)
	f.metadata.firstInList = len(l.Files()) == 0
	l.Add(f)
	return f, nil
}

// RemoveFirst removes f from the list if it is the first file. Call it after destroying f.
func (l *List) RemoveFirst(f *File) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if files := l.Files(); len(files) > 0 && files[0] == f {
		rest := files[1:]
		l.files.Store(&rest)
	}
}

// Truncate makes the log end at the given offset during recovery. It sets the positions of the
// remaining files and deletes later files, newest first, so that a crash leaves no gap. It does not
// zero the bytes after the new end; File.Erase does that.
func (l *List) Truncate(end int64) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.removeEmptyLast(); err != nil {
		return err
	}
	keptFiles, err := destroyAfter(l.Files(), end)
	if err != nil {
		return err
	}
	for _, f := range keptFiles {
		keptBytes := min(end-f.base, f.size)
		if err := f.recoverTo(keptBytes); err != nil {
			return err
		}
	}
	if n := len(keptFiles); n > 0 { // appends resume in the last file
		if err := keptFiles[n-1].reopenDescriptor(); err != nil {
			return err
		}
	}
	keptFiles = slices.Clip(keptFiles) // Add must not overwrite what an older slice holds
	l.files.Store(&keptFiles)
	return nil
}

// destroyAfter deletes the files that start after the log offset end, newest first, and returns the
// remaining files. A file that starts exactly at end is kept, unless it is only a placeholder for a
// file that is missing on disk.
func destroyAfter(files []*File, end int64) (keptFiles []*File, err error) {
	for len(files) > 0 {
		lastFile := files[len(files)-1]
		emptyPlaceholder := lastFile.missing && lastFile.base == end
		if lastFile.base <= end && !emptyPlaceholder {
			break
		}
		if _, err := lastFile.Destroy(); err != nil {
			return nil, err
		}
		files = files[:len(files)-1]
	}
	return files, nil
}

// recoverTo marks the file as written and flushed up to byte pos, during recovery. It also creates
// the file on disk if it is missing, and extends it if it is too short.
func (f *File) recoverTo(pos int64) error {
	if f.missing {
		if err := f.publishPlaceholder(); err != nil {
			return err
		}
	}
	f.setPositions(pos)
	if f.shortOnDisk.Load() {
		if err := f.withDescriptor(f.lengthen); err != nil {
			return fmt.Errorf("extend %s to its full length: %w", f.Path(), err)
		}
	}
	return nil
}

// MarkUnsynced marks the data from the given log offset onward as not durable, so that the next
// Sync of each file includes it. It is used by recovery.
func (l *List) MarkUnsynced(from int64) {
	for _, f := range l.Files() {
		if pos := max(from-f.base, 0); f.flushedPos.Load() > pos {
			f.flushedPos.Store(pos)
		}
	}
}

// Close shuts down all files of the list. A file that readers still hold is unmapped when its last
// View is released.
func (l *List) Close() {
	for _, f := range l.Files() {
		f.Shutdown()
	}
}
