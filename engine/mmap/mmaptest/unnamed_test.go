package mmaptest_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"commitlab/engine/fsutil"
	"commitlab/engine/mmap/mmaptest"
)

// A new file is synced before it gets its name. If another file appeared in between, the Heap once
// took the first for deleted, and missed the sync of its name.
func TestCrashClone_KeepsAFileThatWasSyncedBeforeItHadAName(t *testing.T) {
	heap, dir := mmaptest.NewHeap(), t.TempDir()
	heap.LoseNames = true
	create := func(name string) *fsutil.NewFile {
		f, err := fsutil.CreateNew(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { f.Close() })
		return f
	}
	log, other := create("log"), create("other")
	clone := filepath.Join(t.TempDir(), "clone")
	err := errors.Join(
		heap.SyncFile(log.File),
		heap.SyncFile(other.File),
		log.Publish(),
		heap.SyncDir(dir),
		heap.SyncFile(log.File),
		heap.CrashClone(dir, clone, nil),
	)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(clone, "log")); err != nil {
		t.Errorf("the durable file is lost: %v", err)
	}
}
