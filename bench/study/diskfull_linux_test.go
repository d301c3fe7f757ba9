package study

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"commitlab/bench/result"
)

// No measurements are lost if another process fills the disk during a run. The first result
// directory is on a small tmpfs, which the test fills in the first reporting interval.
func TestExecute_WritesResultsElsewhereIfTheDiskIsFull(t *testing.T) {
	disk := t.TempDir()
	if err := syscall.Mount("tmpfs", disk, "tmpfs", 0, "size=4m"); err != nil {
		t.Skipf("needs to mount a tmpfs: %v", err)
	}
	t.Cleanup(func() {
		if err := syscall.Unmount(disk, 0); err != nil {
			t.Errorf("unmount: %v", err)
		}
	})
	r := smallRun(t, "1000", 300*time.Millisecond)
	r.Observe = func(result.Tick) {
		err := os.WriteFile(filepath.Join(disk, "other"), make([]byte, 8<<20), 0o666)
		if !errors.Is(err, syscall.ENOSPC) {
			t.Errorf("the disk is not full: %v", err)
		}
	}
	places := []string{filepath.Join(disk, "run"), filepath.Join(t.TempDir(), "run")}
	calls := 0
	end, err := r.Execute(t.Context(), func(m result.Manifest) (*result.Writer, error) {
		calls++
		return result.CreateRun(places[calls-1], m)
	})
	if err != nil || calls != 2 {
		t.Fatalf("got %v after %d calls of create; want no error after 2", err, calls)
	}
	run, err := result.OpenRun(places[1])
	if err != nil {
		t.Fatal(err)
	}
	if s, err := run.Summary(); err != nil || s.Status != end.Status || s.Ops["append"].Count != 300 {
		t.Errorf("the run is %s with %d operations, %v; want %s with 300", s.Status, s.Ops["append"].Count, err, end.Status)
	}
}
