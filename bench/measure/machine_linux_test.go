package measure

import (
	"os"
	"testing"
	"testing/fstest"
	"time"

	"github.com/prometheus/procfs"
)

// golang/go#33803: a quota stopped the process, and no result showed it. The quota may be that of
// a group above its own, as in a pod or a Slurm job.
func TestThrottlingIsReadWhereTheQuotaIs(t *testing.T) {
	root := t.TempDir()
	if err := os.CopyFS(root, fstest.MapFS{
		"cpu.stat":          {Data: []byte("usage_usec 9\n")},
		"job/cpu.stat":      {Data: []byte("nr_throttled 50\nthrottled_usec 1600000\n")},
		"job/task/cpu.stat": {Data: []byte("throttled_usec 0\n")},
		"cpu/cpu.stat":      {Data: []byte("throttled_time 7\n")},
		"cpu/task/cpu.stat": {Data: []byte("throttled_time 2\n")},
	}); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		group procfs.Cgroup
		want  time.Duration // 0: not counted
	}{
		{procfs.Cgroup{Path: "/job"}, 1600 * time.Millisecond},
		{procfs.Cgroup{Path: "/job/task"}, 1600 * time.Millisecond},
		{procfs.Cgroup{Path: "/"}, 0},
		{procfs.Cgroup{Controllers: []string{"cpu"}, Path: "/task"}, 9},
		{procfs.Cgroup{Controllers: []string{"cpu", "cpuacct"}, Path: "/path/on/the/host"}, 7},
		{procfs.Cgroup{Controllers: []string{"memory"}, Path: "/job"}, 0},
	} {
		if got, ok := groupThrottled(root, c.group); got != c.want || ok != (c.want > 0) {
			t.Errorf("%+v: throttled for %v (counted: %v), want %v", c.group, got, ok, c.want)
		}
	}
}
