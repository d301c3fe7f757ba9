package pressure

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"syscall"

	"commitlab/bench/host"
	"commitlab/bench/workload"
)

// dirtyLimit is vm.dirty_bytes for one device: the kernel pauses its writers as their dirty
// pages come near the limit. Only a loop device gets one, since the limit of a real disk would
// hold for every process of the machine.
type dirtyLimit struct{ bytes int64 }

func parseDirtyLimit(argument string) (source, error) {
	n, err := workload.ParseBytes(argument)
	if err != nil || n < mib {
		return nil, errors.New("a size of 1 MiB or more, such as 16MiB")
	}
	return dirtyLimit{n}, nil
}

// loopSettings returns the directory with the writeback settings of the loop device that dir
// is on.
func loopSettings(dir string) (string, error) {
	const loopMajor = 7
	var file syscall.Stat_t
	if err := syscall.Stat(dir, &file); err != nil {
		return "", fmt.Errorf("find the device of %s: %w", dir, err)
	}
	major, minor := file.Dev>>8&0xfff, file.Dev&0xff|file.Dev>>12&0xfff00
	if major != loopMajor {
		return "", fmt.Errorf("the store is on device %d:%d, want --dir on a loop device of its own, as scripts/folklore.sh creates one", major, minor)
	}
	return fmt.Sprintf("/sys/class/bdi/%d:%d", major, minor), nil
}

func (p dirtyLimit) missing(env Env) string {
	if _, err := loopSettings(env.Dir); err != nil {
		return fmt.Sprintf("%v; the run will fail", err)
	}
	return ""
}

func (p dirtyLimit) start(_ context.Context, env Env) (running, error) {
	dir, err := loopSettings(env.Dir)
	if err != nil {
		return nil, err
	}
	r := &limitedDevice{dir: dir, before: map[string]int64{}}
	for _, name := range []string{"max_ratio_fine", "strict_limit"} { // the kernel keeps max_bytes as that ratio
		n, ok := readNumber(filepath.Join(dir, name))
		if !ok {
			return nil, fmt.Errorf("%s has no %s, want Linux 6.2 or later", dir, name)
		}
		r.before[name] = int64(n)
	}
	if err := writeNumber(filepath.Join(dir, "max_bytes"), p.bytes); err != nil {
		return nil, fmt.Errorf("%w; it takes root, and a limit below that of the machine", err)
	}
	// Otherwise the limit holds only while the whole machine has many dirty pages.
	return r, writeNumber(filepath.Join(dir, "strict_limit"), 1)
}

// limitedDevice is a device with a dirty limit.
type limitedDevice struct {
	dir    string
	before map[string]int64 // its settings, by file
}

func (r *limitedDevice) stop() (report Report, err error) {
	if limit, ok := readNumber(filepath.Join(r.dir, "max_bytes")); ok {
		report.Did = fmt.Sprintf("loop device %s had a strict limit of %s of dirty pages", filepath.Base(r.dir), host.Size(int64(limit)))
		report.Values = map[string]float64{"limitBytes": limit}
	}
	for name, n := range r.before {
		err = errors.Join(err, writeNumber(filepath.Join(r.dir, name), n))
	}
	return report, err
}
