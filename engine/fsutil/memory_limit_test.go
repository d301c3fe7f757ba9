package fsutil

import (
	"os"
	"path/filepath"
	"testing"
)

// These are lines of /proc/self/mountinfo.
const (
	v1    = "36 32 0:33 / /sys/fs/cgroup/memory rw,relatime shared:9 - cgroup cgroup rw,memory\n"
	v2    = "42 32 0:39 / /sys/fs/cgroup rw,relatime - cgroup2 cgroup2 rw\n"
	inner = "36 32 0:33 /docker/abc /sys/fs/cgroup/memory ro - cgroup cgroup rw,memory\n"
)

// cgroupTree returns a root directory with the given process's cgroups, mounts and cgroup files.
func cgroupTree(t *testing.T, groups, mounts string, files map[string]string) (root string) {
	root = t.TempDir()
	write := func(path, text string) {
		path = filepath.Join(root, path)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	write("proc/self/cgroup", groups)
	write("proc/self/mountinfo", mounts)
	for path, text := range files {
		write(filepath.Join("sys/fs/cgroup", path), text+"\n")
	}
	return root
}

// In apache/rocketmq-operator PR 210, a small container was sized from the host's memory. The
// lowest limit applies, in cgroup v1 or v2, including the limits of parent cgroups.
func TestMemoryLimit_UsesTheLowestCgroupLimit(t *testing.T) {
	for name, c := range map[string]struct {
		groups, mounts string
		files          map[string]string
		want           int64
		file           string
	}{
		"none": {"0::/\n", v2, nil, 0, ""},
		"version 2, parent": {
			"0::/pod/app\n", v2,
			map[string]string{"pod/app/memory.max": "max", "pod/memory.max": "1073741824"},
			1 << 30, "pod/memory.max",
		},
		"version 2, own": {
			"0::/pod/app\n", v2,
			map[string]string{"pod/app/memory.max": "1048576", "pod/memory.max": "1073741824"},
			1 << 20, "pod/app/memory.max",
		},
		"version 1": {
			"5:cpu:/\n4:memory:/pod\n0::/\n", v1,
			map[string]string{
				"memory/pod/memory.limit_in_bytes": "1073741824",
				"memory/memory.limit_in_bytes":     "9223372036854771712",
			},
			1 << 30, "memory/pod/memory.limit_in_bytes",
		},
		"version 1 in a container": {
			"4:memory:/docker/abc\n", inner,
			map[string]string{"memory/memory.limit_in_bytes": "1073741824"}, 1 << 30, "memory/memory.limit_in_bytes",
		},
		"version 2, memory.high": {
			"0::/pod/app\n", v2,
			map[string]string{"pod/app/memory.max": "1073741824", "pod/app/memory.high": "max", "pod/memory.high": "1048576"},
			1 << 20, "pod/memory.high",
		},
		"version 1, hidden parent": {
			"4:memory:/docker/abc\n", inner,
			map[string]string{
				"memory/memory.limit_in_bytes": "9223372036854771712",
				"memory/memory.stat":           "cache 0\nhierarchical_memory_limit 1048576\nhierarchical_memsw_limit 9",
			},
			1 << 20, "memory/memory.stat",
		},
		"escaped mount point": {
			"0::/app\n", `42 32 0:39 / /sys/fs/cgroup/a\040b rw - cgroup2 cgroup2 rw`,
			map[string]string{"a b/app/memory.max": "1048576"}, 1 << 20, "a b/app/memory.max",
		},
		"escaped cgroup at the mount point": {
			`0::/a\x2db.scope/app`, `42 32 0:39 /a\134x2db.scope /sys/fs/cgroup rw - cgroup2 cgroup2 rw`,
			map[string]string{"app/memory.max": "1048576"}, 1 << 20, "app/memory.max",
		},
		"outside the mounted cgroup": {
			"4:memory:/other\n", inner,
			map[string]string{"memory/memory.limit_in_bytes": "1073741824"}, 1 << 30, "memory/memory.limit_in_bytes",
		},
	} {
		root := cgroupTree(t, c.groups, c.mounts, c.files)
		want := c.file
		if want != "" {
			want = filepath.Join(root, "sys/fs/cgroup", want)
		}
		if got := cgroupMemoryLimit(root); got.Bytes != c.want || got.File != want {
			t.Errorf("%s: %+v, want %d by %s", name, got, c.want, want)
		}
	}
}

// A process that sizes itself by the machine's free memory gets killed in a smaller container
// (apache/rocketmq-docker#93).
func TestMemoryLimit_CountsThePageCacheAsAvailable(t *testing.T) {
	for name, root := range map[string]string{
		"version 2": cgroupTree(t, "0::/a/b\n", v2, map[string]string{
			"memory.max": "max", "a/memory.max": "1000", "a/memory.current": "700",
			"a/memory.stat":  "anon 400\ninactive_file 200\nactive_file 100",
			"a/b/memory.max": "900", "a/b/memory.current": "100",
		}),
		"version 1": cgroupTree(t, "4:memory:/\n", v1, map[string]string{
			"memory/memory.limit_in_bytes": "900", "memory/memory.usage_in_bytes": "500",
			"memory/memory.stat": "inactive_file 1\ntotal_inactive_file 200\ntotal_active_file 0",
		}),
	} {
		if got := cgroupMemoryLimit(root); got.Bytes != 900 || got.AvailableBytes != 600 {
			t.Errorf("%s: %+v; want a limit of 900 with room for 600", name, got)
		}
	}
}
