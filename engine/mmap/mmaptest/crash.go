package mmaptest

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
)

// SectorBytes is the size of an atomic disk write. After a simulated power failure, each sector
// holds either its latest contents or its last synced contents, never a mixture.
const SectorBytes = 512

// CrashClone simulates a power failure. It creates dstDir and copies srcDir into it, keeping only
// the synced contents of the files that the Heap tracks. A file whose length was never synced
// becomes empty. Untracked files are copied unchanged.
//
// If rng is not nil, each unsynced sector, each unsynced file length and, with LoseNames, each
// unsynced name survives with probability one half. The same seed gives the same result. No
// goroutine may write to mapped memory during such a call; if rng is nil, writers may continue.
//
// The copies are new files, so the same Heap can map them.
func (h *Heap) CrashClone(srcDir, dstDir string, rng *rand.Rand) error {
	h.memory.mu.Lock()
	defer h.memory.mu.Unlock()
	c := crash{memory: h.memory, dst: dstDir, rng: rng, oldName: make(map[*file]bool)}
	for _, known := range h.memory.files {
		c.oldName[known] = h.LoseNames && c.loses()
	}
	src, err := filepath.Abs(srcDir)
	if err == nil {
		c.src = src
		err = filepath.WalkDir(src, c.clone)
	}
	if err == nil {
		err = c.restoreNames()
	}
	if err != nil {
		return fmt.Errorf("mmaptest: simulate a crash of %s: %w", srcDir, err)
	}
	return nil
}

// crash holds the state of one simulated power failure. memory.mu is held while it is in use.
type crash struct {
	memory   *memory
	src, dst string
	rng      *rand.Rand     // if nil, all unsynced changes are lost
	oldName  map[*file]bool // files whose unsynced name changes are lost
}

// loses reports whether one unsynced change is lost in the simulated crash. The choice is random if
// the crash has a random source; otherwise every such change is lost.
func (c *crash) loses() bool { return c.rng == nil || c.rng.IntN(2) == 0 }

// clone is the WalkDir callback that copies one entry. It skips entries that were removed or
// renamed after their directory was read, because files outside the Heap can change concurrently.
func (c *crash) clone(path string, entry fs.DirEntry, err error) error {
	if err == nil {
		err = c.copy(path, entry)
	}
	if errors.Is(err, fs.ErrNotExist) && path != c.src {
		return nil
	}
	return err
}

// copy copies a file or directory to the simulated post-crash directory. It skips the entry if its
// name was not synced and is lost in the crash.
func (c *crash) copy(path string, entry fs.DirEntry) error {
	target, err := c.target(path)
	if err != nil {
		return err
	}
	info, err := entry.Info()
	switch {
	case err != nil:
		return err
	case entry.IsDir():
		return os.MkdirAll(target, 0o755)
	case !info.Mode().IsRegular():
		return fmt.Errorf("%s is neither a regular file nor a directory", path)
	}
	if known := c.memory.find(info); known != nil {
		nameSynced := c.memory.names[filepath.Dir(path)][entry.Name()] == known
		if c.oldName[known] && !nameSynced {
			return nil
		}
		return c.write(target, known)
	}
	content, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	return os.WriteFile(target, content, 0o644)
}

// restoreNames recreates files under their old names if the simulated crash undoes their unsynced
// removal or renaming.
func (c *crash) restoreNames() error {
	for _, dir := range slices.Sorted(maps.Keys(c.memory.names)) {
		names := c.memory.names[dir]
		for _, name := range slices.Sorted(maps.Keys(names)) {
			target, err := c.target(filepath.Join(dir, name))
			if err != nil || !c.oldName[names[name]] {
				continue // outside src, or the change survived
			}
			if _, err := os.Stat(target); !errors.Is(err, fs.ErrNotExist) {
				continue // the name is already in use in the clone
			}
			if err := c.write(target, names[name]); err != nil {
				return err
			}
		}
	}
	return nil
}

// target maps a path in the source directory to the corresponding path in the clone.
func (c *crash) target(path string) (string, error) {
	relative, err := filepath.Rel(c.src, path)
	if err == nil && !filepath.IsLocal(relative) {
		err = fmt.Errorf("%s is not in %s", path, c.src)
	}
	return filepath.Join(c.dst, relative), err
}

// write creates the file at the target path, with the contents that survive the simulated crash.
func (c *crash) write(target string, known *file) error {
	after, err := c.content(known)
	if err != nil {
		return err
	}
	return os.WriteFile(target, after, 0o644)
}

// content returns the bytes that a file holds after the simulated crash.
func (c *crash) content(known *file) ([]byte, error) {
	newest, err := known.content()
	if err != nil {
		return nil, err
	}
	if !known.sized && c.loses() {
		return nil, nil
	}
	after := make([]byte, len(newest))
	copy(after, known.durable)
	if c.rng == nil {
		return after, nil
	}
	copy(newest, known.live)
	for start := 0; start < len(after); start += SectorBytes {
		end := min(start+SectorBytes, len(after))
		if !bytes.Equal(after[start:end], newest[start:end]) && !c.loses() {
			copy(after[start:end], newest[start:end])
		}
	}
	return after, nil
}
