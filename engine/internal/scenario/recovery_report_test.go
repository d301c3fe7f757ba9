package scenario

import (
	"os"
	"path/filepath"
	"testing"

	. "commitlab/engine"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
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

func TestOpen_DispatchesAgainOnlyFromTheFirstIncompleteRecord(t *testing.T) {
	t.Parallel()
	const records, keyed = 20, 12
	o := small(Options{FlushIntervalConsumeQueue: never})
	for name, c := range map[string]struct {
		from   int // the first record to dispatch
		damage func(dir storedir.Layout)
	}{
		"nothing is lost":   {records - 1, func(storedir.Layout) {}},
		"the index is lost": {keyed, func(dir storedir.Layout) { noErrors(t, os.RemoveAll(dir.IndexDir())) }},
		"a tags code is wrong": {0, func(dir storedir.Layout) {
			path := filepath.Join(dir.ConsumeQueueDir(), "t", "0", segment.FileName(0))
			entries, err := os.ReadFile(path)
			noErrors(t, err)
			entries[6*consumequeue.EntryBytes-1]++
			noErrors(t, os.WriteFile(path, entries, 0o600))
		}},
	} {
		s := openStore(t, scratch(t), o)
		stopService(s, "queue-flush")
		var offsets []int64
		for i := range records {
			m := newMessage("t", 0, body(i))
			m.Properties = nil
			if i >= keyed {
				m.Properties = message.Properties("KEYS\x01key\x02")
			}
			offsets = append(offsets, put(t, s, m).PhysicalOffset)
		}
		dispatched(t, s)
		dir := kill(t, s)
		c.damage(storedir.Layout(dir))
		s = openStore(t, dir, o)
		if got := s.Snapshot().Recovery.DispatchOffset; got != offsets[c.from] {
			t.Errorf("%s: dispatch started at log offset %d, want %d", name, got, offsets[c.from])
		}
		checkDerived(t, s)
	}
}
