package torture

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
)

// A directory is the working directory of the crash test. The package comment lists its contents.
type directory string

func (d directory) storePath() string       { return filepath.Join(string(d), "store") }
func (d directory) clonePath() string       { return filepath.Join(string(d), "clone") }
func (d directory) clockPath() string       { return filepath.Join(string(d), "clock") }
func (d directory) configImagePath() string { return filepath.Join(string(d), "config-image") }

// backupDirectory returns the directory whose store is the backup of the last session.
func (d directory) backupDirectory() directory { return directory(filepath.Join(string(d), "backup")) }

// removeImages removes the records of what is synced. All files of the store then count as durable.
func (d directory) removeImages() error {
	return errors.Join(os.RemoveAll(d.syncedImage().SyncedDir), os.RemoveAll(d.configImagePath()))
}

// syncedImage returns the copy of the store's synced data, which determines what survives a
// simulated power failure.
func (d directory) syncedImage() image {
	return image{StoreDir: d.storePath(), SyncedDir: filepath.Join(string(d), "image")}
}

// snapshotPath returns the path of the snapshot taken before the given round of the crash test.
func (d directory) snapshotPath(round int) string {
	return filepath.Join(string(d), "before-"+strconv.Itoa(round))
}

// violationPath returns the path where the store is kept for inspection if it fails the check in
// the given test round.
func (d directory) violationPath(round int) string {
	return filepath.Join(string(d), "violation-"+strconv.Itoa(round))
}

// ErrDirectory means that the crash test cannot use its working directory. The directory cannot be
// created, holds unrelated files, or holds an earlier test that does not match the requested seed
// or round.
var ErrDirectory = errors.New("cannot start the crash test in this directory")

// prepare sets up the working directory for the given round of the crash test, where 0 means the
// next round. It returns the round number and the records verified so far. An earlier test in the
// directory can be continued, or its last round repeated. An empty directory can start at any
// round. If the error is ErrDirectory, nothing was changed.
func (d directory) prepare(seed uint64, round int) (int, *ledger, error) {
	if err := os.MkdirAll(string(d), 0o755); err != nil {
		return 0, nil, fmt.Errorf("%w: %w", ErrDirectory, err)
	}
	entries, err := os.ReadDir(string(d))
	if err != nil {
		return 0, nil, fmt.Errorf("torture: %w", err)
	}
	if len(entries) == 0 {
		round = max(round, 1)
		l := newLedger(seed)
		return round, l, errors.Join(os.Mkdir(d.storePath(), 0o755), d.saveSnapshot(round, l))
	}
	return d.resume(seed, round, d.lastSnapshot(entries))
}

// resume restores the store from the snapshot that an earlier test took before the given round.
// lastRound is the round of the newest snapshot, or 0 if there is none. If round is 0, the newest
// snapshot is used. resume returns the round to run next and the records verified so far.
func (d directory) resume(seed uint64, round, lastRound int) (int, *ledger, error) {
	if round == 0 {
		round = lastRound
	}
	if lastRound == 0 || !exists(d.snapshotPath(round)) {
		return 0, nil, fmt.Errorf("%w: to start at round %d, %s must be empty or hold the snapshot \"before-%d\" from an earlier test",
			ErrDirectory, round, d, round)
	}
	l, err := readLedger(filepath.Join(d.snapshotPath(round), "ledger"))
	switch {
	case err != nil:
		return 0, nil, err
	case l.Seed != seed:
		return 0, nil, fmt.Errorf("%w: the earlier test in %s used seed %d, but seed %d was requested",
			ErrDirectory, d, l.Seed, seed)
	}
	// Restore the store from the snapshot, and discard the snapshot of the following round.
	return round, l, errors.Join(
		os.RemoveAll(d.snapshotPath(round+1)),
		copyTree(filepath.Join(d.snapshotPath(round), "store"), d.storePath()),
	)
}

// lastSnapshot returns the highest round that has a snapshot among the entries of d, or 0.
func (d directory) lastSnapshot(entries []fs.DirEntry) (last int) {
	for _, e := range entries {
		var round int
		if _, err := fmt.Sscanf(e.Name(), "before-%d", &round); err != nil {
			continue // not a snapshot
		}
		// Sscanf also accepts the name of an incomplete snapshot, which ends in ".partial".
		complete := e.Name() == filepath.Base(d.snapshotPath(round))
		if complete {
			last = max(last, round)
		}
	}
	return last
}

// saveSnapshot copies the store and the list of verified records before a test round, so that the
// round can be repeated. Only this snapshot and the previous one are kept.
func (d directory) saveSnapshot(round int, l *ledger) error {
	partial := d.snapshotPath(round) + ".partial" // renamed once it is complete
	err := errors.Join(
		os.RemoveAll(partial),
		os.RemoveAll(d.snapshotPath(round)),
		os.RemoveAll(d.snapshotPath(round-2)),
		os.Mkdir(partial, 0o755),
	)
	if err != nil {
		return fmt.Errorf("torture: %w", err)
	}
	if err := copyTree(d.storePath(), filepath.Join(partial, "store")); err != nil {
		return err
	}
	if err := l.write(filepath.Join(partial, "ledger")); err != nil {
		return err
	}
	return os.Rename(partial, d.snapshotPath(round))
}

// replaceWithClone replaces the store with the files that survived a simulated power failure. All
// of those files are durable, so it also deletes the separate copy of synced data.
func (d directory) replaceWithClone() error {
	return errors.Join(
		os.RemoveAll(d.storePath()),
		d.removeImages(),
		os.Rename(d.clonePath(), d.storePath()),
	)
}

// keepFailedStore moves a store that failed its check to the directory violation-ROUND. It is not
// an error if the store does not exist.
func (d directory) keepFailedStore(round int) error {
	err := errors.Join(os.RemoveAll(d.violationPath(round)), os.Rename(d.storePath(), d.violationPath(round)))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("torture: %w", err)
	}
	return nil
}

// copyTree copies a directory recursively, replacing the destination if it exists.
func copyTree(from, to string) error {
	if err := errors.Join(os.RemoveAll(to), os.CopyFS(to, os.DirFS(from))); err != nil {
		return fmt.Errorf("torture: copy %s to %s: %w", from, to, err)
	}
	return nil
}

// exists reports whether there is a file or directory at path.
func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// fileName returns the name of the commit log or consume queue file that starts at offset.
func fileName(offset int64) string { return fmt.Sprintf("%020d", offset) }

// logFile returns the path of the commit log file that starts at offset.
func logFile(store string, offset int64) string {
	return filepath.Join(store, "commitlog", fileName(offset))
}

// queueEntryBytes is the size of a consume queue entry: log offset, size and tags code.
const queueEntryBytes = 20
