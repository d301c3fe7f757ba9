package index

// Repair prepares the index for rebuilding after a write to it has failed. It finds the first file
// that was truncated, and deletes it and all later files. It returns the
// log offset from which records must be indexed again, or -1 for the whole log. Only the writing
// goroutine may call it, but searches may run concurrently.
func (s *Set) Repair() (from int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, f := range s.Files() {
		if f.seg.CheckLength() != nil {
			s.discardFrom(i)
			break
		}
	}
	return s.EndPhysical()
}

// Clear deletes all index files, so that the index can be rebuilt.
func (s *Set) Clear() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.discardFrom(0)
}

// discardFrom deletes the files at index i and later. A file that cannot be removed is left for the
// next recovery. The caller must hold mu.
func (s *Set) discardFrom(i int) {
	if err := s.deleteFrom(i); err != nil {
		s.logger.Warn("cannot remove an index file; removal will be retried when the store is next opened", "err", err)
	}
	s.lastIndexedOffset = s.EndPhysical()
	s.updateDurableMs()
}
