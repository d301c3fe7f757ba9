package soak

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"commitlab/bench/generator"
	"commitlab/bench/machine/disk"
	"commitlab/bench/result"
	"commitlab/bench/study"
	"commitlab/bench/workload"
)

var reopen = flag.Bool("reopen", false, "measure how long stores take to open after a kill (needs root, Java and an idle machine)")

// The time depends on how long before the kill the store last synced its queues, so repeat the
// measurement with -count.
func TestReopen_AfterAKillUnderFullLoad(t *testing.T) {
	if !*reopen {
		t.Skip("takes a minute or two for each case; pass -reopen -v")
	}
	for _, queues := range []int{256, 4096} {
		for _, config := range []string{"tuned", "rocketmq"} {
			t.Run(fmt.Sprintf("%s-%d", config, queues), func(t *testing.T) { measureReopen(t, config, queues) })
		}
	}
}

func measureReopen(t *testing.T, config string, queues int) {
	ctx := t.Context()
	unresolved := workload.Spec{Topics: queues / 8, QueuesPerTopic: 8, LogSize: 1 << 30, Groups: []workload.Group{{}}}
	load, loadErr := unresolved.Resolve()
	program, programErr := study.Program(ctx, os.Args[0], result.Config{Base: config})
	model, err := disk.Parse("gp3")
	must(t, errors.Join(loadErr, programErr, err))
	gp3, err := disk.Mount(ctx, disk.Options{Model: model, CapacityBytes: 4 << 30, Command: []string{os.Args[0], "emulate-disk"}})
	must(t, err)
	defer func() { must(t, gp3.Close()) }()
	first := result.Load{Offered: 10_000, Duration: 2 * time.Second}
	session, err := generator.Start(ctx, generator.Plan{
		Workload: load, Program: program, Dir: gp3.Dir(), EmulatedDiskUsage: gp3.Usage, MemoryLimit: 256 << 20,
		Objective: result.DefaultObjective, Steps: []result.Load{first}, Timeout: 2 * time.Minute,
	})
	must(t, err)
	defer func() {
		if run := session.Close(ctx, err); run.Status != result.OK {
			t.Error(study.Outcome(run))
		}
	}()

	// Raise the rate until the store no longer follows, and kill it at the highest that it reached.
	var step result.Step
	var highest float64
	for next := first; highest >= result.MinAchievedShare*step.Offered; next.Offered *= 1.5 {
		step, err = session.Step(ctx, next)
		must(t, err)
		highest = max(highest, min(step.Achieved, step.Dispatched))
	}
	step, err = session.StepAndKill(ctx, result.Load{Offered: highest, Duration: 10 * time.Second})
	must(t, err)
	remount(t, filepath.Dir(gp3.Dir()))

	// Both stores dispatch the whole log before they report that they are open.
	before := gp3.Usage()
	opening, err := session.Reopen(ctx)
	must(t, err)
	after := gp3.Usage()
	t.Logf("%s with %d queues, killed at %.0f appends/s: open after %.1f s, %d disk requests and %d MiB",
		config, queues, step.Achieved, opening.Seconds(),
		after.Requests-before.Requests, (after.Bytes-before.Bytes)>>20)

	// Put to every queue, so that Close can check that none has lost a message.
	_, err = session.Step(ctx, result.Load{Offered: first.Offered, Duration: 8 * time.Second})
}

// remount empties the caches of one ext4 file system, including those of its metadata.
func remount(t *testing.T, mountPoint string) {
	mounts, err := os.ReadFile("/proc/self/mounts")
	must(t, err)
	before, _, _ := strings.Cut(string(mounts), " "+mountPoint+" ")
	device, err := os.Open(before[strings.LastIndexByte(before, '\n')+1:])
	must(t, err)
	defer device.Close() // an unused loop device would be detached
	must(t, unix.Unmount(mountPoint, 0))
	must(t, unix.Mount(device.Name(), mountPoint, "ext4", 0, "noinit_itable"))
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
