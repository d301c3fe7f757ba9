package index

import (
	"fmt"
	"time"

	"commitlab/engine/internal/segment"
)

// Name implements service.Service.
func (s *Set) Name() string { return "index-sync" }

// Step does the background work of the index. It watches the page cache, and syncs
// the oldest full file that is not durable. It returns the number of full files synced, 0 or 1.
//
// Once a sync system call has failed, Step always fails, because a later sync would not restore the
// lost pages. The next recovery repairs the file.
func (s *Set) Step(time.Time) (filesSynced int, err error) {
	if s.opt.WatchPageCache {
		s.watchPageCache()
	}
	filesSynced, err = s.syncOldestFull()
	if err != nil {
		return filesSynced, err
	}
	f := s.lastNonEmptyFile()
	if f == nil {
		return filesSynced, nil
	}
	// The file's directory entry must be durable before the next file is created. Sync it early,
	// at half full. Left to create, that sync would block the writer until all slots are written.
	if f.Len() > s.layout.Items/2 {
		if err := f.seg.SyncMetadata(); err != nil {
			return filesSynced, err
		}
	}
	return filesSynced, nil
}

// Sync makes all index files durable, including the one still being filled. It must not run
// concurrently with Add, Put or Step.
func (s *Set) Sync() error {
	if f := s.lastNonEmptyFile(); f != nil {
		if err := f.moveSlotsToFile(); err != nil {
			return err
		}
	}
	if files := s.Files(); len(files) > 0 && files[len(files)-1].writeErr != nil {
		return fmt.Errorf("index: the last item is incomplete: %w", files[len(files)-1].writeErr)
	}
	return s.SyncItems()
}

// SyncItems makes the items that have been added so far durable. It may run concurrently with the
// writer and Step.
func (s *Set) SyncItems() error {
	if err := s.earlierSyncErr(); err != nil {
		return err
	}
	for _, f := range s.Files() {
		if f.durable.Load() {
			continue
		}
		if err := s.sync(f); err != nil {
			return err
		}
	}
	return nil
}

// syncOldestFull syncs the oldest full file that is not durable. It returns the number of files
// synced, 0 or 1.
func (s *Set) syncOldestFull() (int, error) {
	if err := s.earlierSyncErr(); err != nil {
		return 0, err
	}
	for _, f := range s.Files() {
		if !f.full.Load() {
			break
		}
		if f.durable.Load() {
			continue
		}
		if err := s.sync(f); err != nil {
			return 0, err
		}
		return 1, nil
	}
	return 0, nil
}

// earlierSyncErr returns an error if a sync has failed permanently.
func (s *Set) earlierSyncErr() error {
	if err := s.syncErr.Load(); err != nil {
		return fmt.Errorf("index: an earlier sync failed: %w", *err)
	}
	return nil
}

// sync syncs one file, unless it has been deleted. If the file is full, sync also marks it as
// durable and updates DurableMs. A failure that may have lost writes makes all later calls fail.
func (s *Set) sync(f *File) error {
	s.syncMu.Lock()
	defer s.syncMu.Unlock()
	if err := s.syncErr.Load(); err != nil {
		return *err
	}
	wasFull := f.full.Load()      // before the sync, which may miss items that are added meanwhile
	view, err := f.seg.View(0, 0) // an empty view, only to keep the file open
	if err != nil {
		return nil // the file has been deleted
	}
	defer view.Release()
	err = f.syncContents(wasFull)
	if err != nil && f.seg.Available() { // the error does not matter if the file was deleted meanwhile
		err = fmt.Errorf("index: %w", err)
		if segment.WritesLost(err) {
			s.syncErr.Store(&err)
			s.logger.Error("a sync of the index failed; the index is treated as not durable until the store is reopened",
				"err", err)
		}
		return err
	}
	if wasFull {
		f.seg.AdvanceModTime()
		s.mu.Lock()
		f.durable.Store(true)
		s.updateDurableMs()
		s.mu.Unlock()
	}
	return nil
}

// syncContents syncs the whole file. A full file has just had its hash slots written, 20 MB by
// default. The slots are synced first, in pieces, because one large sync would delay the syncs of
// the commit log.
func (f *File) syncContents(full bool) error {
	if full {
		if err := f.syncSlots(); err != nil {
			return err
		}
	}
	return f.seg.SyncAll()
}

// syncSlots syncs the slots in pieces, so that a sync of the log waits for one piece at most.
// It leaves the last piece to the caller's sync of the whole file.
func (f *File) syncSlots() error {
	slotsEnd := f.layout.slotsEnd()
	for to := int64(strideBytes); to < slotsEnd; to += strideBytes {
		if err := f.seg.SyncTo(to); err != nil {
			return err
		}
	}
	return nil
}

// updateDurableMs recomputes DurableMs from the files. The caller must hold mu or have exclusive
// access.
func (s *Set) updateDurableMs() {
	durableMs := int64(0)
	for _, f := range s.Files() {
		if !f.durable.Load() {
			break
		}
		durableMs = f.endMs.Load()
	}
	s.durableMs.Store(durableMs)
}

// DurableMs returns the time up to which the index is durable, for the checkpoint, in Unix
// milliseconds. This is the end time of the newest full file that is synced along with all older
// files, or 0 if there is none.
//
// Recovery and DeleteBefore can lower the value. After recovery lowers it, save it in the
// checkpoint before adding records. Otherwise the next recovery could mistake an unsynced file for
// a durable one.
func (s *Set) DurableMs() int64 { return s.durableMs.Load() }
