package checkpoint

import (
	"errors"
	"testing"

	"commitlab/engine/internal/storedir"
)

func TestWriter_SavesWhatRecoveryReads(t *testing.T) {
	dir := storedir.Layout(t.TempDir())
	w := NewWriter(dir, storedir.Checkpoint{}, false)
	want := storedir.Checkpoint{CommitLogMs: 7, Positions: storedir.Positions{Known: true, LogDurable: 4096}}
	if err := w.Open(); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(w.Save(want), w.Close()); err != nil {
		t.Fatal(err)
	}
	if got, err := dir.ReadCheckpoint(); err != nil || got != want {
		t.Errorf("read %+v, %v; want %+v", got, err, want)
	}

	// The file is closed, so this write fails.
	if err := w.Save(storedir.Checkpoint{CommitLogMs: 8}); err == nil || w.Saved() != want {
		t.Errorf("a failed Save returned %v, and left %+v as saved", err, w.Saved())
	}
}
