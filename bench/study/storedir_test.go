package study

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// Only the stores of dead processes are removed. The test also creates a live store, unrelated
// directories and symbolic links that point elsewhere.
func TestRemoveStaleStores_RemovesOnlyStoresOfDeadRuns(t *testing.T) {
	root, victim := t.TempDir(), t.TempDir()
	live, dead := newStore(t, root), newStore(t, root)
	inResult := newStore(t, filepath.Join(root, "20260102T150405Z-run"))
	for _, d := range []*storeDir{dead, inResult} {
		if err := d.lock.Release(); err != nil { // as happens when a process exits
			t.Fatal(err)
		}
	}
	for _, path := range []string{"store-foreign/files/data", "unrelated/data", "store-linked/precious"} {
		write(t, filepath.Join(root, path))
	}
	write(t, filepath.Join(victim, storeLockName))
	write(t, filepath.Join(victim, storeFilesName, "data"))
	write(t, filepath.Join(victim, "store-1", storeLockName))
	for link, to := range map[string]string{
		filepath.Join(root, "store-link"):                  victim,
		filepath.Join(root, "store-linked", storeLockName): filepath.Join(victim, storeFilesName, "data"),
	} {
		if err := os.Symlink(to, link); err != nil {
			t.Fatal(err)
		}
	}

	removed, err := RemoveStaleStores(root)
	if want := []string{dead.path, inResult.path}; err != nil || !slices.Equal(removed, want) {
		t.Fatalf("removed %v, %v; want %v", removed, err, want)
	}
	for _, path := range []string{
		live.filesPath(),
		filepath.Join(victim, storeFilesName, "data"),
		filepath.Join(root, "store-foreign/files/data"),
		filepath.Join(root, "unrelated/data"), filepath.Join(root, "store-linked/precious"),
	} {
		if _, err := os.Stat(path); err != nil {
			t.Errorf("removed a file that was not part of a stale store: %v", err)
		}
	}
	if err := live.remove(); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(live.path); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the store's directory after remove: %v", err)
	}
}

func newStore(t *testing.T, root string) *storeDir {
	t.Helper()
	d, err := newStoreDir(root)
	if err != nil {
		t.Fatal(err)
	}
	write(t, filepath.Join(d.filesPath(), "data"))
	return d
}

func write(t *testing.T, path string) {
	t.Helper()
	err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o777), os.WriteFile(path, []byte("data"), 0o666))
	if err != nil {
		t.Fatal(err)
	}
}
