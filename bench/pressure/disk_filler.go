package pressure

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"

	"commitlab/bench/host"
	"commitlab/engine/fsutil"
)

// diskFiller allocates disk space until a given fraction of the disk is in use.
type diskFiller struct {
	ratio           float64
	dir             string
	files           []*os.File
	taken           int64
	before, reached float64
	notes           []string
}

// maxFillRatio is the highest disk usage that may be requested. Above it, other programs start to
// fail.
const maxFillRatio = 0.95

func parseDiskFiller(argument string) (source, error) {
	percent, ok := strings.CutSuffix(argument, "%")
	n, err := strconv.ParseFloat(percent, 64)
	if err != nil || !ok || !(n >= 1 && n <= 100*maxFillRatio) {
		return nil, fmt.Errorf("a disk usage from 1%% to %.0f%%", 100*maxFillRatio)
	}
	return diskFiller{ratio: n / 100}, nil
}

func (p diskFiller) missing(env Env) string {
	room, need, err := p.room(env.Dir)
	switch {
	case err != nil:
		return err.Error()
	case need == 0:
		return fmt.Sprintf("the disk is already more than %.0f %% full, so no space will be allocated", 100*p.ratio)
	case need > room:
		return fmt.Sprintf("reaching the requested disk usage needs %s, but only %s can be allocated while keeping a reserve of free space", host.Size(need), host.Size(room))
	}
	return ""
}

// room returns how many bytes may be allocated on the disk that holds dir, and how many are needed
// to reach the requested usage.
func (p diskFiller) room(dir string) (room, need int64, err error) {
	usage, err := fsutil.Usage(dir)
	if err != nil {
		return 0, 0, err
	}
	room, need = diskRoom(usage), bytesToRatio(usage, p.ratio)
	name, err := fsutil.FileSystem(dir)
	if err != nil {
		return 0, 0, err
	}
	if name == "tmpfs" || name == "ramfs" { // files there use memory
		m, err := memory()
		if err != nil {
			return 0, 0, err
		}
		room = min(room, memoryRoom(m.available, m.total))
	}
	return room, need, nil
}

// fillerBytes is the maximum size of each filler file, because some file systems limit the file
// size.
const fillerBytes = gib

func (p diskFiller) start(_ context.Context, env Env) (running, error) {
	room, need, err := p.room(env.Dir)
	if err != nil {
		return nil, err
	}
	r := &p
	r.dir = env.Dir
	if need > room {
		r.notes = append(r.notes, fmt.Sprintf("allocated only %s of the required %s, to leave a reserve of free disk space", host.Size(room), host.Size(need)))
	}
	if r.before, err = ratioOf(env.Dir); err != nil {
		return nil, err
	}
	for want := min(need, room); r.taken < want; {
		if err := r.take(min(want-r.taken, fillerBytes)); err != nil {
			return r, err
		}
	}
	r.reached, err = ratioOf(env.Dir)
	return r, err
}

func ratioOf(dir string) (float64, error) {
	usage, err := fsutil.Usage(dir)
	if err != nil {
		return 0, err
	}
	return usage.Ratio()
}

// take allocates n bytes of disk space in a new unlinked file.
func (r *diskFiller) take(n int64) error {
	f, err := unlinkedFile(r.dir)
	if err != nil {
		return err
	}
	r.files = append(r.files, f)
	if err = fsutil.Fallocate(f, n); errors.Is(err, errors.ErrUnsupported) {
		err = fsutil.ZeroFill(f, n, 0)
	}
	r.taken += n
	return err
}

func (r *diskFiller) stop() (Report, error) {
	var errs []error
	for _, f := range r.files {
		errs = append(errs, f.Close())
	}
	return Report{
		Did: fmt.Sprintf("allocated %s, which raised disk usage from %.0f %% to %.0f %% (requested: %.0f %%)",
			host.Size(r.taken), 100*r.before, 100*r.reached, 100*r.ratio),
		Values: map[string]float64{"takenBytes": float64(r.taken), "ratioBefore": r.before, "ratioReached": r.reached},
		Notes:  r.notes,
	}, errors.Join(errs...)
}
