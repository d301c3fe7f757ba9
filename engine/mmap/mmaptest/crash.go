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

// CrashClone simulates a power failure. It creates dstDir and copies srcDir into it. The files that
// the Heap tracks lose unsynced changes, and a file that loses its length becomes empty. Untracked
// files are copied unchanged.
//
// The unsynced changes are sectors, file lengths and, with LoseNames, names. rng selects the loss:
//
//   - If rng is nil, all of them are lost. Writers may continue during the call.
//   - Otherwise, each survives with probability one half, and the same seed gives the same result.
//     No goroutine may write to mapped memory during the call.
//
// The copies are new files, so the same Heap can map them.
func (h *Heap) CrashClone(srcDir, dstDir string, rng *rand.Rand) error {
	h.memory.mu.Lock()
	defer h.memory.mu.Unlock()
	c := crash{memory: h.memory, dstDir: dstDir, rng: rng, losesNameChange: make(map[*file]bool)}
	// Decide once per file whether the crash undoes its unsynced creation, renaming or removal.
	for _, tracked := range h.memory.files {
		c.losesNameChange[tracked] = h.LoseNames && c.losesChange()
	}
	if err := c.cloneTree(srcDir); err != nil {
		return fmt.Errorf("mmaptest: simulate a crash of %s: %w", srcDir, err)
	}
	return nil
}

// crash holds the state of one simulated power failure. memory.mu is held while it is in use.
type crash struct {
	memory          *memory
	srcDir, dstDir  string
	rng             *rand.Rand     // if nil, all unsynced changes are lost
	losesNameChange map[*file]bool // files whose unsynced name changes are lost
}

// cloneTree copies what survives of srcDir, including files whose removal the crash undoes.
func (c *crash) cloneTree(srcDir string) error {
	src, err := filepath.Abs(srcDir)
	if err != nil {
		return err
	}
	c.srcDir = src
	if err := filepath.WalkDir(src, c.visitEntry); err != nil {
		return err
	}
	return c.restoreNames()
}

// losesChange reports whether one unsynced change is lost in the simulated crash. The choice is
// random if the crash has a random source; otherwise every such change is lost.
func (c *crash) losesChange() bool { return c.rng == nil || c.rng.IntN(2) == 0 }

// visitEntry is the WalkDir callback that copies one entry. It skips entries that were removed or
// renamed after their directory was read, because files outside the Heap can change concurrently.
func (c *crash) visitEntry(path string, entry fs.DirEntry, err error) error {
	if err == nil {
		err = c.copyEntry(path, entry)
	}
	if errors.Is(err, fs.ErrNotExist) && path != c.srcDir { // the source directory itself must exist
		return nil
	}
	return err
}

// copyEntry reproduces one file or directory in c.dstDir, as it would be after the simulated crash.
// A file that the Heap tracks gets only the contents that survive. Any other file is copied
// unchanged.
func (c *crash) copyEntry(path string, entry fs.DirEntry) error {
	target, err := c.pathInClone(path)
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
	if tracked := c.memory.findTracked(info); tracked != nil {
		nameSynced := c.memory.syncedNames[filepath.Dir(path)][entry.Name()] == tracked
		if c.losesNameChange[tracked] && !nameSynced {
			return nil // the directory entry was never synced, and the crash loses it
		}
		return c.writeSurviving(target, tracked)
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
	// syncedNames holds the entries that each directory had at its last sync. They are visited in
	// sorted order, so that the same seed gives the same result.
	for _, dir := range slices.Sorted(maps.Keys(c.memory.syncedNames)) {
		filesByName := c.memory.syncedNames[dir]
		for _, name := range slices.Sorted(maps.Keys(filesByName)) {
			target, err := c.pathInClone(filepath.Join(dir, name))
			if err != nil || !c.losesNameChange[filesByName[name]] {
				continue // the file is outside c.srcDir, or the crash does not undo its name changes
			}
			if _, err := os.Stat(target); !errors.Is(err, fs.ErrNotExist) {
				continue // the name is already in use in the clone
			}
			if err := c.writeSurviving(target, filesByName[name]); err != nil {
				return err
			}
		}
	}
	return nil
}

// pathInClone maps a path in the source directory to the corresponding path in the clone.
func (c *crash) pathInClone(path string) (string, error) {
	relative, err := filepath.Rel(c.srcDir, path)
	if err != nil {
		return "", err
	}
	if !filepath.IsLocal(relative) {
		return "", fmt.Errorf("%s is not in %s", path, c.srcDir)
	}
	return filepath.Join(c.dstDir, relative), nil
}

// writeSurviving creates the file at the target path, with the contents that survive the simulated
// crash.
func (c *crash) writeSurviving(targetPath string, tracked *file) error {
	content, err := c.survivingContent(tracked)
	if err != nil {
		return err
	}
	return os.WriteFile(targetPath, content, 0o644)
}

// survivingContent returns the bytes that a file holds after the simulated crash. It starts from
// the synced contents. If the crash has a random source, it adds a random subset of the unsynced
// sectors.
func (c *crash) survivingContent(tracked *file) ([]byte, error) {
	latestBytes, err := tracked.readRealFile()
	if err != nil {
		return nil, err
	}
	if !tracked.lengthSynced && c.losesChange() {
		return nil, nil // the unsynced length is lost, so the file is empty
	}
	survivingBytes := make([]byte, len(latestBytes))
	copy(survivingBytes, tracked.syncedData)
	if c.rng == nil { // all unsynced changes are lost
		return survivingBytes, nil
	}
	copy(latestBytes, tracked.mappedData) // add the writes that exist only in the mapped memory
	for start := 0; start < len(survivingBytes); start += SectorBytes {
		end := min(start+SectorBytes, len(survivingBytes))
		unsynced := !bytes.Equal(survivingBytes[start:end], latestBytes[start:end])
		if unsynced && !c.losesChange() {
			copy(survivingBytes[start:end], latestBytes[start:end])
		}
	}
	return survivingBytes, nil
}
