package index

// A Snapshot holds statistics about the key index. It converts to engine.IndexSnapshot, which
// documents the fields.
type Snapshot struct {
	Files                      int
	Items                      int64
	UnsyncedFiles, HeldFiles   int
	BeginPhysical, EndPhysical int64
	EndMs, DurableMs           int64
	Rolls, CorruptFiles        int64
	SyncFailed                 string
}

// Snapshot returns the index's current statistics.
func (s *Set) Snapshot() Snapshot {
	snap := Snapshot{
		BeginPhysical: s.BeginPhysical(),
		EndPhysical:   s.EndPhysical(),
		EndMs:         s.EndMs(),
		DurableMs:     s.DurableMs(),
		Rolls:         s.rolls.Load(),
		CorruptFiles:  s.corruptFiles.Load(),
	}
	for _, f := range s.Files() {
		snap.Files++
		snap.Items += int64(f.Len())
		if f.full.Load() && !f.durable.Load() {
			snap.UnsyncedFiles++
		}
	}
	s.mu.Lock()
	snap.HeldFiles = len(s.deleted)
	s.mu.Unlock()
	if err := s.syncErr.Load(); err != nil {
		snap.SyncFailed = (*err).Error()
	}
	return snap
}
