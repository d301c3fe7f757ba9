package segment

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"commitlab/engine/mmap"
)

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
			d.FileBytes, d.Allocate, d.Populate, d.Mapper, d.Disk = size, Sparse, PopulateNone, mmap.OS, OSDisk{}
			d.Reaper.opt.Gradual = true
			f := newFileAt(t, d.Options, 0)
			witness, err := os.Open(f.Path())
			if err != nil {
				t.Fatal(err)
			}
			defer witness.Close()
			if err := c.link(f.Path(), filepath.Join(t.TempDir(), "other")); err != nil {
				t.Fatal(err)
			}
			if _, err := f.Destroy(start, UnlimitedGrace); err != nil {
				t.Fatal(err)
			}
			d.run(t)
			if gone, err := f.Destroy(start, UnlimitedGrace); !gone || err != nil {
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
// at once keeps its size for a process that still has it open.
func TestReaper_ShrinksEveryFileOfAPassUnlessHurried(t *testing.T) {
	const size = maxBytesFreedAtOnce + pageBytes
	for hurry, want := range map[bool]int64{false: 0, true: size} {
		d := newDestroying(t, DestroyBackground)
		d.FileBytes, d.Allocate, d.Populate, d.Mapper, d.Disk = size, Sparse, PopulateNone, mmap.OS, OSDisk{}
		d.Reaper.opt.Gradual = true
		var witnesses []*os.File
		for i := range int64(2) {
			f := newFileAt(t, d.Options, i*size)
			witness, err := os.Open(f.Path())
			if err != nil {
				t.Fatal(err)
			}
			defer witness.Close()
			witnesses = append(witnesses, witness)
			if _, err := f.Destroy(start, UnlimitedGrace); err != nil {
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
		d.Populate = PopulateNone
		d.Mapper = mmap.OS
		d.Disk = OSDisk{}
		d.Reaper.opt.Gradual = gradual
		if _, err := newFileAt(t, d.Options, 0).Destroy(start, UnlimitedGrace); err != nil {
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

func TestPacing_FollowsTheCostAndTheLeastRate(t *testing.T) {
	for _, cost := range []time.Duration{0, time.Microsecond, time.Millisecond, time.Second} {
		last := pauseAfter(minPieceBytes, cost, 0)
		if last != maxPauseFactor*cost {
			t.Errorf("cost %v: the pause is %v without urgency", cost, last)
		}
		for rate := 1e3; rate < 1e13; rate *= 1.1 {
			piece := pieceBytes(1<<30, rate)
			pause := pauseAfter(piece, cost, rate)
			tooSlow := pause > 0 && float64(piece)/(cost+pause).Seconds() < 0.999*rate
			if pause > last+time.Microsecond || tooSlow {
				t.Fatalf("cost %v, rate %g: the pause after %d bytes is %v, and was %v", cost, rate, piece, pause, last)
			}
			last = pause
		}
	}
}
