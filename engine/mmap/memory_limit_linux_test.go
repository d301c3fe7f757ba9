package mmap

import (
	"os"
	"path/filepath"
	"testing"
)

// In apache/rocketmq-operator PR 210, a small container was sized from the host's memory. The
// lowest limit applies, in cgroup v1 or v2, including the limits of parent cgroups.
func TestMemory_UsesTheLowestCgroupLimit(t *testing.T) {
	const (
		v1    = "36 32 0:33 / /sys/fs/cgroup/memory rw,relatime shared:9 - cgroup cgroup rw,memory\n"
		v2    = "42 32 0:39 / /sys/fs/cgroup rw,relatime - cgroup2 cgroup2 rw\n"
		inner = "36 32 0:33 /docker/abc /sys/fs/cgroup/memory ro - cgroup cgroup rw,memory\n"
	)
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
		"outside the mounted cgroup": {
			"4:memory:/other\n", inner,
			map[string]string{"memory/memory.limit_in_bytes": "1073741824"}, 1 << 30, "memory/memory.limit_in_bytes",
		},
	} {
		root := t.TempDir()
		write := func(path, text string) {
			path = filepath.Join(root, path)
			if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		write("proc/self/cgroup", c.groups)
		write("proc/self/mountinfo", c.mounts)
		for path, text := range c.files {
			write(filepath.Join("sys/fs/cgroup", path), text+"\n")
		}
		want := c.file
		if want != "" {
			want = filepath.Join(root, "sys/fs/cgroup", want)
		}
		if got, file := cgroupMemory(root); got != c.want || file != want {
			t.Errorf("%s: %d by %s, want %d by %s", name, got, file, c.want, want)
		}
	}
	if bytes, limit := Memory(); bytes <= 0 || limit == "" {
		t.Errorf("this process: %d by %q", bytes, limit)
	}
}
