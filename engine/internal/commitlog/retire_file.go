package commitlog

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/segment"
)

// A FileState holds the facts about a commit log file that the retention policy uses.
type FileState struct {
	Path      string
	Base, End int64 // log offsets
	// FirstMs is the store time of the file's first record in Unix milliseconds, or 0 if no record
	// can be read. The next file's FirstMs is an upper bound for the store times in this file.
	FirstMs int64
	// ModifiedMs is the file's modification time in Unix milliseconds.
	ModifiedMs int64
	// DeletePending is true if deletion of the file has begun but not finished. Either the file
	// could not be unlinked, or the deletion is waiting for readers to release it.
	DeletePending bool
}

// retired holds the commit log's bookkeeping for retention.
type retired struct {
	mu           sync.Mutex
	pendingFiles []*segment.File // guarded by mu; deleted files that are not yet unmapped and closed

	// firstMs holds FileState.FirstMs by file offset. Appends add to it, so that a deletion need
	// not read the disk.
	firstMs sync.Map

	deletedCount atomic.Int64
}

// FileStates returns the state of the oldest commit log files, in order, and at most limit of them.
// Each file costs a system call. A time that cannot be read is left 0.
func (l *Log) FileStates(limit int) []FileState {
	l.retired.mu.Lock()
	defer l.retired.mu.Unlock()
	files := l.files.Files()
	files = files[:min(len(files), limit)]
	states := make([]FileState, len(files))
	for i, f := range files {
		states[i] = FileState{Path: f.Path(), Base: f.Base(), End: f.End(), DeletePending: f.Destroying()}
		if info, err := fsutil.Stat(f.Path()); err == nil {
			states[i].ModifiedMs = info.ModTime().UnixMilli()
		}
		states[i].FirstMs = l.cachedFirstMs(f)
	}
	return states
}

// cachedFirstMs returns the store time of the first record in f, or 0 if none can be read. It
// caches only a time that it has found, so after a 0 the next call reads the file again.
func (l *Log) cachedFirstMs(f *segment.File) int64 {
	if ms, ok := l.retired.firstMs.Load(f.Base()); ok {
		return ms.(int64)
	}
	ms, err := readFirstStoreMs(f)
	if err != nil || ms == 0 {
		return 0
	}
	l.retired.firstMs.Store(f.Base(), ms)
	return ms
}

// CloseOldestToReaders rejects new readers of the oldest commit log file, so the log then begins at
// the next file. The caller must later call DeleteOldest to delete the file. It reports whether
// existing readers still hold the file.
func (l *Log) CloseOldestToReaders() (held bool) {
	l.retired.mu.Lock()
	defer l.retired.mu.Unlock()
	return l.files.Files()[0].RejectReaders()
}

// DeleteOldest deletes the oldest commit log file, so that the log begins at the next one. The file
// must start at the given base offset, must be durable and dispatched, and must not be the only
// file. Existing readers keep it mapped; see ContinueDeletions.
//
// The first result reports whether the file was removed from the log. If true, any error comes from
// unmapping or closing the file, and there is nothing to retry. A file that cannot be unlinked
// stays in the log, unreadable, until a later call succeeds.
func (l *Log) DeleteOldest(base int64) (removed bool, err error) {
	l.retired.mu.Lock()
	defer l.retired.mu.Unlock()
	files := l.files.Files()
	if len(files) < 2 || files[0].Base() != base {
		return false, fmt.Errorf("delete the commit log file at offset %d: %w: the log's range is [%d, %d)",
			base, ErrNotFound, l.MinOffset(), l.Appended())
	}
	f := files[0]
	// Destroy unlinks the file. freed means that it has also been unmapped and closed.
	freed, err := f.Destroy()
	if err != nil {
		err = fmt.Errorf("delete commit log file %s: %w", f.Path(), err)
		if !freed { // the unlink or its sync failed, so the file stays in the log
			return false, err
		}
	}
	l.files.RemoveFirst(f)
	l.retired.firstMs.Delete(base)
	l.retired.deletedCount.Add(1)
	if !freed { // ContinueDeletions tracks the file until it is unmapped and closed
		l.retired.pendingFiles = append(l.retired.pendingFiles, f)
	}
	return true, err
}

// FilesAwaitingReaper returns the number of deleted files that have no more readers but are not yet
// unmapped and closed.
func (l *Log) FilesAwaitingReaper() (files int) {
	l.retired.mu.Lock()
	defer l.retired.mu.Unlock()
	for _, f := range l.retired.pendingFiles {
		if f.AwaitsReaper() {
			files++
		}
	}
	return files
}

// HeldFiles returns the number of deleted files that readers still hold.
func (l *Log) HeldFiles() (files int) {
	l.retired.mu.Lock()
	defer l.retired.mu.Unlock()
	for _, f := range l.retired.pendingFiles {
		if f.Held() {
			files++
		}
	}
	return files
}

// ContinueDeletions forgets the deleted files that have been unmapped and closed since DeleteOldest
// unlinked them, and returns any errors from those steps.
func (l *Log) ContinueDeletions() error {
	l.retired.mu.Lock()
	defer l.retired.mu.Unlock()
	var errs []error
	var stillPending []*segment.File
	for _, f := range l.retired.pendingFiles {
		freed, err := f.Destroy()
		// One failure must not hold up the other files; Join ignores nil.
		errs = append(errs, err)
		if !freed {
			stillPending = append(stillPending, f)
		}
	}
	l.retired.pendingFiles = stillPending
	return errors.Join(errs...)
}
