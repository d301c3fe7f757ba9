package profile

import (
	"bytes"
	"io"
	"runtime"
	"runtime/pprof"
	"syscall"
	"time"

	"github.com/google/pprof/profile"
)

// cpuRate is the number of samples that are requested per second of CPU time. The usual 100 are
// too few to find a microsecond per append in a short run.
const cpuRate = 500

// startCPU starts the CPU profiler. The function that it returns stops it, and writes the profile
// to w.
//
// The kernel takes samples only at its own ticks, which may be 100 or 250 per second, and Go does not
// count those that it misses. The profile is therefore scaled to the CPU time that the process used.
func startCPU(w io.Writer) (stop func() error, err error) {
	var raw bytes.Buffer
	// StartCPUProfile keeps this rate, and says on standard error that it cannot set its own.
	runtime.SetCPUProfileRate(cpuRate)
	if err := pprof.StartCPUProfile(&raw); err != nil {
		return nil, err
	}
	usedBefore := usedCPU()
	return func() error {
		used := usedCPU() - usedBefore
		pprof.StopCPUProfile()
		p, err := profile.Parse(&raw)
		if err != nil {
			return err
		}
		var ticks int64
		for _, s := range p.Sample {
			ticks += s.Value[0]
		}
		p.Period = max(p.Period, int64(used)/max(ticks, 1))
		for _, s := range p.Sample {
			s.Value[1] = s.Value[0] * p.Period
		}
		return p.Write(w)
	}, nil
}

// usedCPU returns the user and system time of this process.
func usedCPU() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage) // fails only for invalid arguments
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
