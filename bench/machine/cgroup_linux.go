package machine

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/prometheus/procfs"

	"commitlab/bench/machine/host"
)

// cgroupParent returns the directory in which this process creates memory cgroups.
func cgroupParent() (string, controller, error) {
	groups, mounts, err := host.OwnCgroups()
	if err != nil {
		return "", controller{}, err
	}
	return cgroupParentOf(groups, mounts)
}

// hasLimits reports whether a cgroup of version 2 limits CPUs, memory or I/O.
func hasLimits(dir string) bool {
	limitFiles := []string{"cpu.max", "cpuset.cpus", "memory.max", "memory.high", "io.max"}
	for _, file := range limitFiles {
		words := host.ReadWords(dir, file)
		if len(words) > 0 && words[0] != "max" {
			return true
		}
	}
	return false
}

// unitHasLimits reports whether this process would escape a limit by moving to a new scope of its
// user.
func unitHasLimits() bool {
	groups, mounts, _ := host.OwnCgroups() // if this fails, no cgroup can be created either
	for _, g := range groups {
		for _, m := range mounts {
			isVersion2 := m.FSType == "cgroup2" && len(g.Controllers) == 0
			if isVersion2 && hasUnsharedLimits(m, g.Path) {
				return true
			}
		}
	}
	return false
}

// hasUnsharedLimits reports whether the cgroup at path or one of its ancestors has limits. It
// leaves out the user's slice and its ancestors, whose limits also apply to a new scope.
func hasUnsharedLimits(mount *procfs.MountInfo, path string) bool {
	userSlice := fmt.Sprintf("/user.slice/user-%d.slice/", os.Getuid())
	for {
		isUserSliceOrAncestor := strings.HasPrefix(userSlice, strings.TrimSuffix(path, "/")+"/")
		if isUserSliceOrAncestor { // true at the root at the latest
			return false
		}
		relPath, err := filepath.Rel(mount.Root, path)
		if err == nil && hasLimits(filepath.Join(mount.MountPoint, relPath)) {
			return true
		}
		path = filepath.Dir(path)
	}
}

// cgroupParentOf returns the directory for new cgroups, given the entries of /proc/self/cgroup and
// the mount table. In version 1, a new cgroup is a child of the current one. In version 2 it is a
// sibling, because only the root cgroup may have both processes and children with the memory
// controller. A sibling would escape the current cgroup's limits, so such limits are an error.
func cgroupParentOf(groups []procfs.Cgroup, mounts []*procfs.MountInfo) (string, controller, error) {
	// An unusable mount only updates failure, because a later one may still be usable.
	failure := errors.New("no cgroup memory controller is mounted")
	for _, g := range groups {
		for _, m := range mounts {
			// A container's mount may show only its own part of the hierarchy.
			relPath, err := filepath.Rel(m.Root, g.Path)
			if err != nil || !filepath.IsLocal(relPath) {
				continue
			}
			_, hasMemory := m.SuperOptions["memory"]
			switch {
			case m.FSType == "cgroup" && hasMemory && slices.Contains(g.Controllers, "memory"):
				return filepath.Join(m.MountPoint, relPath), version1, nil
			// The entry of version 2 lists no controllers.
			case m.FSType == "cgroup2" && len(g.Controllers) == 0:
				parent := filepath.Join(m.MountPoint, filepath.Dir(relPath))
				isRoot := relPath == "." // then the new cgroup is a child, within the limits
				switch {
				case !slices.Contains(host.ReadWords(parent, "cgroup.subtree_control"), "memory"):
					failure = fmt.Errorf("the memory controller is not enabled below %s", parent)
				case !isRoot && hasLimits(filepath.Join(m.MountPoint, relPath)):
					failure = memoryLimitShortfall("the store would escape the limits of this unit",
						"put those on a slice instead")
				default:
					return parent, version2, nil
				}
			}
		}
	}
	return "", controller{}, failure
}
