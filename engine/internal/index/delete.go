package index

import (
	"errors"
	"slices"
	"time"
)

// DeleteBefore deletes the files whose records all lie below the log offset min, oldest first, and
// returns their number. It never deletes the newest file.
//
// A file that a cursor holds is freed when the cursor is released, or forcibly by a later call once
// force has elapsed. It does not block the deletion of newer files.
func (s *Set) DeleteBefore(min int64, now time.Time, force time.Duration) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	files := s.Files()
	n := 0
	for n < len(files)-1 && files[n].endPhysical.Load() < min {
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

// reap continues deleting the files that have been removed from the set. The caller must hold mu.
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
