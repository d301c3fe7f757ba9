package segment

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"

	"commitlab/engine/fsutil"
	"commitlab/engine/mmap"
)

// recycleBytes limits the total size of the expired log files that are kept for reuse, and
// maxRecycled limits their number. Two files may always be kept, whatever their size, because files
// expire in batches.
const (
	recycleBytes = 1 << 30
	maxRecycled  = 16
)

// RecycleMarker is the name of a one-byte file that exists in a log's directory while the log may
// contain stale records from recycled files. RocketMQ would replay such records, because by default
// it does not check a record's physical offset against its position. The marker prevents that,
// since RocketMQ does not load a log that has a file of the wrong length. This was tested with
// 4.9.8 and 5.5.1; versions 4.3 and 4.4 are known to load the log anyway.
const RecycleMarker = "recycled-open-with-commitlab-first"

// An origin records how a file came to exist, which determines what its unwritten parts contain.
type origin int

const (
	found    origin = iota // existed when the log was opened; may contain anything
	created                // newly created; contains zeros
	recycled               // reused; contains older records of the same log
)

// A Recycler reuses expired files of a log as its next files, which avoids freeing and allocating
// their disk blocks. Files wait for reuse in a separate directory next to that of the log.
//
//	log directory ──Destroy: accept──► recycle directory ──last Release: add──► waiting
//	      ▲                                                                        │
//	      └──────────────────────────── Next: take ◄───────────────────────────────┘
//
// A waiting file keeps its mapping, so its pages need not be faulted in again. A file whose readers
// were revoked has lost its mapping and is deleted instead.
//
// Only the first page of a recycled file is erased. The remaining old records have physical offsets
// lower than their new position in the log, so a reader that checks the physical offset rejects
// them. The recycle directory and the RecycleMarker exist for as long as the log may contain such
// records, from Prepare until EndRecycling.
//
// A Recycler is safe for concurrent use. It makes no system calls while holding its mutex.
type Recycler struct {
	dir  string // immutable
	disk Disk   // immutable
	most int    // immutable; maximum number of files in dir

	mu       sync.Mutex
	accepted int            // guarded by mu; files in dir that readers still hold
	waiting  []recycledFile // guarded by mu; files ready for reuse
	used     int64          // guarded by mu; files reused so far
	open     bool           // guarded by mu; true between Prepare and Close
}

// A recycledFile is an open, mapped file that is waiting to be reused.
type recycledFile struct {
	path   string
	file   *os.File
	region mmap.Region
}

// discard deletes, unmaps and closes the file.
func (r recycledFile) discard(disk Disk) error {
	return errors.Join(removeIfThere(disk, r.path), r.region.Unmap(), r.file.Close())
}

func removeIfThere(disk Disk, path string) error {
	if err := disk.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("remove %s: %w", path, err)
	}
	return nil
}

// NewRecycler returns a Recycler that keeps files of fileBytes bytes in dir. It accepts no files
// until Prepare is called.
func NewRecycler(dir string, disk Disk, fileBytes int64) *Recycler {
	return &Recycler{dir: dir, disk: disk, most: int(max(2, min(recycleBytes/fileBytes, maxRecycled)))}
}

// Prepare enables the reuse of expired log files. It creates the recycle directory, and the
// RecycleMarker file in logDir.
//
// The caller must first record that all existing records are durable. Once recycling is enabled,
// recovery rejects any record that is neither known to be durable nor protected by a whole-record
// checksum.
func (r *Recycler) Prepare(logDir string) error {
	if err := fsutil.MkdirAll(r.dir); err != nil {
		return fmt.Errorf("create the directory for recycled files: %w", err)
	}
	if err := r.disk.SyncDir(filepath.Dir(r.dir)); err != nil {
		return fmt.Errorf("sync the parent directory of %s: %w", r.dir, err)
	}
	if err := r.mark(logDir); err != nil {
		return fmt.Errorf("create the recycling marker in %s: %w", logDir, err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.open = true
	return nil
}

// mark durably creates the RecycleMarker. The file is sparse, so it needs no disk block.
func (r *Recycler) mark(logDir string) error {
	f, err := fsutil.OpenFile(filepath.Join(logDir, RecycleMarker), os.O_RDWR|os.O_CREATE)
	if err != nil {
		return err
	}
	return errors.Join(f.Truncate(1), r.disk.SyncFile(f), f.Close(), r.disk.SyncDir(logDir))
}

// WasRecycling reports whether a log may contain recycled files, that is, whether Prepare was
// called without a later EndRecycling. It checks for both the recycle directory and the
// RecycleMarker, because a copy of a store may omit empty directories.
func WasRecycling(dir, logDir string) (bool, error) {
	for _, path := range []string{dir, filepath.Join(logDir, RecycleMarker)} {
		if _, err := os.Stat(path); err == nil {
			return true, nil
		} else if !errors.Is(err, os.ErrNotExist) {
			return false, fmt.Errorf("check for recycled files: %w", err)
		}
	}
	return false, nil
}

// EndRecycling durably removes the RecycleMarker from logDir and then the recycle directory dir.
// The log's stale records must already have been erased, which a clean shutdown and recovery both
// do. It may be retried after an error.
func EndRecycling(dir, logDir string, disk Disk) error {
	err := errors.Join(RemoveRecycled(dir, disk), removeIfThere(disk, filepath.Join(logDir, RecycleMarker)), disk.SyncDir(logDir))
	if err == nil {
		err = errors.Join(removeIfThere(disk, dir), disk.SyncDir(filepath.Dir(dir)))
	}
	if err != nil {
		return fmt.Errorf("stop recycling files in %s: %w", logDir, err)
	}
	return nil
}

// RemoveRecycled deletes the log files in the recycle directory dir, if that directory exists.
func RemoveRecycled(dir string, disk Disk) error {
	left, err := os.ReadDir(dir)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	for _, e := range left {
		if _, ok := ParseFileName(e.Name()); ok {
			err = errors.Join(err, disk.Remove(filepath.Join(dir, e.Name())))
		}
	}
	if err != nil {
		return fmt.Errorf("delete the files kept for recycling: %w", err)
	}
	return nil
}

// accept moves an expired log file from path to the recycle directory and returns its new path. ok
// is false if recycling is disabled or enough files are already kept. The caller must sync the
// file's old directory.
func (r *Recycler) accept(path string) (to string, ok bool, err error) {
	r.mu.Lock()
	if ok = r.open && r.accepted+len(r.waiting) < r.most; ok {
		r.accepted++
	}
	r.mu.Unlock()
	if !ok {
		return "", false, nil
	}
	to = filepath.Join(r.dir, filepath.Base(path))
	if err := r.disk.Rename(path, to); err != nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.accepted--
		return "", false, fmt.Errorf("move %s to the recycle directory: %w", path, err)
	}
	return to, true, nil
}

// add makes a file in the recycle directory available for reuse, once its last reader has finished.
// It takes ownership of the file. It erases the first page now, so that no append has to wait for
// that later.
func (r *Recycler) add(left recycledFile) error {
	// Sync the erased page, so that a reader that checks only the first page sees an empty file.
	_, err := left.region.WriteAt(make([]byte, pageBytes), 0)
	err = errors.Join(err, left.region.SyncData(0, pageBytes))
	r.mu.Lock()
	r.accepted--
	keep := err == nil && r.open
	if keep {
		r.waiting = append(r.waiting, left)
	}
	r.mu.Unlock()
	if keep {
		return nil
	}
	if err != nil {
		err = fmt.Errorf("erase the first page of %s: %w", left.path, err)
	}
	return errors.Join(err, left.discard(r.disk))
}

// remove deletes a file from the recycle directory. It is used for a file that cannot be reused
// because its mapping is gone.
func (r *Recycler) remove(path string) error {
	r.mu.Lock()
	r.accepted--
	r.mu.Unlock()
	return removeIfThere(r.disk, path)
}

// take removes one reusable file from the recycle directory, durably renames it to path and returns
// it. ok is false if no file is available.
func (r *Recycler) take(path string) (taken recycledFile, ok bool, err error) {
	r.mu.Lock()
	if ok = len(r.waiting) > 0; ok {
		taken, r.waiting = r.waiting[0], r.waiting[1:]
	}
	r.mu.Unlock()
	if !ok {
		return taken, false, nil
	}
	err = r.disk.Rename(taken.path, path)
	if err == nil {
		taken.path = path
		err = r.disk.SyncDir(filepath.Dir(path))
	}
	if err != nil {
		return recycledFile{}, false, errors.Join(fmt.Errorf("recycle %s: %w", taken.path, err), taken.discard(r.disk))
	}
	taken.region.SetName(path)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.used++
	return taken, true, nil
}

// Drop deletes the files that are waiting for reuse, to free disk space.
func (r *Recycler) Drop() error {
	r.mu.Lock()
	waiting := r.waiting
	r.waiting = nil
	r.mu.Unlock()
	var errs []error
	for _, left := range waiting {
		errs = append(errs, left.discard(r.disk))
	}
	return errors.Join(errs...)
}

// Waiting returns the number of files that are ready for reuse.
func (r *Recycler) Waiting() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.waiting)
}

// Used returns the number of files that have been reused so far.
func (r *Recycler) Used() int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.used
}

// Close stops recycling and deletes all files in the recycle directory. Readers that still hold one
// of them can continue to read it. The directory itself remains until EndRecycling. Close does
// nothing if Prepare was not called.
func (r *Recycler) Close() error {
	r.mu.Lock()
	prepared := r.open
	r.open = false
	r.mu.Unlock()
	if !prepared {
		return nil
	}
	return errors.Join(r.Drop(), RemoveRecycled(r.dir, r.disk))
}
