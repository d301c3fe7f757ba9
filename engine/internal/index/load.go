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

// load opens the files of the directory that have items, oldest first. The
// order is that of the log: names of local time may be out of order.
func (s *Set) load() (files []*File, err error) {
	all, others, err := List(s.dir)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	for _, path := range others {
		s.logger.Warn("ignoring an entry that is not an index file", "path", path)
	}
	for _, e := range all {
		if e.Bytes > s.layout.FileBytes() {
			return nil, fmt.Errorf("%w: %s has %d bytes, expected %d for %d slots and %d items; nothing was changed (the index can be rebuilt from the log when its directory is removed)",
				ErrSize, e.Path, e.Bytes, s.layout.FileBytes(), s.layout.Slots, s.layout.Items)
		}
		s.newest = filepath.Base(e.Path)
	}
	for _, e := range s.setLostAside(all) {
		seg, err := segment.Open(e.Path, 0, &s.opt.Files)
		if err != nil {
			return files, fmt.Errorf("index: %w", err)
		}
		f, err := newFile(s.layout, seg, e.Header)
		if err != nil {
			return files, err
		}
		files = append(files, f)
	}
	slices.SortStableFunc(files, func(a, b *File) int {
		return cmp.Compare(a.beginPhysical.Load(), b.beginPhysical.Load())
	})
	return files, nil
}

// An Listed is an index file in a directory, which need not be open.
type Listed struct {
	Path   string
	Bytes  int64
	Header Header // zero if the file is too short to have one
}

// Empty reports whether the file has no items.
func (e Listed) Empty() bool { return e.Header.Count == 0 || e.Header.Count == 1 }

// List returns the index files of a directory in the order of their names, and the paths
// of other entries.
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
		f, err := readEntry(path)
		if err != nil {
			return nil, nil, fmt.Errorf("index: read header of %s: %w", path, err)
		}
		files = append(files, f)
	}
	return files, others, nil
}

func readEntry(path string) (e Listed, err error) {
	f, err := os.Open(path)
	if err != nil {
		return e, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return e, err
	}
	e = Listed{Path: path, Bytes: info.Size()}
	if e.Bytes >= HeaderBytes {
		head := make([]byte, HeaderBytes)
		_, err = f.ReadAt(head, 0)
		e.Header = DecodeHeader(head)
	}
	return e, err
}

// setLostAside takes the files without items, which a crash during a roll leaves, and
// those that are too short off the list; Recover removes them. Files created after one
// that was too short lie behind a gap and go too; so do, after an unclean end, those
// behind an empty one, which may have lost its header.
func (s *Set) setLostAside(all []Listed) (keep []Listed) {
	short := func(e Listed) bool { return e.Bytes != 0 && e.Bytes < s.layout.FileBytes() }
	lost := func(e Listed) bool { return short(e) || s.opt.Unclean && e.Empty() }
	keep = slices.Clone(all)
	for i, f := range slices.Backward(all) {
		if short(f) {
			s.logger.Warn("an index file is shorter than its slots and items: it was cut, or created with other sizes; from there on the index is built again from the log",
				"file", f.Path, "bytes", f.Bytes, "expected", s.layout.FileBytes())
		}
		if !f.Empty() && !short(f) && !slices.ContainsFunc(all[:i], lost) {
			continue
		}
		s.empties = append(s.empties, f.Path)
		keep = slices.Delete(keep, i, i+1)
	}
	return keep
}

// removeEmpties removes the files that Load set aside, the newest first, so that a
// crash in between hides no gap.
func (s *Set) removeEmpties() error {
	for _, path := range s.empties {
		s.logger.Info("removing an index file that is empty or lies behind a lost one", "file", path)
		if err := errors.Join(s.opt.Files.Disk.Remove(path), s.opt.Files.Disk.SyncDir(s.dir)); err != nil {
			return fmt.Errorf("index: remove file: %w", err)
		}
	}
	s.empties = nil
	return nil
}
