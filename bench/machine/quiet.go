package machine

import (
	"context"
	"time"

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
	const noStore = 0
	meter := NewMeter(dir, nil)
	for ctx.Err() == nil {
		before := meter.Read(noStore)
		overslept := measureOversleep(100 * time.Millisecond)
		if isQuiet(meter.Read(noStore).Since(before), overslept) {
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

// Disturbed reports whether unrelated programs used more than a fifth of the CPU time during steps.
// The kernel's write-back and reclaim for a store stay well below that threshold.
//
// The result is always false if p starts competing processes, because their CPU time cannot be
// distinguished from that of unrelated programs.
func (p Pressure) Disturbed(steps []result.Step) bool {
	var otherCPU, totalCPU time.Duration
	for _, s := range steps {
		u := s.Usage
		// Time stolen by the hypervisor is excluded, because the store itself can cause it.
		busyCPU := u.TotalCPU - u.IdleCPU - u.StolenCPU
		benchmarkCPU := u.StoreCPU + u.GeneratorCPU + u.Emulated.CPU
		otherCPU += busyCPU - benchmarkCPU
		totalCPU += u.TotalCPU
	}
	hasProcesses := p.CPUHogs != 0 || p.PageWriteRate != 0 || p.PageReadRate != 0
	return !hasProcesses && totalCPU > 0 && otherCPU > totalCPU/5
}
