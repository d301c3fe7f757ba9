package scenario

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	. "commitlab/engine"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
)

func TestOpen_CountsTheValidRecordsThatItErases(t *testing.T) {
	t.Parallel()
	const records, bodyAt, sectorBytes = 300, 88, 512 // the records fill several files
	o := small(Options{})
	s := openStore(t, scratch(t), o)
	checkpoint, err := os.ReadFile(layoutOf(s).CheckpointPath()) // by which no record is durable
	noErrors(t, err)
	var all []PutResult
	for i := range records {
		all = append(all, put(t, s, newMessage("t", int32(i%2), body(i))))
	}
	batch, err := s.PutBatch(slices.Repeat([]message.Message{*newMessage("t", 0, "batch")}, 5))
	noErrors(t, err)
	all = append(all, batch...)
	dispatched(t, s)

	flipBit := func(b []byte, _ PutResult) { b[bodyAt] ^= 1 }
	loseSector := func(b []byte, p PutResult) { clear(b[:min(sectorBytes-p.PhysicalOffset%sectorBytes, int64(p.Size))]) }
	for name, c := range map[string]struct {
		invalid int
		change  func(b []byte, p PutResult)
		durable bool
		want    int
	}{
		"a changed bit":                   {10, flipBit, false, len(all) - 11},
		"a changed bit in the last batch": {records, flipBit, false, 4},
		"a lost sector":                   {records - 3, loseSector, false, 7},
		"a truncation on request":         {10, flipBit, true, len(all) - 11},

		"a kill between two puts":      {0, func([]byte, PutResult) {}, false, 0},
		"a kill during a put":          {len(all) - 1, func(b []byte, _ PutResult) { clear(b[:8]) }, false, 0},
		"a kill during a batch":        {records, func(b []byte, p PutResult) { clear(b[:p.Size]) }, false, 0},
		"a kill before a header":       {records, func(b []byte, _ PutResult) { clear(b[:8]) }, false, 0},
		"a kill within a header":       {records, func(b []byte, _ PutResult) { clear(b[:4]) }, false, 0},
		"a kill during a group commit": {records - 3, func(b []byte, _ PutResult) { clear(b[:8]) }, false, 0},
	} {
		t.Run(name, func(t *testing.T) {
			var log warnings
			o := o
			o.Logger = log.logger()
			saveCheckpoint(t, s)
			dir := kill(t, s)
			if c.durable {
				o.OnCorruption, o.RecoverFrom = CorruptionTruncate, RecoverFirst
			} else {
				noErrors(t, os.WriteFile(storedir.Layout(dir).CheckpointPath(), checkpoint, 0o600))
			}
			p := all[c.invalid]
			patch(t, dir, o.CommitLogFileBytes, p.PhysicalOffset, func(b []byte) { c.change(b, p) })

			if got := openStore(t, dir, o).Snapshot().Recovery.RecordsErased; got != int64(c.want) {
				t.Errorf("the report has %d erased records, want %d", got, c.want)
			}
			file := filepath.Join(dir, "commitlog")
			if log.count("erased") != min(c.want, 1) || log.count(file, fmt.Sprintf("records=%d ", c.want)) != min(c.want, 1) {
				t.Errorf("want %d erased records, got the warnings:\n%s", c.want, log.String())
			}
		})
	}
}
