package host

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/procfs/blockdevice"
)

// ReadActivity takes a snapshot of the machine's activity counters, including those of the disk in
// f.Dir. It takes about 10 ms.
func (f Facts) ReadActivity() Activity {
	if s, ok := f.source(); ok {
		return s.activity()
	}
	return Activity{at: time.Now()}
}

func (s *source) activity() Activity {
	a := Activity{at: time.Now(), processes: make(map[int]process)}
	procs, err := s.proc.AllProcs()
	s.try("processes", err)
	for _, p := range procs {
		if stat, err := p.Stat(); err == nil && p.PID != os.Getpid() {
			a.processes[p.PID] = process{stat.Comm, time.Duration(stat.CPUTime() * float64(time.Second))}
		}
	}
	a.waited = s.waited()
	vm := readWords(s.procRoot, "vmstat")
	a.swapped = valueOf(vm, "pswpin") + valueOf(vm, "pswpout")
	if disks, err := blockdevice.NewFS(s.procRoot, s.sysRoot); s.try("disks", err) {
		stats, err := disks.ProcDiskstats()
		s.try("disks", err)
		for _, d := range stats {
			if d.DeviceName == s.Dir.Device {
				a.queued = time.Duration(d.WeightedIOTicks) * time.Millisecond
			}
		}
	}
	cpus, _ := filepath.Glob(filepath.Join(s.sysRoot, "devices/system/cpu/cpu[0-9]*"))
	for _, cpu := range cpus {
		a.thermalEvents += number(readWords(cpu, "thermal_throttle/core_throttle_count"))
		if khz, err := strconv.ParseFloat(strings.Join(readWords(cpu, "cpufreq/scaling_cur_freq"), ""), 64); err == nil {
			a.mhz = max(a.mhz, khz/1000)
		}
	}
	return a
}
