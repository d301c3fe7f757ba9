package audit

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/segment"
)

// A numbered is a commit log or consume queue file. Its name is the offset of its first byte.
type numbered struct {
	name string // path relative to the store directory, for reports
	path string
	base int64
	size int64
}

func (f numbered) end() int64 { return f.base + f.size }

// A chain is a list of commit log or consume queue files, sorted by their starting offsets.
type chain []numbered

// at returns the index of the file that contains the given offset, or -1 if there is none.
func (c chain) at(offset int64) int {
	return slices.IndexFunc(c, func(f numbered) bool { return offset >= f.base && offset < f.end() })
}

// listChain returns the commit log or consume queue files in root/dir, or none if that directory
// does not exist. It adds a note to the report for any other directory entry, and a fault for each
// gap or overlap between files.
//
// Like engine.Open, it leaves out an empty last file, whatever offset its name has. A crash during
// file creation leaves such a file, and it holds no data.
func listChain(r *Report, part Part, root, dir string) (chain, error) {
	entries, err := fsutil.ReadDir(filepath.Join(root, dir))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("audit: list %s: %w", dir, err)
	}
	var files chain
	for _, e := range entries {
		name := filepath.Join(dir, e.Name())
		base, ok := segment.ParseFileName(e.Name())
		if !ok || !e.Type().IsRegular() {
			r.note("ignoring %s, which is not a store file", name)
			continue
		}
		info, err := e.Info()
		if err != nil {
			return nil, fmt.Errorf("audit: stat %s: %w", name, err)
		}
		files = append(files, numbered{name: name, path: filepath.Join(root, name), base: base, size: info.Size()})
	}
	// File names are zero-padded to 20 digits, so sorting by name also sorts by base offset.
	if n := len(files); n > 0 && files[n-1].size == 0 {
		r.note("ignoring %s, which is empty and the last file in its directory", files[n-1].name)
		files = files[:n-1]
	}
	for i := 1; i < len(files); i++ {
		if before, f := files[i-1], files[i]; before.end() != f.base {
			// findEnd may raise the severity.
			gap := Fault{Part: part, File: f.name, Severity: derivedSeverity(part == CommitLog), offset: before.end()}
			r.add(gap, "the file starts at offset %d, but the previous file, %s, ends at offset %d", f.base, before.name, before.end())
		}
	}
	return files, nil
}

// auditSizes reports a fault for each file whose size or offset engine.Open would reject. Each file
// must have the given size, or may be smaller if the parameter "short" is true. File offsets must
// be a multiple of that size apart.
func (c chain) auditSizes(r *Report, part Part, size int64, short bool) {
	for i, f := range c {
		switch {
		case f.size > size || f.size < size && !short:
			r.fault(Fatal, part, f.name, 0, "the file has %d bytes, expected %d", f.size, size)
		case i > 0 && size > 0 && ((f.base-c[0].base)%size != 0 || (f.base-c[i-1].base)/size > segment.MaxMissing+1):
			r.fault(Fatal, part, f.name, 0, "the file's starting offset does not fit after the previous file, %s: the distance is too large or is not a multiple of the file size (%d bytes)", c[i-1].name, size)
		}
	}
}

// usualSize returns the most common size among the non-empty files. In a tie it returns the
// largest.
func (c chain) usualSize() (size int64) {
	count := make(map[int64]int)
	for _, f := range c {
		if f.size == 0 {
			continue
		}
		if count[f.size]++; count[f.size] > count[size] || count[f.size] == count[size] && f.size > size {
			size = f.size
		}
	}
	return size
}

// A window is a read buffer that caches one part of one file at a time. It opens and closes the
// file for each read, so that auditing thousands of queues does not exhaust file descriptors.
type window struct {
	chunk int64 // minimum read size in bytes
	path  string
	from  int64
	buf   []byte
}

// view returns n bytes of f from the given byte position, or fewer at the end of the file. The
// bytes are valid until the next call.
func (w *window) view(f numbered, at, n int64) ([]byte, error) {
	n = min(n, f.size-at)
	if w.path != f.path || at < w.from || at+n > w.from+int64(len(w.buf)) {
		if err := w.fill(f, at, min(max(n, w.chunk), f.size-at)); err != nil {
			return nil, err
		}
	}
	return w.buf[at-w.from:][:n:n], nil
}

func (w *window) fill(f numbered, at, n int64) error {
	w.path = "" // invalidate the buffer in case the read fails
	file, err := fsutil.Open(f.path)
	if err != nil {
		return fmt.Errorf("audit: %w", err)
	}
	defer file.Close()
	w.buf = slices.Grow(w.buf[:0], int(n))[:n]
	if _, err := file.ReadAt(w.buf, at); err != nil {
		return fmt.Errorf("audit: read %d bytes at position %d of %s: %w", n, at, f.name, err)
	}
	w.path, w.from = f.path, at
	return nil
}

// written searches f, from the given byte position on, for a non-zero byte. It returns the position
// of that byte, or the file size if there is none.
func (w *window) written(f numbered, at int64) (int64, error) {
	extents, err := dataExtents(f.path, at, f.size)
	if err != nil {
		return 0, err
	}
	for _, e := range extents {
		for at := e.From; at < e.To; at += w.chunk {
			b, err := w.view(f, at, min(w.chunk, e.To-at))
			if err != nil {
				return 0, err
			}
			if i := slices.IndexFunc(b, func(c byte) bool { return c != 0 }); i >= 0 {
				return at + int64(i), nil
			}
		}
	}
	return f.size, nil
}
