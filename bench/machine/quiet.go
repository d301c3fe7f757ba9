package machine

import (
	"context"
	"os"
	"time"

	"github.com/prometheus/procfs"

	"commitlab/bench/result"
)

// WaitQuiet writes back the dirty pages of the file system that holds dir. It then waits for a
// period of 0.1 s in which the CPUs and the device are nearly idle and sleepers wake up on time. It
// returns false if there was none within the limit, or if ctx ended.
func WaitQuiet(ctx context.Context, dir string, limit time.Duration) (quiet bool) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	synced := make(chan struct{})
	go func() { // a sync cannot be interrupted, and may outlast the limit
		SyncFileSystem(dir)
		close(synced)
	}()
	select {
	case <-synced:
	case <-ctx.Done():
	}
	meter := NewMeter(dir, nil)
	for ctx.Err() == nil {
		before := meter.Read(0)
		overslept := measureOversleep(100 * time.Millisecond)
		if isQuiet(meter.Read(0).Since(before), overslept) {
			return true
		}
	}
	return false
}

// measureOversleep sleeps repeatedly for a period, and returns the total time overslept. It ignores
// delays within the timer's resolution.
func measureOversleep(period time.Duration) (late time.Duration) {
	const nap, resolution = 2 * time.Millisecond, 2 * time.Millisecond
	for start := time.Now(); time.Since(start) < period; {
		before := time.Now()
		time.Sleep(nap)
		if delay := time.Since(before) - nap; delay > resolution {
			late += delay
		}
	}
	return late
}

// isQuiet reports whether the CPUs and the device were nearly idle in a period, and sleeps ended on
// time.
func isQuiet(u result.Usage, overslept time.Duration) bool {
	// Tolerate at least a third of one CPU, because idle time is counted in steps of 10 ms.
	toleratedCPU := max(u.TotalCPU/10, u.Elapsed/3)
	cpusIdle := u.TotalCPU-u.IdleCPU <= toleratedCPU
	deviceIdle := u.DeviceBusy <= u.Elapsed/10
	onTime := overslept <= u.Elapsed/20
	return cpusIdle && deviceIdle && onTime
}

// OtherProcessesCPU returns the CPU time that the other processes and their ended children have
// used so far. It leaves out kernel threads, and processes that /proc does not show.
func OtherProcessesCPU() time.Duration {
	const kernelThread = 0x00200000   // PF_KTHREAD
	processes, _ := procfs.AllProcs() // none without /proc
	var ticks int
	for _, process := range processes {
		stat, err := process.Stat() // fails if the process has just ended
		if err != nil || process.PID == os.Getpid() || stat.Flags&kernelThread != 0 {
			continue
		}
		ticks += int(stat.UTime+stat.STime) + stat.CUTime + stat.CSTime
	}
	return time.Duration(ticks) * tick
}

// Disturbed reports whether unrelated programs used more than a fifth of the CPU time during steps.
// otherProcesses is the growth of OtherProcessesCPU over the whole run.
//
// Both the idle time and otherProcesses must show the disturbance. The kernel samples idle time at
// its timer interrupts, and can be off by most of a CPU if the requests arrive in step with them.
// otherProcesses has no such error, but includes work on other CPUs and outside the steps.
func Disturbed(steps []result.Step, otherProcesses time.Duration) bool {
	var unexplainedCPU, totalCPU time.Duration
	for _, s := range steps {
		u := s.Usage
		// Time stolen by the hypervisor is excluded, because the store itself can cause it.
		busyCPU := u.TotalCPU - u.IdleCPU - u.StolenCPU
		benchmarkCPU := u.StoreCPU + u.GeneratorCPU + u.Emulated.CPU
		unexplainedCPU += busyCPU - benchmarkCPU
		totalCPU += u.TotalCPU
	}
	return totalCPU > 0 && min(unexplainedCPU, otherProcesses) > totalCPU/5
}
