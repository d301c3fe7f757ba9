package result

import (
	"archive/tar"
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"testing/fstest"

	"github.com/ulikunitz/xz"
)

// PackedFile holds the directory runs of a study that scripts/reference.sh has packed. Where
// both are there, the directory counts.
const PackedFile = "runs.tar.xz"

// maxPackedBytes bounds what a PackedFile may unpack to. The largest reference has 10 MiB.
const maxPackedBytes = 256 << 20

// packed is the runs of a study, unpacked into memory: no name of the archive ever reaches
// the file system. Its methods take the paths that the files would have on disk, and a nil
// *packed reads them from there. It is immutable.
type packed struct {
	dir   string // of the study
	files fstest.MapFS
}

// openPacked unpacks the runs of the study in dir; it returns nil if they are not packed.
func openPacked(dir string, maxBytes int64) (*packed, error) {
	if _, err := os.Lstat(filepath.Join(dir, runsDir)); err == nil {
		return nil, nil
	}
	f, err := os.Open(filepath.Join(dir, PackedFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer f.Close() // it was only read
	files, err := unpack(f, maxBytes)
	if err != nil {
		return nil, fmt.Errorf("unpack %s: %w", f.Name(), err)
	}
	return &packed{dir, files}, nil
}

// unpack returns the regular files of a compressed archive. It leaves out links and devices.
func unpack(compressed io.Reader, maxBytes int64) (fstest.MapFS, error) {
	plain, err := xz.NewReader(bufio.NewReader(compressed))
	if err != nil {
		return nil, err
	}
	tooLarge := fmt.Errorf("it holds more than %d bytes; unpack it with tar if you trust it", maxBytes)
	stream := &io.LimitedReader{R: plain, N: maxBytes + 1}
	files, left := fstest.MapFS{}, maxBytes // sparse files are larger than the stream
	for archive := tar.NewReader(stream); err == nil; {
		var h *tar.Header
		if h, err = archive.Next(); err != nil || h.Typeflag != tar.TypeReg {
			continue
		}
		name := path.Clean(h.Name)
		if !fs.ValidPath(name) {
			return nil, fmt.Errorf("the name %q leaves the result", h.Name)
		}
		if left -= h.Size; left < 0 {
			return nil, tooLarge
		}
		files[name] = &fstest.MapFile{Data: make([]byte, h.Size)}
		if _, err = io.ReadFull(archive, files[name].Data); err == io.EOF {
			err = io.ErrUnexpectedEOF
		}
	}
	if err == io.EOF {
		_, err = io.Copy(io.Discard, stream) // the checksum follows the last file
	}
	if stream.N == 0 {
		return nil, tooLarge
	}
	return files, err
}

func (p *packed) open(path string) (fs.File, error) {
	if p == nil {
		return os.Open(path)
	}
	return p.files.Open(p.name(path))
}

func (p *packed) readDir(path string) ([]fs.DirEntry, error) {
	if p == nil {
		return os.ReadDir(path)
	}
	return p.files.ReadDir(p.name(path))
}

// name returns the name that a path has in the archive.
func (p *packed) name(path string) string {
	name, _ := filepath.Rel(p.dir, path) // after an error it is empty, and no file has that name
	return filepath.ToSlash(name)
}
