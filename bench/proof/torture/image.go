package torture

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"syscall"

	"commitlab/engine/enginetest"
	"commitlab/engine/mmap"
	"commitlab/engine/mmap/mmaptest"
)

// An image is what of a store's files a power cut would leave, kept on disk so that
// it outlives the processes of a round. A killed process leaves its pages, but not
// on the disk: if the power goes off in the next life, they may go as well, unless
// recovery has synced them. Directories count as durable.
type image struct {
	Store string `json:"store"`
	// Dir has the durable bytes of each file by its inode, and an empty file for each durable
	// name. If it is absent, all of the store is durable.
	Dir string `json:"dir"`
}

func (i image) content(f *os.File) (string, error) {
	info, err := f.Stat()
	if err != nil {
		return "", err
	}
	return filepath.Join(i.Dir, "content", strconv.FormatUint(info.Sys().(*syscall.Stat_t).Ino, 10)), nil
}

// name is the empty file for a path in the store.
func (i image) name(path string) string {
	relative, err := filepath.Rel(i.Store, path)
	if err != nil {
		panic(err) // the store works in its directory only
	}
	return filepath.Join(i.Dir, "names", relative)
}

// create makes all of the store durable in the image, if there is none yet.
func (i image) create() error {
	if exists(i.Dir) {
		return nil
	}
	if err := os.MkdirAll(filepath.Join(i.Dir, "content"), 0o755); err != nil {
		return err
	}
	return i.files(func(path string, f *os.File) error {
		durable, err := i.content(f)
		content, readErr := io.ReadAll(f)
		return errors.Join(err, readErr, writeFile(durable, content), writeFile(i.name(path), nil))
	})
}

func writeFile(path string, content []byte) error {
	return errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, content, 0o644))
}

// load makes a heap take for durable what the image has, and no more.
func (i image) load(h *mmaptest.Heap) error {
	named := func(path string) bool { return !exists(i.Dir) || exists(i.name(path)) }
	return errors.Join(
		i.files(func(path string, f *os.File) error {
			if !named(path) {
				return nil
			}
			return i.loadFile(h, f)
		}),
		// The heap takes the names of the files that it knows by now for durable.
		i.files(func(path string, _ *os.File) error { return h.SyncDir(filepath.Dir(path)) }),
		i.files(func(path string, f *os.File) error {
			if named(path) {
				return nil
			}
			return i.loadFile(h, f)
		}))
}

func (i image) loadFile(h *mmaptest.Heap, f *os.File) error {
	if !exists(i.Dir) {
		return h.SyncFile(f)
	}
	durable, err := i.content(f)
	if err != nil {
		return err
	}
	before, err := os.ReadFile(durable)
	if errors.Is(err, fs.ErrNotExist) {
		return h.Fallocate(f, 0) // known, with nothing of it durable
	}
	cached, readErr := io.ReadAll(f)
	if err := errors.Join(err, readErr); err != nil {
		return err
	}
	write := func(content []byte) error {
		_, err := f.WriteAt(content, 0)
		return errors.Join(err, f.Truncate(int64(len(content))))
	}
	return errors.Join(write(before), h.SyncFile(f), write(cached))
}

// files visits the files of the store that go through enginetest.Disk. What lies in the root
// and in config is written and synced in one go, and is durable.
func (i image) files(visit func(path string, f *os.File) error) error {
	return filepath.WalkDir(i.Store, func(path string, entry fs.DirEntry, err error) error {
		if dir := filepath.Dir(path); err != nil || entry.IsDir() || dir == i.Store || dir == filepath.Join(i.Store, "config") {
			return err
		}
		f, err := os.OpenFile(path, os.O_RDWR, 0)
		if err != nil {
			return err
		}
		return errors.Join(visit(path, f), f.Close())
	})
}

// A recorder passes calls on to the operating system and enters into an image what
// they make durable, before they return: what was acknowledged, or is claimed by the
// checkpoint, is in the image.
type recorder struct {
	enginetest.OSDisk
	image image
	mu    sync.Mutex // orders changes of the image
}

// Map implements mmap.Mapper.
func (r *recorder) Map(f *os.File, length int64, p mmap.Prot) (mmap.Region, error) {
	content, err := r.image.content(f)
	if err != nil {
		return nil, err
	}
	region, err := mmap.OS.Map(f, length, p)
	if err != nil {
		return nil, err
	}
	return &recordedRegion{Region: region, recorder: r, content: content}, nil
}

// SyncFile implements enginetest.Disk.
func (r *recorder) SyncFile(f *os.File) error { return r.whole(f, r.OSDisk.SyncFile(f)) }

// ZeroFill implements enginetest.Disk.
func (r *recorder) ZeroFill(f *os.File, size int64) error {
	return r.whole(f, r.OSDisk.ZeroFill(f, size))
}

// whole records all of a file, unless its sync failed.
func (r *recorder) whole(f *os.File, err error) error {
	if err != nil {
		return err
	}
	info, err := f.Stat()
	if err != nil {
		return err
	}
	durable, err := r.image.content(f)
	bytes, readErr := io.ReadAll(io.NewSectionReader(f, 0, info.Size()))
	return errors.Join(err, readErr, r.record(durable, bytes, 0, info.Size()))
}

// SyncDir implements enginetest.Disk.
func (r *recorder) SyncDir(dir string) error {
	if err := r.OSDisk.SyncDir(dir); err != nil {
		return err
	}
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if !e.IsDir() {
			err = errors.Join(err, writeFile(r.image.name(filepath.Join(dir, e.Name())), nil))
		}
	}
	return err
}

// Rename implements enginetest.Disk. That the old name comes back after a power cut is left
// out, as in Remove: the heap of the next life only knows files that are there.
func (r *recorder) Rename(from, to string) error {
	if err := r.OSDisk.Rename(from, to); err != nil {
		return err
	}
	return os.RemoveAll(r.image.name(from))
}

// Remove implements enginetest.Disk.
func (r *recorder) Remove(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	durable, err := r.image.content(f)
	if err = errors.Join(err, f.Close(), r.OSDisk.Remove(path)); err != nil {
		return err
	}
	return errors.Join(os.RemoveAll(r.image.name(path)), os.RemoveAll(durable)) // another file may get the inode
}

// record enters that bytes of a file, and its size, are durable now.
func (r *recorder) record(content string, p []byte, off, size int64) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	f, err := os.OpenFile(content, os.O_WRONLY|os.O_CREATE, 0o644)
	if err != nil {
		return err
	}
	_, err = f.WriteAt(p, off)
	return errors.Join(err, f.Truncate(size), f.Close())
}

// recordedRegion records what its syncs make durable: exactly their range.
type recordedRegion struct {
	mmap.Region
	recorder *recorder
	content  string
}

func (r *recordedRegion) Sync(off, n int64) error {
	return r.synced(off, n, r.Region.Sync(off, n))
}

func (r *recordedRegion) SyncData(off, n int64) error {
	return r.synced(off, n, r.Region.SyncData(off, n))
}

func (r *recordedRegion) synced(off, n int64, err error) error {
	if err != nil {
		return err
	}
	all := r.Bytes()
	return r.recorder.record(r.content, all[off:off+n], off, int64(len(all)))
}

var (
	_ mmap.Mapper     = (*recorder)(nil)
	_ enginetest.Disk = (*recorder)(nil)
)
