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

// CheckResume returns an error if a partly completed study cannot be resumed. The loadgen build,
// the machine and its settings must be unchanged, so that new runs are comparable with the
// completed ones. No symbolic link may point outside the result directory.
func CheckResume(dir *result.Dir, program result.Binary, now host.Facts) error {
	if err := checkLinks(dir.Path); err != nil {
		return fmt.Errorf("cannot resume %s: %w", dir.Path, err)
	}
	s := dir.Study
	if left := len(Remaining(dir)); left == 0 || left == len(s.Order) || s.Program == nil {
		return nil
	}
	if program.SHA256 != s.Program.SHA256 {
		return fmt.Errorf("cannot resume %s: it was started by another build of loadgen (SHA-256 %s, this build has %s); use that build or start a new study", dir.Path, s.Program.SHA256, program.SHA256)
	}
	var differ []string
	for _, d := range s.Host.Diff(now) {
		differ = append(differ, fmt.Sprintf("%s was %q and is %q", d.Fact, d.A, d.B))
	}
	if len(differ) > 0 {
		return fmt.Errorf("cannot resume %s: the machine or its settings have changed since the study started: %s; start a new study", dir.Path, strings.Join(differ, ", "))
	}
	return nil
}

// checkLinks returns an error if a symbolic link under dir does not resolve to a file inside dir. A
// study renames, truncates and replaces files in its result directory, which may come from an
// untrusted source.
//
// The check is done once, up front, because the code that writes results takes plain paths and may
// be another build of loadgen. Links created later are not detected.
func checkLinks(dir string) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	return fs.WalkDir(root.FS(), ".", func(name string, e fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) { // a running study has just removed its store
			return nil
		}
		if err == nil && e.Type() == fs.ModeSymlink {
			if _, err := root.Stat(name); err != nil {
				return fmt.Errorf("the symbolic link %s does not point to a file inside the result directory (%w); remove the link or replace it with a copy", name, err)
			}
		}
		return err
	})
}

// Remaining returns the planned benchmark runs of a study that have not been completed, in order.
// If the study has no directory yet, it returns all of them.
func Remaining(dir *result.Dir) []result.Slot {
	if dir.Path == "" {
		return dir.Study.Order
	}
	return slices.DeleteFunc(slices.Clone(dir.Study.Order), func(slot result.Slot) bool {
		m, err := result.ReadManifest(dir.RunPath(slot.Cell, slot.Block))
		return err == nil && isFinal(m)
	})
}

// isFinal reports whether a run is kept when its study is resumed, rather than repeated.
func isFinal(m result.Manifest) bool {
	return m.Status() != result.Interrupted && m.Status() != result.Unavailable
}
