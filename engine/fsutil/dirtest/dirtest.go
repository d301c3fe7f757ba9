// Package dirtest provides test helpers that create a directory, unpack one from an archive, and
// check that an operation left one unchanged.
package dirtest

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
)

// Checksum returns a fingerprint of each file and directory under dir, keyed by relative path. A
// fingerprint covers the type, mode, owner, size and contents, but not timestamps. Symbolic links
// are recorded and also followed. The map is empty if dir does not exist.
func Checksum(t testing.TB, dir string) map[string]string {
	t.Helper()
	sums := map[string]string{}
	if _, err := os.Lstat(dir); os.IsNotExist(err) {
		return sums
	}
	if err := addFingerprints(sums, dir, ".", nil); err != nil {
		t.Fatalf("checksum of %s: %v", dir, err)
	}
	return sums
}

// Unchanged runs operation and fails the test for every path under dir that the operation created,
// removed or changed.
func Unchanged(t testing.TB, dir string, operation func()) {
	t.Helper()
	before := Checksum(t, dir)
	operation()
	after := Checksum(t, dir)
	allPaths := maps.Clone(before)
	maps.Copy(allPaths, after)
	for _, name := range slices.Sorted(maps.Keys(allPaths)) {
		if before[name] != after[name] {
			t.Errorf("%s changed: before %q, after %q", filepath.Join(dir, name), before[name], after[name])
		}
	}
}

// addFingerprints adds the fingerprints of the named file or directory tree to the sums map. The
// parents argument lists the enclosing directories, to detect cycles of symbolic links.
func addFingerprints(sums map[string]string, dir, name string, parents []fs.FileInfo) error {
	path := filepath.Join(dir, name)
	if target, err := os.Readlink(path); err == nil {
		sums[name] = "link to " + target + ": "
	}
	info, err := os.Stat(path)
	if err != nil {
		if isLink := sums[name] != ""; isLink {
			return nil // a dangling link
		}
		return err
	}
	stat := info.Sys().(*syscall.Stat_t)
	sums[name] += fmt.Sprintf("%v %d:%d", info.Mode(), stat.Uid, stat.Gid)
	isCycle := slices.ContainsFunc(parents, func(p fs.FileInfo) bool { return os.SameFile(p, info) })
	switch {
	case info.Mode().IsRegular():
		sum, err := hashFile(path)
		sums[name] += fmt.Sprintf(" %d bytes %x", info.Size(), sum)
		return err
	case info.IsDir() && !isCycle:
		entries, err := os.ReadDir(path)
		if err != nil {
			return err
		}
		for _, entry := range entries {
			if err := addFingerprints(sums, dir, filepath.Join(name, entry.Name()), append(parents, info)); err != nil {
				return err
			}
		}
	}
	return nil
}

// hashFile hashes the blocks of a file that are not all zeros, each with its offset. Store files
// are mostly zeros, and comparing is much faster than hashing.
func hashFile(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	hash := sha256.New()
	var block, zeros [32 << 10]byte
	for offset := 0; ; offset += len(block) {
		n, err := io.ReadFull(f, block[:])
		if !bytes.Equal(block[:n], zeros[:n]) {
			fmt.Fprintf(hash, "%d:", offset)
			hash.Write(block[:n])
		}
		if err == io.EOF || err == io.ErrUnexpectedEOF {
			const fingerprintBytes = 12
			return hash.Sum(nil)[:fingerprintBytes], nil
		}
		if err != nil {
			return nil, err
		}
	}
}
