package storedir

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"commitlab/engine/fsutil"
	"commitlab/engine/fsutil/dirtest"
)

// committedRepair returns a store whose repair has just been committed. The file "state" in its
// queue and index directories holds "old", and the staged copies hold "new". The index directory is
// a symbolic link.
func committedRepair(t *testing.T) Layout {
	l := Layout(t.TempDir())
	write := func(l Layout, state string) error {
		encoded := encodePage(Checkpoint{CommitLogMs: int64(state[0])})
		return errors.Join(os.WriteFile(l.CheckpointPath(), encoded, 0o644),
			os.WriteFile(filepath.Join(l.ConsumeQueueDir(), "state"), []byte(state), 0o644),
			os.WriteFile(filepath.Join(l.IndexDir(), "state"), []byte(state), 0o644),
		)
	}
	err := errors.Join(
		os.Mkdir(l.ConsumeQueueDir(), 0o755),
		os.Symlink(t.TempDir(), l.IndexDir()),
		write(l, "old"),
		l.CreateStaging(),
		write(l.Staging(), "new"),
		l.CommitStaging(),
	)
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// wantState checks that the staging directory is gone and that the queues, the index and the
// checkpoint are in the given state.
func wantState(t *testing.T, l Layout, want string) {
	t.Helper()
	queues, _ := os.ReadFile(filepath.Join(l.ConsumeQueueDir(), "state"))
	index, _ := os.ReadFile(filepath.Join(l.IndexDir(), "state"))
	checkpoint, _ := l.ReadCheckpoint()
	if string(queues) != want || string(index) != want || checkpoint.CommitLogMs != int64(want[0]) {
		t.Errorf("got queues %q, index %q, checkpoint %c; want all %s", queues, index, checkpoint.CommitLogMs, want)
	}
	target, _ := os.Readlink(l.IndexDir())
	for _, dir := range []string{string(l.Staging()), target + stagedSuffix} {
		if len(dirtest.Checksum(t, dir)) > 0 {
			t.Errorf("%s is still there", dir)
		}
	}
}

func TestFinishStaging_ResumesAfterEveryStep(t *testing.T) {
	for stop, stopped := 1, true; stopped; stop++ {
		l, syncs := committedRepair(t), 0
		stopped = nil != l.FinishStaging(func(string) error {
			if syncs++; syncs >= stop {
				return errors.New("stopped")
			}
			return nil
		})
		if err := l.FinishStaging(fsutil.SyncDir); err != nil {
			t.Fatal(err)
		}
		wantState(t, l, "new")
	}
}

// RocketMQ does not finish a repair. Once it has used the store, the staged files are outdated.
func TestFinishStaging_DiscardsARepairThatWasOvertaken(t *testing.T) {
	l := committedRepair(t)
	changed := encodePage(Checkpoint{CommitLogMs: 'o', IndexMs: 1})
	writeErr := os.WriteFile(l.CheckpointPath(), changed, 0o644)
	if err := errors.Join(writeErr, l.FinishStaging(fsutil.SyncDir)); err != nil {
		t.Fatal(err)
	}
	wantState(t, l, "old")
}
