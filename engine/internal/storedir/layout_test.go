package storedir

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

func TestMakeCreatesTheDirectoryWithItsParents(t *testing.T) {
	root := t.TempDir()
	for _, path := range []string{"a/b/c", "a/b/c", "a/b", "a/d/"} { // new, there already, a parent, beside
		l := Layout(filepath.Join(root, path))
		if err := l.Make(); err != nil {
			t.Fatal(err)
		}
		if info, err := os.Stat(string(l)); err != nil || !info.IsDir() {
			t.Errorf("%s: %v, %v", path, info, err)
		}
	}
	file := filepath.Join(root, "file")
	if err := os.WriteFile(file, nil, 0o644); err != nil {
		t.Fatal(err)
	}
	if err := Layout(filepath.Join(file, "store")).Make(); err == nil {
		t.Error("made a directory below a file")
	}
}

// Goal: the catalog of consume queues of an earlier version is removed, and that there is
// none is no error.
func TestRemoveQueueCatalog(t *testing.T) {
	l := Layout(t.TempDir())
	if err := l.MakeConfig(); err != nil {
		t.Fatal(err)
	}
	catalog := filepath.Join(string(l), "config", "consumeQueue.catalog")
	if err := os.WriteFile(catalog, []byte("of an earlier version"), 0o644); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if err := l.RemoveQueueCatalog(); err != nil {
			t.Fatal(err)
		}
		if _, err := os.Lstat(catalog); !errors.Is(err, fs.ErrNotExist) {
			t.Fatalf("the catalog is there: %v", err)
		}
	}
}
