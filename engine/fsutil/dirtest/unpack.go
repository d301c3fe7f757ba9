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
	zipped, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	root := t.TempDir()
	archive := tar.NewReader(zipped)
	for {
		h, err := archive.Next()
		switch {
		case err == io.EOF:
			return root
		case err != nil: // reported below
		case h.FileInfo().IsDir():
			err = os.MkdirAll(filepath.Join(root, h.Name), 0o755)
		default:
			err = writeSparse(filepath.Join(root, h.Name), archive, h.Size)
		}
		if err != nil {
			t.Fatalf("unpack %s: %v", path, err)
		}
	}
}

// writeSparse creates a file and leaves holes for large blocks of zeros.
func writeSparse(path string, content io.Reader, size int64) error {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	var block, zeros [32 << 10]byte
	for at := int64(0); at < size && err == nil; at += int64(len(block)) {
		b := block[:min(int64(len(block)), size-at)]
		_, err = io.ReadFull(content, b)
		if err == nil && !bytes.Equal(b, zeros[:]) {
			_, err = f.WriteAt(b, at)
		}
	}
	return errors.Join(err, f.Truncate(size), f.Close())
}
