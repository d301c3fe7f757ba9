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

// A Queue is the ordered list of files of one log, contiguous and of equal
// size. Readers work on an immutable list; Add, Truncate and Close are the
// only calls that change it.
type Queue struct {
	dir string
	opt *Options

	files atomic.Pointer[[]*File] // replaced as a whole under mu
	mu    sync.Mutex
	// unfinished is the path of an empty last file, what a crash during creation leaves.
	unfinished string // guarded by mu

	logger *slog.Logger // immutable
}

// OpenQueue is LoadQueue, and creates dir if it is missing.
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

// MakeDir creates the directory of a queue without files. Unless Options.SyncLater is set, its name
// is durable before the first record is.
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

// LoadQueue changes nothing. It loads the files of dir, following links, and opens them, unless
// Options.Late leaves that to their first use. Every loaded file has its positions at its
// end; the caller finds the real end and calls Truncate. Entries that are not log files are
// left alone with one warning each.
//
// With Late a file may be too short: it reads as zeros from there on, and gets its length
// when it is used or by Truncate. An empty last file is what a crash during creation leaves:
// it is no file of the queue, and the first call that changes the queue removes it. Any
// other wrong size is an error, and so is a name that does not follow from the one before
// by whole files. Files that are missing between others are in the list; see File.Missing.
func LoadQueue(dir string, o *Options, logger *slog.Logger) (*Queue, error) {
	q := &Queue{dir: dir, opt: o, logger: logger}
	q.files.Store(&[]*File{})
	found, err := list(dir, logger)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("open log directory: %w", err)
	}
	if n := len(found); n > 0 && found[n-1].size == 0 {
		found, q.unfinished = found[:n-1], found[n-1].path
	}
	files := make([]*File, 0, len(found))
	for _, e := range found {
		if e.size > o.FileBytes || e.size < o.FileBytes && !o.Late {
			return nil, fmt.Errorf("log file %s: size %d bytes, expected %d (the configured file size); nothing was changed", e.path, e.size, o.FileBytes)
		}
		if n := len(files); n > 0 {
			want := files[n-1].End()
			if gap := e.base - want; gap%o.FileBytes != 0 || gap < 0 || gap > MostMissing*o.FileBytes {
				return nil, fmt.Errorf("log directory %s: next file is %s, expected %s: names are not spaced by the configured file size of %d bytes; nothing was changed",
					dir, FileName(e.base), FileName(want), o.FileBytes)
			}
			for ; want < e.base; want += o.FileBytes {
				f := known(filepath.Join(dir, FileName(want)), want, o)
				f.missing = true
				files = append(files, f)
			}
		}
		f := known(e.path, e.base, o)
		f.name.first = len(files) == 0
		if f.short = e.size < o.FileBytes; f.short {
			logger.Warn("a file is shorter than configured, or was cut; what is missing at its end reads as zeros", "file", e.path, "bytes", e.size, "expected", o.FileBytes)
		}
		files = append(files, f)
	}
	for i, f := range files {
		if o.Late {
			break
		}
		if f.missing { // on some file systems its stand-in has a name
			continue
		}
		if err := f.open(); err != nil {
			for _, g := range files[:i+1] {
				g.Shutdown()
			}
			return nil, err
		}
		if i < len(files)-1 {
			f.shelve()
		}
	}
	q.files.Store(&files)
	return q, nil
}

// entry is one file of a log directory before it is opened.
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
	for _, e := range names { // sorted by name, so by offset
		if e.Name() == RecycleMarker {
			continue
		}
		path := filepath.Join(dir, e.Name())
		base, ok := ParseFileName(e.Name())
		if !ok || e.IsDir() {
			logger.Warn("ignoring an entry that is not a log file", "path", path)
			continue
		}
		info, err := e.Info()
		if errors.Is(err, fs.ErrNotExist) {
			continue // removed meanwhile
		}
		if err != nil {
			return nil, fmt.Errorf("list log directory: %w", err)
		}
		found = append(found, entry{path: path, base: base, size: info.Size()})
	}
	return found, nil
}

// Dir is the directory of the queue.
func (q *Queue) Dir() string { return q.dir }

// Files is the current list, oldest first. It must not be changed.
func (q *Queue) Files() []*File { return *q.files.Load() }

// Last is the file that is appended to, nil in an empty queue.
func (q *Queue) Last() *File {
	files := q.Files()
	if len(files) == 0 {
		return nil
	}
	return files[len(files)-1]
}

// MinOffset is the log offset of the first byte of the first file that is not
// being destroyed, or 0 in an empty queue.
func (q *Queue) MinOffset() int64 {
	for _, f := range q.Files() {
		if !f.Doomed() {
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

// Add appends a file behind the last one.
func (q *Queue) Add(f *File) {
	q.mu.Lock()
	defer q.mu.Unlock()
	old := q.Files()
	if n := len(old); n > 0 && old[n-1].End() != f.base {
		panic(fmt.Sprintf("segment: file at %d added behind %d", f.base, old[n-1].End()))
	}
	files := append(old[:len(old):len(old)], f)
	q.files.Store(&files)
}

// removeUnfinished removes the empty file that OpenQueue found. The caller holds mu.
func (q *Queue) removeUnfinished() error {
	if q.unfinished == "" {
		return nil
	}
	q.logger.Warn("removing an empty last log file, left by a crash while it was created", "file", q.unfinished)
	if err := errors.Join(q.opt.Disk.Remove(q.unfinished), q.opt.Disk.SyncDir(q.dir)); err != nil {
		return fmt.Errorf("remove empty last log file: %w", err)
	}
	q.unfinished = ""
	return nil
}

// Create creates the file at base and adds it.
func (q *Queue) Create(base int64) (*File, error) {
	if last := q.Last(); last != nil {
		if err := last.SyncName(); err != nil {
			return nil, err
		}
	}
	f, err := Create(filepath.Join(q.dir, FileName(base)), base, q.opt)
	if err != nil {
		return nil, err
	}
	f.name.first = len(q.Files()) == 0
	q.Add(f)
	return f, nil
}

// RemoveFirst takes the first file from the list when it is f, after its
// Destroy.
func (q *Queue) RemoveFirst(f *File) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if files := q.Files(); len(files) > 0 && files[0] == f {
		rest := files[1:]
		q.files.Store(&rest)
	}
}

// Truncate sets the end of the log to the given offset, for recovery: the
// positions of the file that contains it are set, later files are destroyed,
// from the last one back, so that a crash leaves no gap between files. Bytes
// behind the end are not erased; see File.Erase.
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
			if err := f.restore(); err != nil {
				return err
			}
		}
		f.setPositions(min(end-f.base, f.size))
		if f.short {
			if err := f.Restore(); err != nil {
				return fmt.Errorf("give %s its length: %w", f.path, err)
			}
		}
	}
	if n := len(keep); n > 0 {
		if err := keep[n-1].unshelve(); err != nil {
			return err
		}
	}
	q.files.Store(&keep)
	return nil
}

// Limit is Truncate without any change on disk: later files are only closed. The queue may then
// only be read.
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

// Unsync makes the bytes from the given offset on count as not durable, so that
// the next Sync of their files covers them. For recovery.
func (q *Queue) Unsync(from int64) {
	for _, f := range q.Files() {
		if pos := max(from-f.base, 0); f.flushed.Load() > pos {
			f.flushed.Store(pos)
		}
	}
}

// Close shuts down all files. Mappings of files that are still held go with
// their last View.
func (q *Queue) Close() {
	for _, f := range q.Files() {
		f.Shutdown()
	}
}
