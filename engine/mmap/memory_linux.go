package mmap

import (
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// Memory returns the number of bytes of memory available to this process, or 0 if that is unknown.
// limit is the source of the value: "machine" for physical memory, or the path of the cgroup file
// with the lowest limit.
func Memory() (bytes int64, limit string) {
	var info unix.Sysinfo_t
	if err := unix.Sysinfo(&info); err != nil {
		return 0, "unknown"
	}
	bytes = int64(info.Totalram) * int64(info.Unit)
	if group, file := cgroupMemory("/"); file != "" && group < bytes {
		return group, file
	}
	return bytes, "machine"
}

// FreeMemory returns a function that reports how many more bytes this process and its page cache
// can use before the kernel has to reclaim memory. The function returns 0 if that is unknown.
func FreeMemory() func() int64 {
	_, limitFile := cgroupMemory("/")
	return func() int64 {
		var info unix.Sysinfo_t
		if err := unix.Sysinfo(&info); err != nil {
			return 0
		}
		return min(int64(info.Freeram)*int64(info.Unit), cgroupFree(limitFile))
	}
}

// cgroupFree returns the unused part of the limit in the given cgroup file, which may be "".
func cgroupFree(limitFile string) int64 {
	limit, err := readNumber(limitFile)
	if err != nil {
		return math.MaxInt64
	}
	dir, name := filepath.Split(limitFile)
	usage := "memory.current"
	if name != "memory.max" {
		usage = "memory.usage_in_bytes"
	}
	used, err := readNumber(dir + usage)
	if err != nil {
		return 0
	}
	return max(limit-used, 0)
}

func readNumber(path string) (int64, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return 0, err
	}
	return strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
}

// cgroupMemory returns the lowest memory limit among this process's cgroups (v1 and v2) and their
// ancestors. It also returns the path of the file that sets the limit, or "" if there is no limit.
// The parameter "root" is the directory that contains /proc and /sys.
func cgroupMemory(root string) (least int64, file string) {
	groups, _ := os.ReadFile(filepath.Join(root, "proc/self/cgroup"))
	mounts, _ := os.ReadFile(filepath.Join(root, "proc/self/mountinfo"))
	for mount := range strings.Lines(string(mounts)) {
		place, system, _ := strings.Cut(mount, " - ")
		from, kind := strings.Fields(place), strings.Fields(system)
		if len(from) < 5 || len(kind) < 3 {
			continue
		}
		controller, name := "", "memory.max"
		if kind[0] == "cgroup" && slices.Contains(strings.Split(kind[2], ","), "memory") {
			controller, name = "memory", "memory.limit_in_bytes"
		} else if kind[0] != "cgroup2" {
			continue
		}
		top := filepath.Join(root, from[4])
		for dir := filepath.Join(top, within(from[3], cgroupOf(string(groups), controller))); ; dir = filepath.Dir(dir) {
			if n, err := readNumber(filepath.Join(dir, name)); err == nil && (file == "" || n < least) {
				least, file = n, filepath.Join(dir, name)
			}
			if len(dir) <= len(top) {
				break
			}
		}
	}
	return least, file
}

// cgroupOf returns the cgroup path for a controller, given the contents of /proc/self/cgroup. An
// empty controller selects the cgroup v2 hierarchy.
func cgroupOf(groups, controller string) string {
	for line := range strings.Lines(groups) {
		if f := strings.SplitN(strings.TrimSpace(line), ":", 3); len(f) == 3 && slices.Contains(strings.Split(f[1], ","), controller) {
			return f[2]
		}
	}
	return "/"
}

// within returns the path of a cgroup relative to the root of the mounted cgroup file system. In a
// container, the process's cgroup may appear to lie outside the mount. The root of the mount is
// then the process's own cgroup.
func within(mounted, group string) string {
	if rel, err := filepath.Rel(mounted, group); err == nil && filepath.IsLocal(rel) {
		return rel
	}
	return "."
}
