package engine

import "testing"

// Open reports the progress of each phase from zero to complete, never going backwards. The
// snapshot shows the same progress afterwards.
func TestOpen_ReportsProgress(t *testing.T) {
	o := small(Options{CommitLogFileBytes: fileBytes, RecoverFrom: RecoverFirst})
	dir, all, _ := corruptStore(t, o, true)
	var reports []RecoveryProgress
	o.OnProgress = func(p RecoveryProgress) { reports = append(reports, p) }
	s := openStore(t, dir, o)
	r := s.Snapshot().Recovery
	if r.Clean || r.FilesScanned != r.Files || r.RecordsScanned != int64(len(all)) || r.RecordsDispatched != int64(len(all)) ||
		r.EndOffset != s.log.Appended() || r.BytesScanned <= 0 || r.Queues != 2 || r.TotalNs < r.ScanNs+r.DispatchNs {
		t.Errorf("recovery reports %+v", r)
	}
	last := make(map[string]RecoveryProgress)
	for _, p := range reports {
		before, seen := last[p.Phase]
		if !seen && p.Bytes+int64(p.Files) != 0 || p.Bytes < before.Bytes || p.Files < before.Files || p.Bytes > p.BytesTotal || p.Remaining < 0 {
			t.Errorf("reported %+v after %+v", p, before)
		}
		last[p.Phase] = p
	}
	for _, phase := range []string{"scan", "dispatch"} {
		if p := last[phase]; p.Bytes != p.BytesTotal || p.Files != p.FilesTotal || p.BytesTotal == 0 {
			t.Errorf("phase %s ended with %+v", phase, p)
		}
	}
}
