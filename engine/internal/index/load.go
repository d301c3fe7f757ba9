package index

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/segment"
)

// load opens the non-empty index files and returns them ordered by commit log offset. Sorting by
// name would not be reliable, because the names are local times.
//
// It also records the greatest name in s.lastName. A missing directory has no files. With an error,
// it returns the files opened so far, which the caller must close.
func (s *Set) load() (files []*File, err error) {
	listedFiles, otherPaths, err := List(s.dir)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	for _, path := range otherPaths {
		s.logger.Warn("ignoring a file in the index directory that is not an index file", "path", path)
	}
	for _, listed := range listedFiles {
		if listed.Bytes > s.layout.FileBytes() {
			return nil, fmt.Errorf("%w: %s has %d bytes, expected %d for %d slots and %d items; nothing was changed (remove the index directory to rebuild the index from the log)",
				errSize, listed.Path, listed.Bytes, s.layout.FileBytes(), s.layout.Slots, s.layout.Items)
		}
		s.lastName = filepath.Base(listed.Path)
	}
	for _, listed := range s.selectUsable(listedFiles) {
		seg, err := segment.Open(listed.Path, noBase, &s.opt.Files)
		if err != nil {
			return files, fmt.Errorf("index: %w", err)
		}
		f, err := s.newFile(seg, listed.Header)
		if err != nil {
			return files, err
		}
		f.residencyUnknown = true
		files = append(files, f)
	}
	slices.SortStableFunc(files, func(a, b *File) int {
		return cmp.Compare(a.beginPhysical.Load(), b.beginPhysical.Load())
	})
	return files, nil
}

// A Listed describes an index file that was found in a directory but has not been mapped.
type Listed struct {
	Path   string
	Bytes  int64
	Header Header // zero if the file is shorter than a header
}

// Empty reports whether the file has no items.
func (e Listed) Empty() bool { return e.Header.Count == 0 || e.Header.Count == emptyCount }

// List returns the index files in dir, sorted by name, and the paths of all other directory
// entries.
func List(dir string) (files []Listed, others []string, err error) {
	entries, err := fsutil.ReadDir(dir)
	if err != nil {
		return nil, nil, fmt.Errorf("index: list directory: %w", err)
	}
	for _, e := range entries {
		path := filepath.Join(dir, e.Name())
		if !isFileName(e.Name()) || !e.Type().IsRegular() {
			others = append(others, path)
			continue
		}
		f, err := readListed(path)
		if errors.Is(err, os.ErrNotExist) { // a running store has just deleted it
			continue
		}
		if err != nil {
			return nil, nil, fmt.Errorf("index: read header of %s: %w", path, err)
		}
		files = append(files, f)
	}
	return files, others, nil
}

// readListed reads the size and the header of an index file.
func readListed(path string) (listed Listed, err error) {
	f, err := fsutil.Open(path)
	if err != nil {
		return listed, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return listed, err
	}
	listed = Listed{Path: path, Bytes: info.Size()}
	if listed.Bytes < HeaderBytes {
		return listed, nil // the header stays zero, so the file counts as empty
	}
	head := make([]byte, HeaderBytes)
	if _, err := f.ReadAt(head, 0); err != nil {
		return listed, err
	}
	listed.Header = DecodeHeader(head)
	return listed, nil
}

// selectUsable returns the usable index files and marks the others for Recover to delete. Empty and
// truncated files are unusable. So are all files after a truncated one, because the index must have
// no gap. After an unclean shutdown, the files after an empty one are unusable too, because the
// empty file may have lost its header.
func (s *Set) selectUsable(files []Listed) (usable []Listed) {
	isTruncated := func(f Listed) bool { return f.Bytes != 0 && f.Bytes < s.layout.FileBytes() }
	firstLost := len(files)
	for i, f := range files {
		mayHaveLostHeader := s.opt.Unclean && f.Empty()
		if isTruncated(f) || mayHaveLostHeader {
			firstLost = i
			break
		}
	}
	usable = slices.Clone(files)
	for i, f := range slices.Backward(files) { // newest first, the order in which they must be deleted
		if isTruncated(f) {
			s.logger.Warn("an index file is too short, because it was truncated or created with another layout; rebuilding the index from this file on",
				"file", f.Path, "bytes", f.Bytes, "expected", s.layout.FileBytes())
		}
		if f.Empty() || i >= firstLost {
			s.lostPaths = append(s.lostPaths, f.Path)
			usable = slices.Delete(usable, i, i+1)
		}
	}
	return usable
}

// removeLost deletes the index files that Load found unusable. It deletes the newest first, so that
// a crash partway through leaves no undetected gap.
func (s *Set) removeLost() error {
	for _, path := range s.lostPaths { // sorted newest first
		s.logger.Info("removing an index file that is empty or follows a lost index file", "file", path)
		if err := errors.Join(s.opt.Files.Disk.Remove(path), s.opt.Files.Disk.SyncDir(s.dir)); err != nil {
			return fmt.Errorf("index: remove file: %w", err)
		}
	}
	s.lostPaths = nil
	return nil
}
