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

// recycleBytes bounds the disk space that waits to be recycled, mostRecycled the files.
// Two may wait whatever their size: deletion comes in batches.
const (
	recycleBytes = 1 << 30
	mostRecycled = 16
)

// RecycleMarker is the name of a file of one byte that is in the directory of a log while
// its files may hold records of earlier ones. RocketMQ would replay those, since by default it
// does not compare a record's physical offset with its place. But it refuses to load a log with
// a file of another length (tested with 4.9.8 and 5.5.1; 4.3 and 4.4 are known to go on).
const RecycleMarker = "recycled-open-with-commitlab-first"

// An origin is where the bytes come from that a file shows where its log has written nothing.
type origin int

const (
	found    origin = iota // it was there when the log was opened: any bytes
	created                // a new file: zeros
	recycled               // an earlier file of the log: that one's bytes
)

// A Recycler turns destroyed files of a log into its next ones: their blocks were
// written once, and need neither be freed nor allocated. They wait in a directory of
// their own, next to that of the log.
//
//	log directory ──Destroy: accept──► recycle directory ──last Release: add──► waiting
//	      ▲                                                                        │
//	      └──────────────────────────── Next: take ◄───────────────────────────────┘
//
// A waiting file keeps its mapping, so that its pages need not be found again; one whose
// readers were revoked has none, and is removed. It keeps the bytes of its records, too;
// only its first page is erased. They are records of smaller log offsets than the place where
// they then stand, so a reader that compares the physical offset that a record states
// with its place never takes them for records. The directory and the RecycleMarker exist
// while files may have such bytes: from Prepare to EndRecycling.
//
// Safe for concurrent use. No system call is made under the mutex.
type Recycler struct {
	dir  string // immutable
	disk Disk   // immutable
	most int    // immutable; files in the directory

	mu       sync.Mutex
	accepted int            // guarded by mu; files in the directory that are still in use
	waiting  []recycledFile // guarded by mu; files that may be taken
	used     int64          // guarded by mu; files taken so far
	open     bool           // guarded by mu; from Prepare to Close
}

// A recycledFile is a file of the directory that is not in use.
type recycledFile struct {
	path   string
	file   *os.File
	region mmap.Region // of file
}

// discard removes the file.
func (r recycledFile) discard(disk Disk) error {
	return errors.Join(removeIfThere(disk, r.path), r.region.Unmap(), r.file.Close())
}

func removeIfThere(disk Disk, path string) error {
	if err := disk.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("remove %s: %w", path, err)
	}
	return nil
}

// NewRecycler returns a Recycler of files of fileBytes each that takes none before
// Prepare.
func NewRecycler(dir string, disk Disk, fileBytes int64) *Recycler {
	return &Recycler{dir: dir, disk: disk, most: int(max(2, min(recycleBytes/fileBytes, mostRecycled)))}
}

// Prepare creates the directory and the RecycleMarker in logDir, and lets files be recycled. All
// that the log holds by then must be known as durable: a recovery that finds either
// doubts every other record without a checksum over all of it.
func (r *Recycler) Prepare(logDir string) error {
	if err := fsutil.MkdirAll(r.dir); err != nil {
		return fmt.Errorf("create the directory of files to be recycled: %w", err)
	}
	if err := r.disk.SyncDir(filepath.Dir(r.dir)); err != nil {
		return fmt.Errorf("sync name of %s: %w", r.dir, err)
	}
	if err := r.mark(logDir); err != nil {
		return fmt.Errorf("mark %s as a log with recycled files: %w", logDir, err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.open = true
	return nil
}

// mark makes the RecycleMarker durable. Its byte is a hole, and takes no block.
func (r *Recycler) mark(logDir string) error {
	f, err := fsutil.OpenFile(filepath.Join(logDir, RecycleMarker), os.O_RDWR|os.O_CREATE)
	if err != nil {
		return err
	}
	return errors.Join(f.Truncate(1), r.disk.SyncFile(f), f.Close(), r.disk.SyncDir(logDir))
}

// WasRecycling reports whether a Recycler was prepared and EndRecycling has not followed. Either
// sign counts, since a copy of a store may lack its empty directories.
func WasRecycling(dir, logDir string) (bool, error) {
	for _, path := range []string{dir, filepath.Join(logDir, RecycleMarker)} {
		if _, err := os.Stat(path); err == nil {
			return true, nil
		} else if !errors.Is(err, os.ErrNotExist) {
			return false, fmt.Errorf("look for recycled files: %w", err)
		}
	}
	return false, nil
}

// EndRecycling removes the RecycleMarker in logDir, and then the directory of a Recycler, both
// durably. The log must have erased the bytes of earlier files, as it does when it is closed in
// order or recovered. After an error it may be called again.
func EndRecycling(dir, logDir string, disk Disk) error {
	err := errors.Join(RemoveRecycled(dir, disk), removeIfThere(disk, filepath.Join(logDir, RecycleMarker)), disk.SyncDir(logDir))
	if err == nil {
		err = errors.Join(removeIfThere(disk, dir), disk.SyncDir(filepath.Dir(dir)))
	}
	if err != nil {
		return fmt.Errorf("end the recycling of files in %s: %w", logDir, err)
	}
	return nil
}

// RemoveRecycled removes the log files in the directory of a Recycler.
// Without the directory there is nothing to do.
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
		return fmt.Errorf("remove files to be recycled: %w", err)
	}
	return nil
}

// accept moves the file at path to the directory and returns its new path; the caller
// syncs the old directory, and the new name need not last. ok is false before Prepare,
// and if the directory has enough files already.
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
		return "", false, fmt.Errorf("move %s to be recycled: %w", path, err)
	}
	return to, true, nil
}

// add takes over the rest of an accepted file that is not used any more. It erases
// the first page now, so that no append waits for that.
func (r *Recycler) add(left recycledFile) error {
	// Durably, so that a reader that looks only at the first page sees a new file.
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

// remove removes an accepted file that has no mapping any more.
func (r *Recycler) remove(path string) error {
	r.mu.Lock()
	r.accepted--
	r.mu.Unlock()
	return removeIfThere(r.disk, path)
}

// take renames a waiting file to path, durably, and reports whether there was one.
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

// Drop removes the files that wait, to make room on the disk.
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

// Waiting is the number of files that may be taken.
func (r *Recycler) Waiting() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.waiting)
}

// Used is the number of files that were recycled so far.
func (r *Recycler) Used() int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.used
}

// Close removes all files of the directory, also those that readers still hold, who
// keep their pages. The directory stays; see EndRecycling. Before Prepare it does nothing.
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
