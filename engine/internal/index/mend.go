package index

// Repair makes the set ready for the records that it lacks, after an error of Add or
// EndBuild: it takes down the files that another process has cut, and those of which a
// part was only in memory, with all that follow. It returns the physical offset from
// which on records are to be added again, -1 for all. For the writer; searches go on.
func (s *Set) Repair() (lacks int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, f := range s.Files() {
		if f.bulk != nil || f.seg.Uncut() != nil {
			s.discard(i)
			break
		}
	}
	return s.EndPhysical()
}

// Clear takes all files down: the index is to be built again.
func (s *Set) Clear() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.discard(0)
}

// discard takes down the files from number i on. A name that cannot be removed is left
// to the next Open. The caller holds mu.
func (s *Set) discard(i int) {
	if err := s.cut(i); err != nil {
		s.logger.Warn("an index file could not be removed; the next Open tries again", "err", err)
	}
	s.end = s.EndPhysical()
	s.settleDurable()
}
