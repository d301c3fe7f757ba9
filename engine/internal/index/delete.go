package index

import "errors"

// DeleteBefore deletes the index files that refer only to records before the given log offset, and
// returns their number. It never deletes the newest file.
//
// A file that a search is still using is freed when that search ends.
func (s *Set) DeleteBefore(logStart int64) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	files := s.Files()
	expiredCount := 0
	for expiredCount < len(files)-1 && files[expiredCount].endPhysical.Load() < logStart {
		expiredCount++
	}
	if expiredCount > 0 {
		s.setFiles(files[expiredCount:])
		for _, f := range files[:expiredCount] {
			f.releaseView()
		}
		s.deleted = append(s.deleted, files[:expiredCount]...)
		s.updateDurableMs()
	}
	return expiredCount, s.reap()
}

// reap tries to finish deleting the expired index files, some of which searches may still be using.
// The caller must hold mu.
func (s *Set) reap() error {
	var errs []error
	var stillHeld []*File
	for _, f := range s.deleted {
		// If the last cursor has already freed the file, Destroy returns any error from doing so.
		freed, err := f.seg.Destroy()
		errs = append(errs, err)
		if !freed {
			stillHeld = append(stillHeld, f)
		}
	}
	s.deleted = stillHeld
	return errors.Join(errs...)
}
