//go:build linux

package explain_test

import (
	"context"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"commitlab/bench/explain"
	"commitlab/bench/machine"
	"commitlab/bench/machine/disk"
)

var runKnownCauses = flag.Bool("known-causes", false, "trace programs that suffer known causes; needs root")

// A knownCause is a program, and the conditions under which it suffers one cause.
type knownCause struct {
	want    explain.Cause
	program program
	dir     func(*testing.T) string  // makes the working directory; optional
	disturb func(*testing.T, *child) // acts on the prepared program until the test ends; optional
	untimed bool                     // the program cannot tell its stalls from its work
}

var knownCauses = map[string]knownCause{
	"mapped-read-ext4": {want: explain.FaultRead, program: readColdMapping, dir: slowExt4},
	"mapped-read-xfs":  {want: explain.FaultRead, program: readColdMapping, dir: slowXFS},
	"fsync-ext4":       {want: explain.Sync, program: appendAndSync, dir: slowExt4},
	"fsync-xfs":        {want: explain.Sync, program: appendAndSync, dir: slowXFS},
	"msync":            {want: explain.Sync, program: syncMapping, dir: slowExt4},
	"cpu":              {want: explain.NoCPU, program: spin, disturb: competeForCPU},
	"reclaim":          {want: explain.Reclaim, program: readHoles, dir: slowExt4, disturb: limitMemory, untimed: true},
	"pread":            {want: explain.Read, program: readColdFile, dir: slowExt4},
	"direct-write":     {want: explain.Write, program: writeDirectly, dir: slowExt4},
	"journal-ext4":     {want: explain.Journal, program: changeInode, dir: slowExt4, disturb: commitJournal},
	"journal-xfs":      {want: explain.Journal, program: allocateDurably, dir: slowXFS},
	"writeback":        {want: explain.Writeback, program: truncateDuringWriteback, dir: slowExt4},
	"dirty-pages":      {want: explain.DirtyThrottle, program: appendPages, dir: slowExt4, disturb: limitDirtyPages},
	"mmap-lock":        {want: explain.MmapLock, program: protectDuringPopulate},
	"discard":          {want: explain.Discard, program: freeBlocks, dir: slowDiscards},
	"frozen":           {want: explain.FileLock, program: changeInode, dir: slowExt4, disturb: freeze},
	"sigstop":          {want: explain.Signal, program: spin, disturb: stopAndContinue},
}

func TestKnownCauses_AreNamedFirstWithTheMeasuredTime(t *testing.T) {
	needKnownCauses(t)
	for _, name := range slices.Sorted(maps.Keys(knownCauses)) {
		t.Run(name, func(t *testing.T) {
			known := knownCauses[name]
			var dir string
			if known.dir != nil {
				dir = known.dir(t)
			}
			c := startProgram(t, dir, "suffer", name)
			if known.disturb != nil {
				known.disturb(t, c)
			}
			var measured time.Duration
			e := trace(t, c.pid, func() { measured = c.run(t) })
			t.Logf("the program measured %v", measured)

			operation := victim
			if known.want == explain.Signal {
				operation = explain.Machine // it stops all threads
			}
			first, stolen := firstCause(e, operation)
			if first.Cause != known.want {
				t.Fatalf("the first cause is %q, want %q", first.Cause, known.want)
			}
			agrees := first.Total >= (measured-stolen)*3/4 && first.Total <= measured*5/4
			if !known.untimed && !agrees {
				t.Errorf("the total is %v, want %v within 25%%", first.Total, measured)
			}
		})
	}
}

// firstCause returns an operation's first total. It sets the hypervisor's time apart, because a test
// cannot prevent that cause.
func firstCause(e *explain.Explanation, operation string) (first explain.Total, stolen time.Duration) {
	for _, total := range e.Totals {
		switch {
		case total.Operation != operation:
		case total.Cause == explain.Hypervisor:
			stolen = total.Total
		case first.Cause == "":
			first = total
		}
	}
	return first, stolen
}

// A process that wakes up on a busy machine does wait for a CPU, but not for as long as it sleeps.
func TestKnownCauses_SleepIsNoStall(t *testing.T) {
	needKnownCauses(t)
	c := startProgram(t, "", "sleep")
	var slept time.Duration
	e := trace(t, c.pid, func() { slept = c.run(t) })
	for _, total := range e.Totals {
		busyMachine := total.Cause == explain.NoCPU || total.Cause == explain.Hypervisor
		if !busyMachine || total.Total > slept/4 {
			t.Errorf("got %+v in %v of sleep", total, slept)
		}
	}
}

func needKnownCauses(t *testing.T) {
	if !*runKnownCauses {
		t.Skip("needs -known-causes")
	}
	succeed(t, explain.Check())
}

func succeed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// trace explains a process during a call.
func trace(t *testing.T, pid int, during func()) *explain.Explanation {
	watcher, err := explain.Attach(pid, explain.Threshold)
	succeed(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	explained := make(chan *explain.Explanation, 1)
	go func() { explained <- watcher.Wait(ctx) }()
	during()
	cancel()
	e := <-explained
	for _, total := range e.Totals {
		t.Logf("%+v", total)
	}
	if e.LostEvents > 0 {
		t.Logf("%d events were lost", e.LostEvents)
	}
	return e
}

// A child is a process with a prepared program. It is killed when the test ends.
type child struct {
	pid    int // also the ID of the victim thread
	dir    string
	input  io.Writer
	output io.Reader
}

func startProgram(t *testing.T, dir string, args ...string) *child {
	self, err := os.Executable()
	succeed(t, err)
	// With a real-time priority, other work on the machine does not become a second cause.
	return startChild(t, dir, exec.Command("chrt", append([]string{"--rr", "1", self}, args...)...))
}

// startChild starts cmd in dir, and waits until it is prepared.
func startChild(t *testing.T, dir string, cmd *exec.Cmd) *child {
	c := &child{dir: dir}
	cmd.Dir = dir
	var err error
	c.input, err = cmd.StdinPipe()
	succeed(t, err)
	c.output, err = cmd.StdoutPipe()
	succeed(t, err)
	c.pid = startProcess(t, cmd)
	_, err = fmt.Fscanln(c.output, new(string))
	succeed(t, err)
	return c
}

// run runs the program, and returns the time of its slow steps.
func (c *child) run(t *testing.T) time.Duration {
	_, err := fmt.Fprintln(c.input)
	succeed(t, err)
	var stalled time.Duration
	_, err = fmt.Fscanln(c.output, &stalled)
	succeed(t, err)
	return stalled
}

// startProcess returns the ID of a new process, which is killed when the test ends.
func startProcess(t *testing.T, cmd *exec.Cmd) int {
	cmd.Stderr = os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	succeed(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Process.Kill() // it may have ended
		_ = cmd.Wait()         // reports the signal
	})
	return cmd.Process.Pid
}

func execute(t *testing.T, name string, args ...string) {
	output, err := exec.Command(name, args...).CombinedOutput()
	if err != nil {
		t.Errorf("%s %q: %v: %s", name, args, err, output)
	}
}

// repeat calls action in the background until the test ends.
func repeat(t *testing.T, action func()) {
	var running sync.WaitGroup
	running.Go(func() {
		for t.Context().Err() == nil && !t.Failed() {
			action()
		}
	})
	t.Cleanup(running.Wait)
}

func slowExt4(t *testing.T) string { return slowDisk(t, "ext4") }
func slowXFS(t *testing.T) string  { return slowDisk(t, "xfs") }

// slowDisk has a latency far above the CPU time of a step, even on an emulated CPU.
func slowDisk(t *testing.T, fileSystem string) string {
	model, err := disk.Parse("rate=20MiB/s,latency=50ms,fs=" + fileSystem)
	succeed(t, err)
	d, err := disk.Mount(t.Context(), disk.Options{Model: model, CapacityBytes: 1 << 30, Command: []string{os.Args[0], "emulate"}})
	succeed(t, err)
	t.Cleanup(func() { succeed(t, d.Close()) })
	return d.Dir()
}

// slowDiscards mounts an ext4 without a journal, which discards blocks in the call that frees them.
// Each discard punches a hole into a synchronous file on a slow disk.
func slowDiscards(t *testing.T) string {
	dir := slowExt4(t)
	image := filepath.Join(dir, "image")
	execute(t, "mkfs.ext4", "-q", "-O", "^has_journal", image, "16M")
	execute(t, "chattr", "+S", image)
	execute(t, "mount", "-o", "loop,discard,noinit_itable", image, dir)
	t.Cleanup(func() { execute(t, "umount", dir) })
	return dir
}

func firstCPU(t *testing.T) int {
	var allowed unix.CPUSet
	succeed(t, unix.SchedGetaffinity(0, &allowed))
	cpu := 0
	for !allowed.IsSet(cpu) {
		cpu++
	}
	return cpu
}

func competeForCPU(t *testing.T, c *child) {
	var one unix.CPUSet
	one.Set(firstCPU(t))
	succeed(t, unix.SchedSetAttr(c.pid, &unix.SchedAttr{Policy: unix.SCHED_NORMAL}, 0))
	succeed(t, unix.SchedSetaffinity(c.pid, &one))
	for range 3 {
		hog := startProcess(t, exec.Command("sh", "-c", "while :; do :; done"))
		succeed(t, unix.SchedSetaffinity(hog, &one))
	}
}

func limitMemory(t *testing.T, c *child) {
	cgroup, err := machine.NewCgroup(32 << 20)
	succeed(t, err)
	t.Cleanup(func() { succeed(t, cgroup.Remove()) })
	succeed(t, os.WriteFile(cgroup.ProcsFile(), []byte(strconv.Itoa(c.pid)), 0))
}

// limitDirtyPages changes only the child's own disk. It needs Linux 6.2.
func limitDirtyPages(t *testing.T, c *child) {
	var stat unix.Stat_t
	succeed(t, unix.Stat(c.dir, &stat))
	settings := fmt.Sprintf("/sys/class/bdi/%d:%d/", unix.Major(stat.Dev), unix.Minor(stat.Dev))
	succeed(t, os.WriteFile(settings+"strict_limit", []byte("1"), 0))
	succeed(t, os.WriteFile(settings+"max_bytes", []byte(strconv.Itoa(4<<20)), 0))
}

func commitJournal(t *testing.T, c *child) {
	repeat(t, func() { execute(t, "sync", filepath.Join(c.dir, "file")) })
}

func freeze(t *testing.T, c *child) {
	repeat(t, func() {
		execute(t, "sh", "-ec", `trap "" INT; fsfreeze -f "$0"; sleep 0.2; fsfreeze -u "$0"`, filepath.Dir(c.dir))
	})
}

func stopAndContinue(t *testing.T, c *child) {
	repeat(t, func() {
		execute(t, "sh", "-ec", "kill -STOP $0; sleep 0.1; kill -CONT $0; sleep 0.02", strconv.Itoa(c.pid))
	})
}
