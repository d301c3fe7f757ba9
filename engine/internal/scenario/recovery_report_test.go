package scenario

import (
	"testing"

	. "commitlab/engine"
)

func TestOpen_ReportsWhatItRecovered(t *testing.T) {
	t.Parallel()
	o := small(Options{CommitLogFileBytes: fileBytes, RecoverFrom: RecoverFirst})
	dir, all, _ := corruptStore(t, o, true)
	s := openStore(t, dir, o)
	r := s.Snapshot().Recovery
	scannedAll := r.FilesScanned == r.Files && r.RecordsScanned == int64(len(all)) && r.BytesScanned > 0
	recoveredAll := r.RecordsDispatched == int64(len(all)) && r.EndOffset == logOf(s).Appended() && r.Queues == 2
	if r.Clean || !scannedAll || !recoveredAll {
		t.Errorf("recovery reports %+v", r)
	}
}
