package pressure

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"commitlab/bench/host"
)

// memoryGroup is a memory control group in which others can be created.
type memoryCgroup struct {
	version int    // of control groups, 1 or 2
	home    string // directory of the group that the process is in
	parent  string // directory in which a group for it is created
}

// Names of the files of a group, by version.
var cgroupFiles = map[int]struct{ limit, peak, hits string }{
	1: {"memory.limit_in_bytes", "memory.max_usage_in_bytes", "memory.failcnt"},
	2: {"memory.max", "memory.peak", ""},
}

const cgroupPrefix = "commitlab-"

// confine moves a process to a new group with a limit. Its memory so far stays
// charged to the old one; what it touches from now on, page cache included, is
// charged to the new.
func (g memoryCgroup) confine(pid int, bytes int64) (running, error) {
	g.removeAbandoned()
	r := &confined{memoryCgroup: g, pid: pid, bytes: bytes, dir: filepath.Join(g.parent, cgroupPrefix+strconv.Itoa(pid))}
	if err := os.Mkdir(r.dir, 0o755); err != nil {
		return nil, fmt.Errorf("create a memory control group: %w", err)
	}
	err := writeNumber(filepath.Join(r.dir, cgroupFiles[g.version].limit), bytes)
	if errors.Is(err, os.ErrNotExist) || errors.Is(err, os.ErrPermission) && !exists(filepath.Join(r.dir, cgroupFiles[g.version].limit)) {
		err = fmt.Errorf("%w: groups in %s have no memory controller", errNoCgroup, g.parent)
	}
	if err == nil {
		err = writeNumber(filepath.Join(r.dir, "cgroup.procs"), int64(pid))
	}
	if err != nil {
		return nil, errors.Join(err, os.Remove(r.dir))
	}
	return r, nil
}

// removeAbandoned removes groups of processes that were killed.
func (g memoryCgroup) removeAbandoned() {
	dirs, _ := filepath.Glob(filepath.Join(g.parent, cgroupPrefix+"*"))
	for _, dir := range dirs {
		pid, err := strconv.Atoi(strings.TrimPrefix(filepath.Base(dir), cgroupPrefix))
		if err == nil && !exists(filepath.Join("/proc", strconv.Itoa(pid))) {
			os.Remove(dir) // only works on an empty group, and is tried again next time
		}
	}
}

// hasMemory reports whether groups in dir (version 2) have the memory controller.
func hasMemory(dir string) bool {
	text, err := os.ReadFile(filepath.Join(dir, "cgroup.subtree_control"))
	return err == nil && slices.Contains(strings.Fields(string(text)), "memory")
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// writeNumber writes a number to a file of the kernel, which must exist.
func writeNumber(path string, n int64) (err error) {
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	_, err = f.WriteString(strconv.FormatInt(n, 10))
	return err
}

// readNumber reads a number from such a file; ok is false where there is none.
func readNumber(path string) (n float64, ok bool) {
	text, err := os.ReadFile(path)
	if err != nil {
		return 0, false
	}
	n, err = strconv.ParseFloat(strings.TrimSpace(string(text)), 64)
	return n, err == nil
}

// confined is a process in a group of its own.
type confined struct {
	memoryCgroup
	pid   int
	bytes int64
	dir   string
}

func (r *confined) stop() (Report, error) {
	report := Report{
		Did:    fmt.Sprintf("a memory control group (version %d) with a limit of %s", r.version, host.Size(r.bytes)),
		Values: map[string]float64{"limitBytes": float64(r.bytes), "version": float64(r.version)},
	}
	files := cgroupFiles[r.version]
	if peak, ok := readNumber(filepath.Join(r.dir, files.peak)); ok {
		report.Did += fmt.Sprintf("; at most %s were in use", host.Size(int64(peak)))
		report.Values["mostBytes"] = peak
	}
	if n, ok := readNumber(filepath.Join(r.dir, files.hits)); ok && files.hits != "" {
		report.Did += fmt.Sprintf("; the limit was hit %.0f times", n)
		report.Values["limitHits"] = n
	}
	if err := writeNumber(filepath.Join(r.home, "cgroup.procs"), int64(r.pid)); err != nil {
		return report, fmt.Errorf("go back to the old memory control group: %w", err)
	}
	return report, os.Remove(r.dir)
}
