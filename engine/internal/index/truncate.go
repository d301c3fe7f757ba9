package index

import (
	"errors"
	"fmt"
	"slices"

	"commitlab/engine/mmap"
)

// Truncate removes the index items of all records at or after the given log offset. Recovery calls
// it once the end of the log is known.
func (s *Set) Truncate(limit int64) error {
	for i, f := range s.Files() {
		if f.endPhysical.Load() < limit {
			continue
		}
		if err := s.deleteFrom(i + 1); err != nil {
			return err
		}
		if err := s.truncateFile(f, limit); err != nil {
			return err
		}
		break
	}
	return s.finishTruncation()
}

// truncateFile removes from f the items of the records at or after the log offset limit.
func (s *Set) truncateFile(f *File, limit int64) error {
	var keepItems int
	err := mmap.Guard(func() error {
		keepItems = f.intactItemsBelow(limit)
		return nil
	})
	if err != nil {
		return fmt.Errorf("index: read %s: %w", f.Path(), err)
	}
	if err := s.repair(f, keepItems); err != nil {
		return err
	}
	f.durable.Store(false) // the shortened file will be written again
	return nil
}

// finishTruncation deletes the last file if recovery left it empty, and recomputes the set's end
// offset and durable time. It does so even if the deletion fails, because the file has still left
// the set.
func (s *Set) finishTruncation() error {
	var err error
	if files := s.Files(); len(files) > 0 && files[len(files)-1].Len() == 0 {
		err = s.deleteFrom(len(files) - 1)
	}
	s.lastIndexedOffset = s.EndPhysical()
	s.updateDurableMs()
	return err
}

// deleteFrom deletes the files at index i and later. It deletes the newest first, so that a crash
// in between leaves no gap.
func (s *Set) deleteFrom(i int) error {
	files := s.Files()
	s.setFiles(files[:i:i]) // no spare capacity, because searches may still use the old slice
	var errs []error
	for _, f := range slices.Backward(files[i:]) {
		s.logger.Info("removing an index file that cannot be kept; records that are still in the log will be indexed again",
			"file", f.Path(), "items", f.Len())
		f.releaseView()
		_, err := f.seg.Destroy()
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// Clear deletes all index files, so that the index can be rebuilt.
func (s *Set) Clear() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	err := s.deleteFrom(0)
	s.lastIndexedOffset = s.EndPhysical()
	s.updateDurableMs()
	return err
}
