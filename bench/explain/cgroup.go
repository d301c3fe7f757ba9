package explain

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/prometheus/procfs"
)

// cgroupDirs returns the directory of a process's cgroup for one controller, and then those of its
// visible parents. It takes the controller's name in version 1.
//
// A container sees only its own part of the hierarchy. So this tries the mounts of this process, of
// the init process and of p, and uses those that show the most parents.
func cgroupDirs(p procfs.Proc, controller string) (dirs []string) {
	groups, _ := p.Cgroups() // none if the process has just ended
	for _, viewer := range []int{os.Getpid(), 1, p.PID} {
		root := fmt.Sprintf("/proc/%d/root", viewer)
		mounts, _ := procfs.GetProcMounts(viewer) // none without the permission
		for _, m := range mounts {
			if found := cgroupDirsIn(root, m, groups, controller); len(found) > len(dirs) {
				dirs = found
			}
		}
	}
	return dirs
}

// cgroupDirsIn is like cgroupDirs for one mount below root. groups is from /proc/PID/cgroup.
func cgroupDirsIn(root string, m *procfs.MountInfo, groups []procfs.Cgroup, controller string) (dirs []string) {
	i := slices.IndexFunc(groups, func(g procfs.Cgroup) bool { return slices.Contains(g.Controllers, controller) })
	_, hasController := m.SuperOptions[controller]
	if i < 0 { // version 2 has all controllers that version 1 does not
		i = slices.IndexFunc(groups, func(g procfs.Cgroup) bool { return g.HierarchyID == 0 })
		hasController = m.FSType == "cgroup2"
	}
	if i < 0 || !hasController {
		return nil
	}
	// A path outside of this process's cgroup namespace begins with "/..", which must be kept.
	path, err := filepath.Rel("."+m.Root, "."+groups[i].Path)
	if err != nil || !filepath.IsLocal(path) {
		return nil
	}
	top := filepath.Join(root, m.MountPoint)
	if _, err := os.Stat(filepath.Join(top, path)); err != nil {
		return nil
	}
	for ; path != "."; path = filepath.Dir(path) {
		dirs = append(dirs, filepath.Join(top, path))
	}
	return append(dirs, top)
}

// ioLimit describes the I/O limits of a cgroup and its parents, in the notation of io.max.
func ioLimit(dirs []string) string {
	if len(dirs) == 0 {
		return ""
	}
	var limits []string
	// In version 1, a limit does not apply to child groups.
	for _, kind := range []struct{ file, key string }{
		{"read_bps", "rbps"}, {"write_bps", "wbps"}, {"read_iops", "riops"}, {"write_iops", "wiops"},
	} {
		for line := range strings.Lines(readControl(dirs[0], "blkio.throttle."+kind.file+"_device")) {
			device, value, _ := strings.Cut(strings.TrimSpace(line), " ")
			limits = append(limits, device+" "+kind.key+"="+value)
		}
	}
	isUnlimited := func(word string) bool { return strings.HasSuffix(word, "=max") }
	for _, dir := range dirs {
		for line := range strings.Lines(readControl(dir, "io.max")) {
			limits = append(limits, strings.Join(slices.DeleteFunc(strings.Fields(line), isUnlimited), " "))
		}
	}
	return strings.Join(limits, ", ")
}

// readControl returns the text of a cgroup's file, or "" if it cannot be read.
func readControl(dir, name string) string {
	f, err := openUntrusted(filepath.Join(dir, name))
	if err != nil {
		return ""
	}
	defer f.Close()
	text, _ := io.ReadAll(io.LimitReader(f, 4<<10))
	return string(text)
}

// openUntrusted opens a regular file for reading. The traced process may have put something else
// there, such as a pipe or a link to a device.
func openUntrusted(path string) (*os.File, error) {
	// Merely opening a device can have an effect, so check both before and after.
	if info, err := os.Lstat(path); err == nil && !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a regular file", path)
	}
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	if info, err := f.Stat(); err != nil || !info.Mode().IsRegular() {
		f.Close()
		return nil, fmt.Errorf("%s is not a regular file", path)
	}
	return f, nil
}
