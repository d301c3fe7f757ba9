package checkpoint

import (
	"errors"
	"testing"

	"commitlab/engine/internal/storedir"
)

func TestFile_SavesWhatRecoveryReads(t *testing.T) {
	dir := storedir.Layout(t.TempDir())
	f := NewFile(dir, storedir.Checkpoint{})
	want := storedir.Checkpoint{CommitLogMs: 7, Positions: storedir.Positions{Known: true, LogDurable: 4096}}
	if err := f.Open(); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(f.Save(want), f.Close()); err != nil {
		t.Fatal(err)
	}
	if got, err := dir.ReadCheckpoint(); err != nil || got != want {
		t.Errorf("read %+v, %v; want %+v", got, err, want)
	}

	// The file is closed, so this write fails.
	if err := f.Save(storedir.Checkpoint{CommitLogMs: 8}); err == nil || f.Saved() != want {
		t.Errorf("a failed Save returned %v, and left %+v as saved", err, f.Saved())
	}
}
