package index

import (
	"errors"
	"slices"
	"time"
)

// DeleteBefore deletes the index files that refer only to records before the given log offset, and
// returns their number. It never deletes the newest file.
//
// A file that a search is still using is freed when that search ends. The parameter "force" limits
// this wait: once that much time has passed, a later call frees the file anyway.
func (s *Set) DeleteBefore(logStart int64, now time.Time, force time.Duration) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.logStart.Store(logStart)
	files := s.Files()
	n := 0
	for n < len(files)-1 && files[n].endPhysical.Load() < logStart {
		n++
	}
	if n > 0 {
		s.setFiles(files[n:])
		for _, f := range files[:n] {
			f.releaseView()
		}
		s.deleted = append(s.deleted, files[:n]...)
		s.settleDurable()
	}
	return n, s.reap(now, force)
}

// reap tries to finish deleting the expired index files, some of which searches may still be using.
// The caller must hold mu.
func (s *Set) reap(now time.Time, force time.Duration) error {
	var errs []error
	s.deleted = slices.DeleteFunc(s.deleted, func(f *File) bool {
		// If the last cursor has already freed the file, Destroy returns any error from doing so.
		deleted, err := f.seg.Destroy(now, force)
		errs = append(errs, err)
		return deleted
	})
	return errors.Join(errs...)
}
