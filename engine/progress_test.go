package engine

import "testing"

// Goal: a caller that waits for Open gets a report of each phase, from nothing to all of it, never
// backwards, and the snapshot shows the same afterwards.
func TestOpen_ReportsProgress(t *testing.T) {
	o := small(Options{CommitLogFileBytes: fileBytes, RecoverFrom: RecoverFirst})
	dir, all, _ := corruptStore(t, o, true)
	var reports []RecoveryProgress
	o.OnProgress = func(p RecoveryProgress) { reports = append(reports, p) }
	s := openStore(t, dir, o)
	r := s.Snapshot().Recovery
	if r.Clean || r.FilesScanned != r.Files || r.RecordsScanned != int64(len(all)) || r.RecordsDispatched != int64(len(all)) ||
		r.EndOffset != s.log.Appended() || r.BytesScanned <= 0 || r.Queues != 2 || r.TotalNs < r.ScanNs+r.DispatchNs {
		t.Errorf("recovery says %+v", r)
	}
	last := make(map[string]RecoveryProgress)
	for _, p := range reports {
		before, seen := last[p.Phase]
		if !seen && p.Bytes+int64(p.Files) != 0 || p.Bytes < before.Bytes || p.Files < before.Files || p.Bytes > p.BytesTotal || p.Remaining < 0 {
			t.Errorf("told %+v after %+v", p, before)
		}
		last[p.Phase] = p
	}
	for _, phase := range []string{"scan", "dispatch"} {
		if p := last[phase]; p.Bytes != p.BytesTotal || p.Files != p.FilesTotal || p.BytesTotal == 0 {
			t.Errorf("phase %s ended with %+v", phase, p)
		}
	}
}
