package segment

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"

	"commitlab/engine/fsutil/dirtest"
	"commitlab/engine/internal/optional"
	"commitlab/engine/mmap"
)

// watchSize returns a descriptor that shows the size of f. It cannot read, so it does not prevent a
// truncation.
func watchSize(t *testing.T, f *File) *os.File {
	t.Helper()
	dirtest.SkipWithoutLeases(t, f.dir())
	witness, err := os.OpenFile(f.Path(), unix.O_PATH, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { witness.Close() })
	return witness
}

// The reaper truncates a large deleted file, but not one that still has another name.
func TestReaper_ShrinksOnlyFilesWithoutAName(t *testing.T) {
	const size = maxBytesFreedAtOnce + pageBytes
	for name, c := range map[string]struct {
		link func(path, other string) error
		left int64
	}{
		"no other name": {func(_, _ string) error { return nil }, 0},
		"hard link":     {os.Link, size},
		"symbolic link": {func(path, other string) error {
			if err := os.Rename(path, other); err != nil {
				return err
			}
			return os.Symlink(other, path)
		}, size},
	} {
		t.Run(name, func(t *testing.T) {
			d := newDestroying(t, DestroyBackground)
			d.FileBytes, d.Allocate, d.Mapper, d.Disk = size, Sparse, mmap.OS, OSDisk{}
			d.Reaper.opt.Gradual = true
			f := newFileAt(t, d.Options, 0)
			witness := watchSize(t, f)
			if err := c.link(f.Path(), filepath.Join(t.TempDir(), "other")); err != nil {
				t.Fatal(err)
			}
			if _, err := f.Destroy(); err != nil {
				t.Fatal(err)
			}
			d.run(t)
			if gone, err := f.Destroy(); !gone || err != nil {
				t.Errorf("gone %v, %v", gone, err)
			}
			info, err := witness.Stat()
			if err != nil {
				t.Fatal(err)
			}
			if info.Size() != c.left {
				t.Errorf("%d bytes are left, want %d", info.Size(), c.left)
			}
		})
	}
}

// A retention pass deletes several files, and each of them is freed in pieces. A file that is freed
// at once keeps its size.
func TestReaper_ShrinksEveryFileOfAPassUnlessHurried(t *testing.T) {
	const size = maxBytesFreedAtOnce + pageBytes
	for hurry, want := range map[bool]int64{false: 0, true: size} {
		d := newDestroying(t, DestroyBackground)
		d.FileBytes, d.Allocate, d.Mapper, d.Disk = size, Sparse, mmap.OS, OSDisk{}
		d.Reaper.opt.Gradual = true
		var witnesses []*os.File
		for i := range int64(2) {
			f := newFileAt(t, d.Options, i*size)
			witness := watchSize(t, f)
			witnesses = append(witnesses, witness)
			if _, err := f.Destroy(); err != nil {
				t.Fatal(err)
			}
		}
		if hurry {
			d.Reaper.StopPacing()
		}
		d.run(t)
		for i, witness := range witnesses {
			if info, err := witness.Stat(); err != nil || info.Size() != want {
				t.Errorf("hurry %v, file %d: got %v, %v; want %d bytes", hurry, i, info, err, want)
			}
		}
	}
}

func TestReaper_ReportsThePausesOfAGradualTruncation(t *testing.T) {
	for _, gradual := range []bool{false, true} {
		d := newDestroying(t, DestroyBackground)
		d.FileBytes = maxBytesFreedAtOnce + pageBytes
		d.Allocate = Sparse
		d.Mapper = mmap.OS
		d.Disk = OSDisk{}
		d.Reaper.opt.Gradual = gradual
		f := newFileAt(t, d.Options, 0)
		dirtest.SkipWithoutLeases(t, f.dir())
		if _, err := f.Destroy(); err != nil {
			t.Fatal(err)
		}
		d.run(t)
		for _, step := range d.steps {
			pauses := gradual && step.Name == PhaseClose
			if (step.Paused > 0) != pauses || step.Paused > step.Duration {
				t.Errorf("gradual %v: the step %s paused for %v of %v", gradual, step.Name, step.Paused, step.Duration)
			}
		}
	}
}

// The kernel grants a lease only to the owner of a file, or to a thread with CAP_LEASE.
func TestReaper_ReportsThatAnotherUsersFileIsFreedAtOnce(t *testing.T) {
	d := newDestroying(t, DestroyBackground)
	d.FileBytes, d.Allocate, d.Mapper, d.Disk = maxBytesFreedAtOnce+pageBytes, Sparse, mmap.OS, OSDisk{}
	d.Reaper.opt.Gradual = true
	f := newFileAt(t, d.Options, 0)
	dirtest.SkipWithoutLeases(t, f.dir())
	if err := os.Chown(f.Path(), os.Getuid()+1, -1); err != nil {
		t.Skipf("needs the right to give a file to another user: %v", err)
	}
	runtime.LockOSThread() // never unlocked, so that the thread ends with the test
	header, capabilities := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, [2]unix.CapUserData{}
	if err := unix.Capget(&header, &capabilities[0]); err != nil {
		t.Fatal(err)
	}
	capabilities[0].Effective &^= 1 << unix.CAP_LEASE
	if err := unix.Capset(&header, &capabilities[0]); err != nil {
		t.Fatal(err)
	}
	if _, err := f.Destroy(); err != nil {
		t.Fatal(err)
	}
	d.run(t)
	if got := d.OptionalCalls.Effects()[optional.PacedDeletion]; got.Failed != 1 || !errors.Is(got.Err, os.ErrPermission) {
		t.Errorf("got %+v, want one check that failed for lack of permission", got)
	}
}
