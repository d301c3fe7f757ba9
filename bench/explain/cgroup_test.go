package explain

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/fstest"

	"github.com/prometheus/procfs"
)

func dirWithFiles(t *testing.T, texts map[string]string) string {
	dir, files := t.TempDir(), fstest.MapFS{}
	for name, text := range texts {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}
	if err := os.CopyFS(dir, files); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestCgroupDirs_AreThoseThatAMountShows(t *testing.T) {
	root := dirWithFiles(t, map[string]string{"cg/pod/app/cpu.max": ""})
	for name, c := range map[string]struct{ mountRoot, path, want string }{
		"on the host":                        {"/", "/pod/app", "/cg/pod/app /cg/pod /cg"},
		"in a container":                     {"/pod/app", "/pod/app", "/cg"},
		"in a cgroup namespace":              {"/", "/", "/cg"},
		"the host's mount, from a namespace": {"/../..", "/../../pod", "/cg/pod /cg"},
		"the mount of another namespace":     {"/../app", "/../app", "/cg"},
		"outside the namespace":              {"/", "/../pod", ""},
		"outside the mount":                  {"/other", "/pod", ""},
		"below a parent of unknown name":     {"/../..", "/../pod", ""},
	} {
		mount := &procfs.MountInfo{Root: c.mountRoot, MountPoint: "/cg", FSType: "cgroup2"}
		dirs := cgroupDirsIn(root, mount, []procfs.Cgroup{{Path: c.path}}, "cpu")
		if got := strings.ReplaceAll(strings.Join(dirs, " "), root, ""); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestIOLimit_HasTheLimitsThatApply(t *testing.T) {
	parent := dirWithFiles(t, map[string]string{
		"io.max":                             "8:0 rbps=max wbps=4096 riops=max wiops=max\n",
		"blkio.throttle.write_iops_device":   "8:16 5\n",
		"app/blkio.throttle.read_bps_device": "8:32 1024\n",
	})
	own := filepath.Join(parent, "app")
	if err := syscall.Mkfifo(filepath.Join(own, "io.max"), 0o600); err != nil { // must not block
		t.Fatal(err)
	}
	got := strings.Split(ioLimit([]string{own, parent}), ", ")
	if want := []string{"8:32 rbps=1024", "8:0 wbps=4096"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
