package result

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// ZipFile is the name of a zip archive that can take the place of a study's runs directory. If
// both exist, the directory is used.
const ZipFile = "runs.zip"

// maxUnzippedBytes limits the uncompressed size of a ZipFile, to protect against zip bombs.
const maxUnzippedBytes = 256 << 20

// zippedRuns reads run files from a ZipFile held in memory. Its methods take the paths that the
// files would have on disk. A nil *zippedRuns reads from disk.
type zippedRuns struct {
	dir   string // the study directory
	files fs.FS
}

// openZippedRuns opens the ZipFile of the study in dir. It returns nil if the runs are not zipped.
func openZippedRuns(dir string, maxBytes uint64) (*zippedRuns, error) {
	if _, err := os.Lstat(filepath.Join(dir, runsDir)); err == nil {
		return nil, nil
	}
	path := filepath.Join(dir, ZipFile)
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	archive, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", path, err)
	}
	remaining := maxBytes
	for _, f := range archive.File { // package zip enforces the declared sizes while reading
		if f.UncompressedSize64 > remaining {
			return nil, fmt.Errorf("open %s: the archive expands to more than %d bytes; extract it with unzip if you trust it", path, maxBytes)
		}
		remaining -= f.UncompressedSize64
	}
	return &zippedRuns{dir, archive}, nil
}

func (z *zippedRuns) open(path string) (fs.File, error) {
	if z == nil {
		return os.Open(path)
	}
	return z.files.Open(z.name(path))
}

func (z *zippedRuns) readDir(path string) ([]fs.DirEntry, error) {
	if z == nil {
		return os.ReadDir(path)
	}
	return fs.ReadDir(z.files, z.name(path))
}

// name converts a path on disk to the name of the same file in the archive.
func (z *zippedRuns) name(path string) string {
	name, _ := filepath.Rel(z.dir, path) // on error the name is empty and matches no file
	return filepath.ToSlash(name)
}
