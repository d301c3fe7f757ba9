package torture

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
)

// A directory holds the files of a run; see the package comment.
type directory string

func (d directory) store() string { return filepath.Join(string(d), "store") }
func (d directory) clone() string { return filepath.Join(string(d), "clone") }

// image is that of the store in the round under way.
func (d directory) image() image {
	return image{Store: d.store(), Dir: filepath.Join(string(d), "image")}
}

// before has store and ledger as they were before a round.
func (d directory) before(round int) string {
	return filepath.Join(string(d), "before-"+strconv.Itoa(round))
}

// violation is the store as it was when a check failed.
func (d directory) violation(round int) string {
	return filepath.Join(string(d), "violation-"+strconv.Itoa(round))
}

// ErrDirectory: a run cannot start in a directory as asked.
var ErrDirectory = errors.New("cannot start in this directory")

// start prepares the directory for a round, 0 for the next one, and returns its number and
// the ledger before it: the next round, the last one again, or any in an empty directory. In
// case of ErrDirectory nothing was changed.
func (d directory) start(seed uint64, round int) (int, *ledger, error) {
	if err := os.MkdirAll(string(d), 0o755); err != nil {
		return 0, nil, fmt.Errorf("%w: %w", ErrDirectory, err)
	}
	entries, err := os.ReadDir(string(d))
	if err != nil {
		return 0, nil, fmt.Errorf("torture: %w", err)
	}
	if len(entries) == 0 {
		round, l := max(round, 1), newLedger(seed)
		return round, l, errors.Join(os.Mkdir(d.store(), 0o755), d.keep(round, l))
	}
	last := 0
	for _, e := range entries {
		var n int
		if _, err := fmt.Sscanf(e.Name(), "before-%d", &n); err == nil && e.Name() == filepath.Base(d.before(n)) {
			last = max(last, n)
		}
	}
	if round == 0 {
		round = last
	}
	if last == 0 || !exists(d.before(round)) {
		return 0, nil, fmt.Errorf("%w: start round %d in %s: it is not empty and has no before-%d of an earlier run", ErrDirectory, round, d, round)
	}
	l, err := readLedger(filepath.Join(d.before(round), "ledger"))
	switch {
	case err != nil:
		return 0, nil, err
	case l.Seed != seed:
		return 0, nil, fmt.Errorf("%w: the run in %s has seed %d, not %d", ErrDirectory, d, l.Seed, seed)
	}
	return round, l, errors.Join(os.RemoveAll(d.before(round+1)), copyTree(filepath.Join(d.before(round), "store"), d.store()))
}

// keep copies the store before a round, with the ledger, so that it can be repeated. Of
// other rounds only the one before is kept.
func (d directory) keep(round int, l *ledger) error {
	partial := string(d.before(round)) + ".partial"
	err := errors.Join(os.RemoveAll(partial), os.RemoveAll(d.before(round)), os.RemoveAll(d.before(round-2)), os.Mkdir(partial, 0o755))
	if err != nil {
		return fmt.Errorf("torture: %w", err)
	}
	if err := errors.Join(copyTree(d.store(), filepath.Join(partial, "store")), l.write(filepath.Join(partial, "ledger"))); err != nil {
		return err
	}
	return os.Rename(partial, d.before(round))
}

// swap replaces the store by what a power cut left. All of that is durable.
func (d directory) swap() error {
	return errors.Join(os.RemoveAll(d.store()), os.RemoveAll(d.image().Dir), os.Rename(d.clone(), d.store()))
}

// setAside keeps the store in which a check failed.
func (d directory) setAside(round int) error {
	err := errors.Join(os.RemoveAll(d.violation(round)), os.Rename(d.store(), d.violation(round)))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("torture: %w", err)
	}
	return nil
}

// copyTree replaces to by a copy of from.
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
