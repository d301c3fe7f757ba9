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
	for line := range strings.Lines(string(mounts)) {
		mount, ok := parseCgroupMount(line)
		if !ok {
			continue
		}
		for _, path := range mount.limitFiles(root, string(groups)) {
			limit, err := readNumber(path)
			if err != nil {
				continue
			}
			if file == "" || limit < least {
				least, file = limit, path
			}
		}
	}
	return least, file
}

// A cgroupMount is a mounted cgroup hierarchy that can limit memory.
type cgroupMount struct {
	group      string // the cgroup that appears at the mount point
	point      string
	controller string // see cgroupOf
	limitName  string // name of the file that holds a cgroup's limit
}

// parseCgroupMount parses a line of /proc/self/mountinfo. It returns false for any other mount.
func parseCgroupMount(line string) (cgroupMount, bool) {
	// ID parent device root point options… - type source options
	before, after, _ := strings.Cut(line, " - ")
	place, system := strings.Fields(before), strings.Fields(after)
	if len(place) < 5 || len(system) < 3 {
		return cgroupMount{}, false
	}
	mount := cgroupMount{group: place[3], point: place[4]}
	kind := system[0]
	options := strings.Split(system[2], ",")
	switch {
	case kind == "cgroup2":
		mount.limitName = "memory.max"
	case kind == "cgroup" && slices.Contains(options, "memory"):
		mount.controller = "memory"
		mount.limitName = "memory.limit_in_bytes"
	default:
		return cgroupMount{}, false
	}
	return mount, true
}

// limitFiles returns the limit files of the process's cgroup and its ancestors, innermost first.
// groups is the contents of /proc/self/cgroup.
func (m cgroupMount) limitFiles(root, groups string) (paths []string) {
	top := filepath.Join(root, m.point)
	dir := filepath.Join(top, within(m.group, cgroupOf(groups, m.controller)))
	for {
		paths = append(paths, filepath.Join(dir, m.limitName))
		if len(dir) <= len(top) {
			return paths
		}
		dir = filepath.Dir(dir)
	}
}

// cgroupOf returns the cgroup path for a controller, given the contents of /proc/self/cgroup. An
// empty controller selects the cgroup v2 hierarchy.
func cgroupOf(groups, controller string) string {
	for line := range strings.Lines(groups) {
		_, rest, _ := strings.Cut(strings.TrimSpace(line), ":") // ID:controllers:path
		controllers, path, ok := strings.Cut(rest, ":")
		if ok && slices.Contains(strings.Split(controllers, ","), controller) {
			return path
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
