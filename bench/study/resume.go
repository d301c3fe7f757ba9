package study

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"commitlab/bench/host"
	"commitlab/bench/result"
)

// MayGoOn returns an error if runs of the study are missing and would not belong to those that
// it has: they would be made by another build of loadgen, or on a machine or with settings
// that differ. Settings and seeds of the runs are the study's own. It also returns an error
// if a symbolic link leads out of the result.
func CheckResume(dir *result.Dir, program result.Binary, now host.Facts) error {
	if err := checkLinks(dir.Path); err != nil {
		return fmt.Errorf("go on with %s: %w", dir.Path, err)
	}
	s := dir.Study
	if left := len(Remaining(dir)); left == 0 || left == len(s.Order) || s.Program == nil {
		return nil
	}
	if program.SHA256 != s.Program.SHA256 {
		return fmt.Errorf("go on with %s: it was begun by another build of loadgen (SHA-256 %s, this one has %s); use that one, or begin a new study", dir.Path, s.Program.SHA256, program.SHA256)
	}
	var differ []string
	for _, d := range s.Host.Diff(now) {
		differ = append(differ, fmt.Sprintf("%s was %q and is %q", d.Fact, d.A, d.B))
	}
	if len(differ) > 0 {
		return fmt.Errorf("go on with %s: the machine or its settings have changed since it was begun: %s; begin a new study", dir.Path, strings.Join(differ, ", "))
	}
	return nil
}

// checkLinks returns an error for a symbolic link below dir that does not lead to something
// inside it. A study renames, truncates and replaces what it finds in its result, and the
// result may come from somebody else.
//
// Note: the writers take paths, and some are other builds of loadgen, so that one check stands
// before all of them. It does not see a link that is created later.
func checkLinks(dir string) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	return fs.WalkDir(root.FS(), ".", func(name string, e fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) { // a study that is running has removed its store
			return nil
		}
		if err == nil && e.Type() == fs.ModeSymlink {
			if _, err := root.Stat(name); err != nil {
				return fmt.Errorf("the link %s does not lead to a file inside the result (%w); remove it, or put a copy in its place", name, err)
			}
		}
		return err
	})
}

// Left returns the part of the order that is still to be run: all of it if the study has no
// directory yet.
func Remaining(dir *result.Dir) []result.Slot {
	if dir.Path == "" {
		return dir.Study.Order
	}
	return slices.DeleteFunc(slices.Clone(dir.Study.Order), func(slot result.Slot) bool {
		m, err := result.ReadManifest(dir.RunPath(slot.Cell, slot.Block))
		return err == nil && isFinal(m)
	})
}

// stands reports whether a run is not to be repeated.
func isFinal(m result.Manifest) bool {
	return m.Status() != result.Interrupted && m.Status() != result.Unavailable
}
