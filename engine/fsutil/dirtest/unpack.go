package dirtest

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"
)

// Unpack extracts a .tar.gz file into a temporary directory, which it returns.
func Unpack(t testing.TB, path string) string {
	t.Helper()
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	decompressor, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	root := t.TempDir()
	archive := tar.NewReader(decompressor)
	for {
		header, err := archive.Next()
		switch {
		case err == io.EOF:
			return root
		case err != nil: // reported below
		case header.FileInfo().IsDir():
			err = os.MkdirAll(filepath.Join(root, header.Name), 0o755)
		default:
			err = writeSparse(filepath.Join(root, header.Name), archive, header.Size)
		}
		if err != nil {
			t.Fatalf("unpack %s: %v", path, err)
		}
	}
}

// UnpackStore extracts an archive with one top directory, which holds a store.
// It returns the store's directory, and the content of the file expect.jsonl next to it.
func UnpackStore(t testing.TB, path string) (dir string, expect []byte) {
	t.Helper()
	root := Unpack(t, path)
	top, err := os.ReadDir(root)
	if err != nil || len(top) != 1 {
		t.Fatalf("%s: want one top directory, got %v, %v", path, top, err)
	}
	expect, err = os.ReadFile(filepath.Join(root, top[0].Name(), "expect.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	return filepath.Join(root, top[0].Name(), "store"), expect
}

// ReadFiles returns the contents of the files in dir by name. A missing directory has no files.
func ReadFiles(t testing.TB, dir string) map[string][]byte {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		t.Fatal(err)
	}
	files := map[string][]byte{}
	for _, e := range entries {
		if files[e.Name()], err = os.ReadFile(filepath.Join(dir, e.Name())); err != nil {
			t.Fatal(err)
		}
	}
	return files
}

// writeSparse creates a file and leaves holes for large blocks of zeros.
func writeSparse(path string, content io.Reader, size int64) error {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	copyErr := copyNonZeroBlocks(f, content, size)
	return errors.Join(copyErr, f.Truncate(size), f.Close()) // Truncate adds any hole at the end
}

// copyNonZeroBlocks copies size bytes from content to f, and skips whole blocks of zeros.
func copyNonZeroBlocks(f *os.File, content io.Reader, size int64) error {
	var block, zeros [32 << 10]byte
	for offset := int64(0); offset < size; offset += int64(len(block)) {
		chunk := block[:min(int64(len(block)), size-offset)]
		if _, err := io.ReadFull(content, chunk); err != nil {
			return err
		}
		if bytes.Equal(chunk, zeros[:]) {
			continue
		}
		if _, err := f.WriteAt(chunk, offset); err != nil {
			return err
		}
	}
	return nil
}
