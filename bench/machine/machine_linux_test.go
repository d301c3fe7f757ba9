package machine

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"

	"commitlab/bench/host"
	"commitlab/bench/result"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for start := time.Now(); !holds(); time.Sleep(5 * time.Millisecond) {
		if time.Since(start) > 30*time.Second {
			t.Fatalf("gave up waiting until %s", what)
		}
	}
}

func newCgroup(t *testing.T, limit int64) *Cgroup {
	t.Helper()
	if err := CanLimitMemory(); err != nil {
		t.Skipf("needs a memory cgroup: %v", err)
	}
	c, err := NewCgroup(limit)
	must(t, err)
	t.Cleanup(func() { must(t, c.Remove()) })
	return c
}

// startIn starts a shell command and returns once it has joined a cgroup.
func startIn(t *testing.T, c *Cgroup, command string) *exec.Cmd {
	t.Helper()
	cmd := exec.Command("sh", "-c", `echo $$ >"$0" && echo && `+command, c.ProcsFile())
	out, err := cmd.StdoutPipe()
	must(t, err)
	must(t, cmd.Start())
	_, err = out.Read(make([]byte, 1))
	must(t, err)
	return cmd
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

func TestCgroupParent_IsFoundInV1AndV2(t *testing.T) {
	root := t.TempDir()
	must(t, os.MkdirAll(filepath.Join(root, "slice/limited"), 0o755))
	must(t, os.WriteFile(filepath.Join(root, "slice/limited/cpu.max"), []byte("50000 100000\n"), 0o644))
	must(t, os.WriteFile(filepath.Join(root, "slice/cgroup.subtree_control"), []byte("cpu memory\n"), 0o644))
	mounts := []*procfs.MountInfo{
		{FSType: "cgroup2", Root: "/", MountPoint: root},
		{FSType: "cgroup", Root: "/", MountPoint: "/cg/cpu", SuperOptions: map[string]string{"cpu": ""}},
		{FSType: "cgroup", Root: "/box", MountPoint: "/cg/memory", SuperOptions: map[string]string{"memory": ""}},
	}
	for _, c := range []struct {
		groups []procfs.Cgroup
		parent string // "" for an error
		names  controller
	}{
		{[]procfs.Cgroup{{Path: "/"}, {Controllers: []string{"memory"}, Path: "/box/job"}}, "/cg/memory/job", version1},
		{[]procfs.Cgroup{{Path: "/slice/unit"}}, filepath.Join(root, "slice"), version2},
		{[]procfs.Cgroup{{Path: "/slice/limited"}}, "", controller{}},
		{[]procfs.Cgroup{{Path: "/slice"}}, "", controller{}},
	} {
		parent, names, err := cgroupParentOf(c.groups, mounts)
		if parent != c.parent || names != c.names || (err != nil) != (parent == "") {
			t.Errorf("%+v: got %q, %v, %v; want %q", c.groups, parent, names, err, c.parent)
		}
	}
}

func TestCgroup_KillsOnlyWhatExceedsItsLimit(t *testing.T) {
	tight, roomy := newCgroup(t, 1<<30), newCgroup(t, 1<<30)
	must(t, tight.SetLimit(8<<20))
	const allocate = "dd if=/dev/zero bs=32M count=1 | sleep 60"
	waiting := startIn(t, roomy, allocate)
	eventually(t, "the memory is counted", func() bool {
		n, err := roomy.AnonBytes()
		must(t, err)
		return n >= 30<<20
	})
	err := startIn(t, tight, "exec dd if=/dev/zero of=/dev/null bs=32M count=1").Wait()
	if err == nil || !tight.OOMKilled() || roomy.OOMKilled() {
		t.Errorf("the process ended with %v; killed: %t and %t, want only the first",
			err, tight.OOMKilled(), roomy.OOMKilled())
	}
	must(t, roomy.Remove())
	if err := waiting.Wait(); err == nil || exists(roomy.ProcsFile()) {
		t.Errorf("after Remove the process ended with %v; want it killed and the cgroup gone", err)
	}
}

func TestNewCgroup_RemovesOnlyAbandonedOnes(t *testing.T) {
	used, abandoned := newCgroup(t, 1<<30), newCgroup(t, 1<<30)
	orphan := startIn(t, abandoned, "exec sleep 60")
	abandoned.dir.Close() // as the death of its owner does
	newCgroup(t, 1<<30)
	if exists(abandoned.ProcsFile()) || !exists(used.ProcsFile()) || orphan.Wait() == nil {
		t.Errorf("the abandoned cgroup exists: %t, the used one: %t",
			exists(abandoned.ProcsFile()), exists(used.ProcsFile()))
	}
}

func TestFillCache_FillsTheCgroupWithPagesThatGiveWay(t *testing.T) {
	const limit = 64 << 20
	c, dir := newCgroup(t, limit), t.TempDir()
	if host.VolumeOf(dir).InMemory() {
		t.Skip("files on tmpfs cannot be evicted")
	}
	must(t, c.FillCache(dir, limit))
	if cached, err := c.stat(c.cacheStatKey); err != nil || cached < limit*3/4 {
		t.Errorf("%d bytes are cached (%v), want about %d", cached, err, limit)
	}
	if left, _ := os.ReadDir(dir); len(left) > 0 {
		t.Errorf("the store's directory has the files %v", left)
	}
	must(t, startIn(t, c, "dd if=/dev/zero of=/dev/null bs=32M count=1").Wait())
}

func TestFillCache_ReportsPagesThatDidNotStay(t *testing.T) {
	c := newCgroup(t, 16<<20)
	if err := c.FillCache(t.TempDir(), 64<<20); !errors.As(err, new(result.Shortfall)) {
		t.Errorf("got %v, want a shortfall", err)
	}
}

func TestPressure_ReportsAPageWriterThatDied(t *testing.T) {
	c := newCgroup(t, 1<<30)
	stop, err := Pressure{PageWriteRate: 1e6}.Start(t.TempDir(), c, 0)
	must(t, err)
	must(t, c.Remove())
	if notes, err := stop(); err == nil {
		t.Errorf("got %q, want an error", notes)
	}
}

func TestPressure_EndsWhenItsOwnerIsKilled(t *testing.T) {
	if dir := os.Getenv("PRESSURE_OWNER_DIR"); dir != "" {
		writer, err := startNeighbour(pageWriter, dir, 1e6, 0, nil)
		must(t, err)
		hog, err := startCompetitor(cpuHog, nil, nil)
		must(t, err)
		fmt.Println(writer.cmd.Process.Pid, hog.cmd.Process.Pid)
		time.Sleep(time.Minute)
		runtime.KeepAlive([]*competitor{writer, hog})
	}
	owner := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	owner.Env = append(os.Environ(), "PRESSURE_OWNER_DIR="+t.TempDir())
	out, err := owner.StdoutPipe()
	must(t, err)
	must(t, owner.Start())
	line, err := bufio.NewReader(out).ReadString('\n')
	must(t, err)
	must(t, owner.Process.Kill())
	_ = owner.Wait()
	for word := range strings.FieldsSeq(line) {
		_, err := strconv.Atoi(word)
		must(t, err)
		eventually(t, "process "+word+" has ended", func() bool {
			stat := host.ReadWords("/proc/" + word + "/stat")
			return len(stat) == 0 || stat[2] == "Z"
		})
	}
}

func TestParsePressure_RoundTripsAndRejectsNonsense(t *testing.T) {
	var all []string
	for _, k := range PressureKinds {
		all = append(all, k.Example)
	}
	for _, text := range []string{"", strings.Join(all, ",")} {
		if p, err := ParsePressure(text); err != nil || p.String() != text {
			t.Errorf("%q became %q, %v", text, p, err)
		}
	}
	for _, text := range []string{
		"readers=8", "cpu-hog", "cpu-hog=0", "cpu-hog=1,cpu-hog=2",
		"held-readers=8/0s", "page-writer=200MB", "memory-limit=1MiB", "open-files=3", "stale-cache=1GiB",
	} {
		name, _, _ := strings.Cut(text, "=")
		if _, err := ParsePressure(text); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("%s: got %v, want an error that names it", text, err)
		}
	}
}

func TestMeter_CountsTheStoreAndTheDevice(t *testing.T) {
	dir := t.TempDir()
	meter := NewMeter(dir, nil)
	// The file system may compress zeros.
	store := exec.Command("dd", "if=/dev/urandom", "of="+filepath.Join(dir, "file"), "bs=1M", "count=4", "conv=fsync")
	before := meter.Read(0)
	must(t, store.Start())
	// A process still runs for a moment after it has exited, so ask the kernel before and after the meter.
	var atExit unix.Rusage
	must(t, unix.Waitid(unix.P_PID, store.Process.Pid, new(unix.Siginfo), unix.WEXITED|unix.WNOWAIT, &atExit))
	after := meter.Read(store.Process.Pid)
	must(t, store.Wait())
	u := after.Since(before)
	least := time.Duration(atExit.Utime.Nano()+atExit.Stime.Nano()) - time.Millisecond
	most := store.ProcessState.UserTime() + store.ProcessState.SystemTime() + time.Millisecond
	wrongProcesses := u.StoreCPU <= 0 || u.StoreCPU < least || u.StoreCPU > most || u.GeneratorCPU <= 0
	wrongTotal := !u.Unknown.CPU && u.TotalCPU <= 0
	wrongDisk := !u.Unknown.Disk && u.WrittenBytes < 4<<20
	if wrongProcesses || wrongTotal || wrongDisk {
		t.Errorf("got %+v, want %v to %v of the store's CPU time and 4 MiB written to %q", u, least, most, meter.device)
	}
	if u := meter.Read(store.Process.Pid).Since(after); u.StoreCPU != 0 {
		t.Errorf("a dead store used %v", u.StoreCPU)
	}
}

func TestCounters_IdleTimeRespectsAQuota(t *testing.T) {
	before := Counters{at: time.Now()}
	after := Counters{
		at:        before.at.Add(time.Second),
		total:     result.Usage{IdleCPU: 600 * time.Millisecond},
		quotaCPUs: 0.5,
		quotaUsed: 400 * time.Millisecond,
	}
	if u := after.Since(before); u.TotalCPU != 500*time.Millisecond || u.IdleCPU != 100*time.Millisecond {
		t.Errorf("%v of %v are idle, want 100ms of 500ms", u.IdleCPU, u.TotalCPU)
	}
}

func TestOtherProcessesCPU_IncludesABusyLoop(t *testing.T) {
	loop := exec.Command("sh", "-c", "while :; do :; done")
	must(t, loop.Start())
	defer loop.Wait()
	defer loop.Process.Kill()
	before := OtherProcessesCPU()
	eventually(t, "the CPU time has grown", func() bool { return OtherProcessesCPU()-before > 5*tick })
}

func TestQuiet_NeedsIdleCPUsAnIdleDeviceAndPunctualWakeUps(t *testing.T) {
	calm := result.Usage{Elapsed: time.Second, TotalCPU: 2 * time.Second, IdleCPU: 1900 * time.Millisecond}
	cpu, disk := calm, calm
	cpu.IdleCPU, disk.DeviceBusy = time.Second, time.Second/2
	got := [...]bool{isQuiet(calm, 0), isQuiet(cpu, 0), isQuiet(disk, 0), isQuiet(calm, time.Second/5)}
	if got != [4]bool{true} {
		t.Errorf("got %v, want only the first to be quiet", got)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if WaitQuiet(ctx, t.TempDir(), time.Hour) {
		t.Error("a cancelled wait reports a quiet machine")
	}
}
