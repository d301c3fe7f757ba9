package scenario

import (
	"testing"

	. "commitlab/engine"
)

func TestOpen_ReportsWhatItRecovered(t *testing.T) {
	o := small(Options{CommitLogFileBytes: fileBytes, RecoverFrom: RecoverFirst})
	dir, all, _ := corruptStore(t, o, true)
	s := openStore(t, dir, o)
	r := s.Snapshot().Recovery
	if r.Clean || r.FilesScanned != r.Files || r.RecordsScanned != int64(len(all)) || r.RecordsDispatched != int64(len(all)) ||
		r.EndOffset != logOf(s).Appended() || r.BytesScanned <= 0 || r.Queues != 2 {
		t.Errorf("recovery reports %+v", r)
	}
}
