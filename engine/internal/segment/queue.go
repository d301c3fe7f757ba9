package segment

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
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
	if err == nil {
		err = q.MakeDir()
	}
	if err != nil {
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
		found, q.unfinished = found[:n-1], found[n-1].path
	}
	files := make([]*File, 0, len(found))
	for _, e := range found {
		if e.size > o.FileBytes || e.size < o.FileBytes && !o.Lazy {
			return nil, wrongSize(e.path, e.size, o.FileBytes)
		}
		if n := len(files); n > 0 {
			want := files[n-1].End()
			if gap := e.base - want; gap%o.FileBytes != 0 || gap < 0 || gap > MaxMissing*o.FileBytes {
				return nil, fmt.Errorf("log directory %s: next file is %s, expected %s: names are not spaced by the configured file size of %d bytes; nothing was changed; "+
					"move the file away if it does not belong to the store",
					dir, FileName(e.base), FileName(want), o.FileBytes)
			}
			for ; want < e.base; want += o.FileBytes {
				f := existing(filepath.Join(dir, FileName(want)), want, o)
				f.missing = true
				files = append(files, f)
			}
		}
		f := existing(e.path, e.base, o)
		f.shareDir(dir)
		f.name.first = len(files) == 0
		if e.size < o.FileBytes {
			f.short.Store(true)
			logger.Warn("file is shorter than the configured size and may have been truncated; the missing bytes read as zeros", "file", e.path, "bytes", e.size, "expected", o.FileBytes)
		}
		files = append(files, f)
	}
	for i, f := range files {
		if o.Lazy {
			break
		}
		if f.missing { // on some file systems, opening the placeholder would create the file
			continue
		}
		if err := f.open(); err != nil {
			for _, g := range files[:i+1] {
				g.Shutdown()
			}
			return nil, err
		}
		if i < len(files)-1 {
			f.closeDescriptor()
		}
	}
	q.files.Store(&files)
	return q, nil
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
		panic(fmt.Sprintf("segment: cannot add a file at log offset %d to a queue that ends at %d", f.base, old[n-1].End()))
	}
	files := append(old[:len(old):len(old)], f)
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
	keep := q.Files()
	for n := len(keep); n > 0 && (keep[n-1].base > end || keep[n-1].missing && keep[n-1].base == end); n-- {
		if _, err := keep[n-1].Destroy(time.Now(), 0); err != nil {
			return err
		}
		keep = keep[:n-1]
	}
	for _, f := range keep {
		if f.missing {
			if err := f.publishPlaceholder(); err != nil {
				return err
			}
		}
		f.setPositions(min(end-f.base, f.size))
		if f.short.Load() {
			if err := f.RestoreLength(); err != nil {
				return fmt.Errorf("extend %s to its full length: %w", f.Path(), err)
			}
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
