package audit

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/segment"
)

// nameDigits is the length of the names of log and queue files.
const nameDigits = 20

// recycleMarker is beside the files of a log that is open with destroy=recycle, or was at a crash.
const recycleMarker = "recycled-open-with-commitlab-first"

// Recycled reports whether the log of the store in dir may hold records of earlier files behind
// its end. They count as faults until an Open has erased them.
func Recycled(dir string) bool {
	_, markerErr := os.Stat(filepath.Join(dir, "commitlog", recycleMarker))
	_, filesErr := os.Stat(filepath.Join(dir, "recycle"))
	return markerErr == nil || filesErr == nil // as for Open, either sign counts
}

// A numbered is a file named by the offset of its first byte.
type numbered struct {
	name string // relative to the store, for reports
	path string
	base int64
	size int64
}

func (f numbered) end() int64 { return f.base + f.size }

// chain is a row of numbered files, by base.
type chain []numbered

// at returns the index of the file that has the byte at an offset; -1 if none has.
func (c chain) at(offset int64) int {
	return slices.IndexFunc(c, func(f numbered) bool { return offset >= f.base && offset < f.end() })
}

// listChain returns the numbered files of a directory below root. Other entries
// become notes, files that do not adjoin become faults. A missing directory has no
// files.
func listChain(r *Report, part Part, root, dir string) (chain, error) {
	entries, err := fsutil.ReadDir(filepath.Join(root, dir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("audit: list %s: %w", dir, err)
	}
	var files chain
	for _, e := range entries {
		name := filepath.Join(dir, e.Name())
		if e.Name() == recycleMarker {
			r.note("%s: files may hold records of earlier ones; RocketMQ refuses the directory until this store has opened and closed it, as loadgen store repair does", name)
			continue
		}
		base, err := strconv.ParseUint(e.Name(), 10, 63) // no sign
		if err != nil || len(e.Name()) != nameDigits || !e.Type().IsRegular() {
			r.note("%s is none of the store's files", name)
			continue
		}
		info, err := e.Info()
		if err != nil {
			return nil, fmt.Errorf("audit: stat %s: %w", name, err)
		}
		files = append(files, numbered{name: name, path: filepath.Join(root, name), base: int64(base), size: info.Size()})
	}
	// 20 digits with leading zeros: the order of names is that of the bases.
	for i := 1; i < len(files); i++ {
		if before, f := files[i-1], files[i]; before.end() != f.base {
			gap := Fault{Part: part, File: f.name, Severity: derived(part == CommitLog), offset: before.end()} // see findEnd
			r.add(gap, "starts at %d, but %s ends at %d", f.base, before.name, before.end())
		}
	}
	return files, nil
}

// auditSizes reports what Open rejects in a chain of files that should have a size: a larger file,
// a smaller one unless short is allowed, and names that are not spaced by that size. An empty last
// file is what a crash during its creation leaves.
func (c chain) auditSizes(r *Report, part Part, size int64, short bool) {
	for i, f := range c {
		switch {
		case f.size == 0 && i == len(c)-1:
		case f.size > size || f.size < size && !short:
			r.fault(Fatal, part, f.name, 0, "%d bytes, expected %d", f.size, size)
		case i > 0 && size > 0 && ((f.base-c[0].base)%size != 0 || (f.base-c[i-1].base)/size > segment.MostMissing+1):
			r.fault(Fatal, part, f.name, 0, "does not follow %s by whole files of %d bytes", c[i-1].name, size)
		}
	}
}

// usualSize returns the most frequent size of the files that are not empty; of several, the largest.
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

// A window reads files piece by piece, each piece with its own open and close:
// however many windows there are, no descriptor stays open.
type window struct {
	chunk int64 // least number of bytes read at once
	path  string
	from  int64
	buf   []byte
}

// view returns the n bytes at a position, or fewer where the file ends. They are
// valid until the next call.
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
	w.path = "" // in case of an error
	file, err := os.Open(f.path)
	if err != nil {
		return fmt.Errorf("audit: %w", err)
	}
	defer file.Close()
	w.buf = slices.Grow(w.buf[:0], int(n))[:n]
	if _, err := file.ReadAt(w.buf, at); err != nil {
		return fmt.Errorf("audit: read %d bytes at %d of %s: %w", n, at, f.name, err)
	}
	w.path, w.from = f.path, at
	return nil
}

// written returns the position of the first byte from a position on that is not
// zero; the size of the file if all are.
func (w *window) written(f numbered, at int64) (int64, error) {
	for at < f.size {
		b, err := w.view(f, at, w.chunk)
		if err != nil {
			return 0, err
		}
		if i := slices.IndexFunc(b, func(c byte) bool { return c != 0 }); i >= 0 {
			return at + int64(i), nil
		}
		at += int64(len(b))
	}
	return at, nil
}
