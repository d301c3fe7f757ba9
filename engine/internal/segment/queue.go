package segment

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"commitlab/engine/fsutil"
)

// A Queue is the ordered list of contiguous, equally sized files that form one log. Changes replace
// the list atomically, so readers need no lock.
type Queue struct {
	dir string
	opt *Options

	files atomic.Pointer[[]*File] // replaced as a whole under mu
	mu    sync.Mutex
	// unfinished is the path of an empty last file, left by a crash while it was being created.
	unfinished string // guarded by mu

	logger *slog.Logger // immutable
}

// OpenQueue is like LoadQueue, but also creates dir if it does not exist.
func OpenQueue(dir string, o *Options, logger *slog.Logger) (*Queue, error) {
	q, err := LoadQueue(dir, o, logger)
	if err != nil {
		return nil, err
	}
	if err := q.MakeDir(); err != nil {
		return nil, err
	}
	return q, nil
}

// MakeDir creates the directory of an empty queue. It also makes the directory durable, unless
// Options.SyncLater is set.
func (q *Queue) MakeDir() error {
	if len(q.Files()) > 0 {
		return nil
	}
	err := fsutil.MkdirAll(q.dir)
	if err == nil && !q.opt.SyncLater {
		err = q.opt.Disk.SyncDir(filepath.Dir(q.dir))
	}
	if err != nil {
		return fmt.Errorf("create log directory: %w", err)
	}
	return nil
}

// LoadQueue loads the log files in dir without modifying anything. It follows symbolic links, and
// ignores other directory entries with a warning. Files are mapped unless Options.Lazy is set.
// Every file is treated as full, so the caller must find the real end of the log and call Truncate.
//
// A file of the wrong size is an error, with two exceptions. An empty last file, left by a crash
// during its creation, is ignored and later deleted by Truncate. With Options.Lazy, a short file is
// accepted and reads as zeros past its end.
//
// The offsets in the file names must differ by multiples of the file size. Files missing from the
// middle of the log get placeholders; see File.Missing.
func LoadQueue(dir string, o *Options, logger *slog.Logger) (*Queue, error) {
	q := NewQueue(dir, o, logger)
	found, err := list(dir, logger)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("open log directory: %w", err)
	}
	if n := len(found); n > 0 && found[n-1].size == 0 {
		q.unfinished = found[n-1].path
		found = found[:n-1]
	}
	files, err := q.filesFor(found)
	if err != nil {
		return nil, err
	}
	if !o.Lazy {
		if err := openAll(files); err != nil {
			return nil, err
		}
	}
	q.files.Store(&files)
	return q, nil
}

// filesFor checks the sizes and names of the files found in the directory. It returns them
// unopened, with placeholders for those that are missing between them.
func (q *Queue) filesFor(found []entry) ([]*File, error) {
	o := q.opt
	files := make([]*File, 0, len(found))
	for _, e := range found {
		acceptedShort := o.Lazy && e.size < o.FileBytes
		if e.size != o.FileBytes && !acceptedShort {
			return nil, wrongSize(e.path, e.size, o.FileBytes)
		}
		if n := len(files); n > 0 {
			missing, err := q.placeholders(files[n-1].End(), e.base)
			if err != nil {
				return nil, err
			}
			files = append(files, missing...)
		}
		f := existingFile(e.path, e.base, o)
		f.shareDir(q.dir)
		f.name.first = len(files) == 0
		if acceptedShort {
			f.short.Store(true)
			q.logger.Warn("file is shorter than the configured size and may have been truncated; "+
				"the missing bytes read as zeros", "file", e.path, "bytes", e.size, "expected", o.FileBytes)
		}
		files = append(files, f)
	}
	return files, nil
}

// placeholders returns a placeholder for each missing file in the log offsets [from, to).
func (q *Queue) placeholders(from, to int64) ([]*File, error) {
	size := q.opt.FileBytes
	gap := to - from
	if gap%size != 0 || gap < 0 || gap > MaxMissing*size {
		return nil, fmt.Errorf("log directory %s: next file is %s, expected %s: "+
			"names are not spaced by the configured file size of %d bytes; nothing was changed; "+
			"move the file away if it does not belong to the store",
			q.dir, FileName(to), FileName(from), size)
	}
	var files []*File
	for base := from; base < to; base += size {
		f := existingFile(filepath.Join(q.dir, FileName(base)), base, q.opt)
		f.missing = true
		files = append(files, f)
	}
	return files, nil
}

// openAll opens and maps the files of a queue. After a failure, none of them is left open.
func openAll(files []*File) error {
	for i, f := range files {
		if f.missing { // on some file systems, opening the placeholder would create the file
			continue
		}
		if err := f.open(); err != nil {
			for _, opened := range files[:i+1] {
				opened.Shutdown()
			}
			return err
		}
		if i < len(files)-1 {
			f.closeDescriptor()
		}
	}
	return nil
}

// entry describes a log file that was found in a directory and has not been opened.
type entry struct {
	path string
	base int64
	size int64
}

// list returns the log files of dir in ascending order of offset.
func list(dir string, logger *slog.Logger) ([]entry, error) {
	names, err := fsutil.ReadDir(dir)
	if err != nil {
		return nil, fmt.Errorf("list log directory: %w", err)
	}
	var found []entry
	for _, e := range names { // sorted by name, and therefore by offset
		path := filepath.Join(dir, e.Name())
		base, ok := ParseFileName(e.Name())
		if !ok || !e.Type().IsRegular() {
			logger.Warn("ignoring a directory entry that is not a log file", "path", path)
			continue
		}
		info, err := e.Info()
		if errors.Is(err, fs.ErrNotExist) {
			continue // deleted since the directory was read
		}
		if err != nil {
			return nil, fmt.Errorf("list log directory: %w", err)
		}
		found = append(found, entry{path: path, base: base, size: info.Size()})
	}
	return found, nil
}

// Dir returns the directory that holds the queue's files.
func (q *Queue) Dir() string { return q.dir }

// Files returns the queue's files, oldest first. The caller must not modify the slice.
func (q *Queue) Files() []*File { return *q.files.Load() }

// Last returns the file that is being appended to, or nil if the queue is empty.
func (q *Queue) Last() *File {
	files := q.Files()
	if len(files) == 0 {
		return nil
	}
	return files[len(files)-1]
}

// MinOffset returns the start offset of the oldest log file, ignoring files that are being deleted.
// It returns 0 if there is no such file.
func (q *Queue) MinOffset() int64 {
	for _, f := range q.Files() {
		if !f.Destroying() {
			return f.Base()
		}
	}
	return 0
}

// Find returns the file that contains the log offset, or nil.
func (q *Queue) Find(offset int64) *File {
	files := q.Files()
	if len(files) == 0 || offset < files[0].base {
		return nil
	}
	i := (offset - files[0].base) / q.opt.FileBytes
	if i >= int64(len(files)) {
		return nil
	}
	return files[i]
}

// Add appends f to the queue. It panics if f does not start where the last file ends.
func (q *Queue) Add(f *File) {
	q.mu.Lock()
	defer q.mu.Unlock()
	old := q.Files()
	if n := len(old); n > 0 && old[n-1].End() != f.base {
		panic(fmt.Sprintf("segment: cannot add a file at log offset %d to a queue that ends at %d",
			f.base, old[n-1].End()))
	}
	files := append(slices.Clip(old), f) // a copy, because readers may be using the old list
	q.files.Store(&files)
}

// removeUnfinished deletes the empty last file that LoadQueue found, if any. The caller holds mu.
func (q *Queue) removeUnfinished() error {
	if q.unfinished == "" {
		return nil
	}
	q.logger.Warn("removing an empty last log file, left by a crash while it was being created", "file", q.unfinished)
	if err := errors.Join(q.opt.Disk.Remove(q.unfinished), q.opt.Disk.SyncDir(q.dir)); err != nil {
		return fmt.Errorf("remove empty last log file: %w", err)
	}
	q.unfinished = ""
	return nil
}

// Create creates the file that starts at the log offset base and appends it to the queue.
func (q *Queue) Create(base int64) (*File, error) { return q.create(base, Create) }

// create finishes the last file, makes the next one with the given function, and adds it.
func (q *Queue) create(base int64, create func(string, int64, *Options) (*File, error)) (*File, error) {
	if last := q.Last(); last != nil {
		if err := last.SyncName(); err != nil {
			return nil, err
		}
		if last.Opened() { // do not wait for its sync, because recovery fills many files before that
			last.closeDescriptor()
		}
	}
	f, err := create(filepath.Join(q.dir, FileName(base)), base, q.opt)
	if err != nil {
		return nil, err
	}
	f.shareDir(q.dir)
	f.name.first = len(q.Files()) == 0
	q.Add(f)
	return f, nil
}

// RemoveFirst removes f from the queue if it is the first file. Call it after destroying f.
func (q *Queue) RemoveFirst(f *File) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if files := q.Files(); len(files) > 0 && files[0] == f {
		rest := files[1:]
		q.files.Store(&rest)
	}
}

// Truncate makes the log end at the given offset during recovery. It sets the positions of the
// remaining files and deletes later files, newest first, so that a crash leaves no gap. It does not
// zero the bytes after the new end; File.Erase does that.
func (q *Queue) Truncate(end int64) error {
	q.mu.Lock()
	defer q.mu.Unlock()
	if err := q.removeUnfinished(); err != nil {
		return err
	}
	keep, err := destroyAfter(q.Files(), end)
	if err != nil {
		return err
	}
	for _, f := range keep {
		if err := f.recoverTo(min(end-f.base, f.size)); err != nil {
			return err
		}
	}
	if n := len(keep); n > 0 {
		if err := keep[n-1].reopenDescriptor(); err != nil {
			return err
		}
	}
	q.files.Store(&keep)
	return nil
}

// destroyAfter deletes the files past the log offset end, newest first, and returns the others.
func destroyAfter(files []*File, end int64) (keep []*File, err error) {
	for len(files) > 0 {
		last := files[len(files)-1]
		emptyPlaceholder := last.missing && last.base == end
		if last.base <= end && !emptyPlaceholder {
			break
		}
		if _, err := last.Destroy(time.Now(), 0); err != nil {
			return nil, err
		}
		files = files[:len(files)-1]
	}
	return files, nil
}

// recoverTo makes the file exist at its full length, with data up to byte pos.
func (f *File) recoverTo(pos int64) error {
	if f.missing {
		if err := f.publishPlaceholder(); err != nil {
			return err
		}
	}
	f.setPositions(pos)
	if f.short.Load() {
		if err := f.RestoreLength(); err != nil {
			return fmt.Errorf("extend %s to its full length: %w", f.Path(), err)
		}
	}
	return nil
}

// Limit makes the log end at the given offset in memory only, without changing anything on disk.
// Later files are closed rather than deleted. The queue is read-only afterwards.
func (q *Queue) Limit(end int64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	var keep []*File
	for _, f := range q.Files() {
		if f.base > end {
			f.Shutdown()
			continue
		}
		f.setPositions(min(end-f.base, f.size))
		keep = append(keep, f)
	}
	q.files.Store(&keep)
}

// MarkUnsynced marks the data from the given log offset onward as not durable, so that the next
// Sync of each file includes it. It is used by recovery.
func (q *Queue) MarkUnsynced(from int64) {
	for _, f := range q.Files() {
		if pos := max(from-f.base, 0); f.flushed.Load() > pos {
			f.flushed.Store(pos)
		}
	}
}

// Close shuts down all files of the queue. A file that readers still hold is unmapped when its last
// View is released.
func (q *Queue) Close() {
	for _, f := range q.Files() {
		f.Shutdown()
	}
}

// wrongSize returns the error for a file that does not have the size of the others.
func wrongSize(path string, size, want int64) error {
	remedy := "truncate it to that size"
	if size < want {
		remedy = "extend it with zeros to that size and set the option onCorruption to skip"
	}
	return fmt.Errorf("log file %s: size %d bytes, expected %d (the configured file size); nothing was changed; "+
		"restore the file, or %s", path, size, want, remedy)
}
