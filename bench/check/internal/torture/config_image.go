package torture

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"syscall"

	"commitlab/engine/enginetest"
	"commitlab/engine/fsutil"
	"commitlab/engine/mmap/mmaptest"
)

// A configImage records what is durable in the store's config/, whose files the store writes without the
// simulated disk. It is kept in a directory, so that it outlives a killed process:
//
//	names          the inode of each name, at the last sync of config/
//	files/INODE    a hard link, which keeps a replaced file readable and its number unused
//	synced/INODE   the contents at the last sync of the file
type configImage struct {
	mu        sync.Mutex
	dir       string
	configDir string
}

// recordConfig starts or continues the image in dir. In a new one, all current files count as durable.
func recordConfig(dir, storeDir string) (*configImage, error) {
	i := &configImage{dir: dir, configDir: enginetest.Layout(storeDir).ConfigDir()}
	if exists(i.path("names")) {
		return i, nil
	}
	if err := errors.Join(os.MkdirAll(i.path("files"), 0o755), os.MkdirAll(i.path("synced"), 0o755)); err != nil {
		return nil, err
	}
	names, err := i.currentNames()
	for name := range names {
		err = errors.Join(err, i.recordSync(filepath.Join(i.configDir, name)))
	}
	return i, errors.Join(err, i.recordSync(i.configDir))
}

func (i *configImage) path(elements ...string) string {
	return filepath.Join(i.dir, filepath.Join(elements...))
}

// covers reports whether path is config/ or a file in it.
func (i *configImage) covers(path string) bool {
	return path == i.configDir || filepath.Dir(path) == i.configDir
}

// recordSync notes that config/, or a file in it, has been synced.
func (i *configImage) recordSync(path string) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	if path == i.configDir {
		names, err := i.currentNames()
		encoded, encodeErr := json.Marshal(names)
		return errors.Join(err, encodeErr, i.replace("names", encoded))
	}
	inode, err := i.link(path)
	if err != nil {
		return err
	}
	content, err := os.ReadFile(i.path("files", inode))
	return errors.Join(err, i.replace(filepath.Join("synced", inode), content))
}

// replace writes a file of the image in a way that a kill cannot tear.
func (i *configImage) replace(name string, content []byte) error {
	return errors.Join(os.WriteFile(i.path("new"), content, 0o644), os.Rename(i.path("new"), i.path(name)))
}

// currentNames returns the inode of each file in config/.
func (i *configImage) currentNames() (map[string]string, error) {
	entries, err := os.ReadDir(i.configDir)
	errs := []error{fsutil.IgnoreMissing(err)}
	names := make(map[string]string)
	for _, e := range entries {
		inode, err := i.link(filepath.Join(i.configDir, e.Name()))
		if err == nil {
			names[e.Name()] = inode
		}
		errs = append(errs, fsutil.IgnoreMissing(err)) // the store may be renaming it
	}
	return names, errors.Join(errs...)
}

// link adds the file at path to files/, and returns its inode number.
func (i *configImage) link(path string) (inode string, err error) {
	if err := errors.Join(os.RemoveAll(i.path("link")), os.Link(path, i.path("link"))); err != nil {
		return "", err
	}
	info, err := os.Stat(i.path("link"))
	if err != nil {
		return "", err
	}
	inode = strconv.FormatUint(info.Sys().(*syscall.Stat_t).Ino, 10)
	return inode, os.Rename(i.path("link"), i.path("files", inode))
}

// failPower returns the files that survive a power failure, and blocks all later syncs. rng chooses the
// unsynced changes that survive; with nil, none does.
func (i *configImage) failPower(rng *rand.Rand) (survivors map[string][]byte, err error) {
	i.mu.Lock()
	var durable map[string]string
	encoded, err := os.ReadFile(i.path("names"))
	current, currentErr := i.currentNames()
	if err := errors.Join(err, currentErr, json.Unmarshal(encoded, &durable)); err != nil {
		return nil, err
	}
	all := maps.Clone(current)
	maps.Copy(all, durable)
	survivors = make(map[string][]byte)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		inode := durable[name]
		if rng != nil && rng.IntN(2) == 0 {
			inode = current[name]
		}
		if inode == "" {
			continue
		}
		if survivors[name], err = i.survivingContent(inode, rng); err != nil {
			return nil, err
		}
	}
	return survivors, nil
}

// survivingContent returns the synced or the latest contents of a file. Of an append, a part may survive.
func (i *configImage) survivingContent(inode string, rng *rand.Rand) ([]byte, error) {
	synced, err := os.ReadFile(i.path("synced", inode))
	if errors.Is(err, fs.ErrNotExist) {
		err = nil // a file that was never synced is empty
	}
	if err != nil || rng == nil || rng.IntN(3) == 0 {
		return synced, err
	}
	latest, err := os.ReadFile(i.path("files", inode))
	if appended, ok := bytes.CutPrefix(latest, synced); ok && rng.IntN(2) == 0 {
		latest = latest[:len(synced)+rng.IntN(len(appended)+1)]
	}
	return latest, err
}

// writeConfig replaces the files in config/ of a store.
func writeConfig(storeDir string, files map[string][]byte) error {
	dir := enginetest.Layout(storeDir).ConfigDir()
	err := os.RemoveAll(dir)
	for name, content := range files {
		err = errors.Join(err, writeFile(filepath.Join(dir, name), content))
	}
	return err
}

// observeConfig makes the syncs in config/ reach c.config. Power can fail at each of them.
func (c *child) observeConfig() (err error) {
	if c.config, err = recordConfig(c.ConfigImageDir, c.Image.StoreDir); err != nil {
		return fmt.Errorf("record config/: %w", err)
	}
	fsutil.ObserveSyncs(func(path string) {
		if !c.config.covers(path) {
			return
		}
		_ = (*c.faultRule.Load())(mmaptest.OpSyncFile, path) // it may block, but fails no such call
		if c.Fault == faultSkipConfigSyncs && filepath.Base(path) == "consumers.json" {
			return
		}
		if err := c.config.recordSync(path); err != nil {
			c.reportViolation("cannot record the sync of %s: %v", path, err)
		}
	})
	return nil
}
