package host

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// system collects facts about the machine, the process's limits and the volume that holds dir,
// using /proc, /sys and system calls.
func (f *Facts) system(dir string) {
	s, ok := f.source()
	if !ok {
		return
	}
	s.kernel()
	s.cpu()
	s.memory()
	s.settings()
	s.limits()
	s.cgroup()
	s.volume(dir)
	f.Virtualisation = s.virtualisation()
}

// memory collects only the facts about memory and cgroup limits.
func (f *Facts) memory() {
	if s, ok := f.source(); ok {
		s.memory()
		s.cgroup()
	}
}

func (f *Facts) source() (s source, ok bool) {
	s = source{Facts: f, procRoot: procfs.DefaultMountPoint, sysRoot: "/sys"}
	var err error
	s.proc, err = procfs.NewFS(s.procRoot)
	return s, s.try("proc", err)
}

// source reads facts from /proc and /sys. Tests point it at fake directory trees.
type source struct {
	*Facts
	proc              procfs.FS
	procRoot, sysRoot string
	quotaDir          string // set by cgroup
}

// try reports whether err is nil. Otherwise it adds the error to the list of machine properties
// that could not be read (Facts.Unknown).
func (s *source) try(what string, err error) bool {
	if err != nil {
		s.unknown(what, err)
	}
	return err == nil
}

// sys returns the trimmed contents of a file under /sys, or "" if it cannot be read.
func (s *source) sys(path ...string) string {
	b, err := os.ReadFile(filepath.Join(append([]string{s.sysRoot}, path...)...))
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(b))
}

// sysctl returns the value of a kernel setting, or "" if it cannot be read.
func (s *source) sysctl(name string) string {
	v, err := s.proc.SysctlStrings(name)
	s.try(name, err)
	return strings.Join(v, " ")
}

// selected returns the bracketed choice in a list such as "always [madvise] never". If there are no
// brackets, it returns the whole text.
func selected(list string) string {
	_, choice, _ := strings.Cut(list, "[")
	if choice, _, ok := strings.Cut(choice, "]"); ok {
		return choice
	}
	return list
}

func (s *source) kernel() {
	var u unix.Utsname
	if s.try("kernel", unix.Uname(&u)) {
		s.Kernel = unix.ByteSliceToString(u.Release[:])
	}
}

func (s *source) cpu() {
	if cpus, err := s.proc.CPUInfo(); s.try("cpu", err) && len(cpus) > 0 {
		s.CPUModel = cpus[0].ModelName
		s.CPUsOnline = len(cpus)
	}
	s.Governor = s.sys("devices/system/cpu/cpu0/cpufreq/scaling_governor")
	s.Clocksource = s.sys("devices/system/clocksource/clocksource0/current_clocksource")
	if stat, err := s.proc.Stat(); s.try("steal", err) {
		t := stat.CPUTotal
		if wanted := t.User + t.Nice + t.System + t.IRQ + t.SoftIRQ + t.Steal; wanted > 0 {
			s.StealFraction = t.Steal / wanted
		}
	}
}

func (s *source) memory() {
	m, err := s.proc.Meminfo()
	if !s.try("memory", err) {
		return
	}
	value := func(p *uint64) uint64 {
		if p == nil {
			return 0
		}
		return *p
	}
	s.MemoryBytes = value(m.MemTotalBytes)
	s.AvailableBytes = value(m.MemAvailableBytes)
	s.SwapBytes = value(m.SwapTotalBytes)
	s.THP = selected(s.sys("kernel/mm/transparent_hugepage/enabled"))
	s.FreePageReporting = s.freePageReporting()
	s.THPShmem = selected(s.sys("kernel/mm/transparent_hugepage/shmem_enabled"))
}

// freePageReporting reports whether the virtio balloon device has negotiated free page reporting
// with the hypervisor. This is feature bit 5 (Virtual I/O Device specification 1.2, section 5.5.3).
func (s *source) freePageReporting() bool {
	const reporting = 5
	found, _ := filepath.Glob(filepath.Join(s.sysRoot, "bus/virtio/drivers/virtio_balloon/virtio*"))
	for _, device := range found {
		b, err := os.ReadFile(filepath.Join(device, "features"))
		if err == nil && len(b) > reporting && b[reporting] == '1' {
			return true
		}
	}
	return false
}

func (s *source) settings() {
	s.DirtyRatio = s.sysctl("vm.dirty_ratio")
	s.DirtyBackgroundRatio = s.sysctl("vm.dirty_background_ratio")
	s.DirtyBytes = s.sysctl("vm.dirty_bytes")
	s.DirtyBackgroundBytes = s.sysctl("vm.dirty_background_bytes")
	s.DirtyExpireCs = s.sysctl("vm.dirty_expire_centisecs")
	s.DirtyWritebackCs = s.sysctl("vm.dirty_writeback_centisecs")
	s.Swappiness = s.sysctl("vm.swappiness")
	s.MaxMapCount, _ = strconv.ParseUint(s.sysctl("vm.max_map_count"), 10, 64)
}

func (s *source) limits() {
	for _, l := range []struct {
		name     string
		resource int
		value    *uint64
	}{
		{"memlock", unix.RLIMIT_MEMLOCK, &s.MemlockBytes},
		{"open files", unix.RLIMIT_NOFILE, &s.OpenFiles},
		{"address space", unix.RLIMIT_AS, &s.AddressBytes},
	} {
		var r unix.Rlimit
		if s.try(l.name, unix.Getrlimit(l.resource, &r)) {
			*l.value = r.Cur
		}
	}
	if s.AddressBytes == unix.RLIM_INFINITY {
		s.AddressBytes = 0
	}
}

// virtualisation describes the virtual machine and the container that the program runs in. It
// returns "" if it detects neither.
func (s *source) virtualisation() string {
	var in []string
	if v := s.sys("hypervisor/type"); v != "" {
		in = append(in, v)
	} else if s.hypervisorBit() {
		in = append(in, strings.TrimSpace("virtual machine "+s.sys("class/dmi/id/sys_vendor")))
	}
	if v := os.Getenv("container"); v != "" {
		in = append(in, "container "+v)
	} else if exists("/.dockerenv") {
		in = append(in, "container docker")
	} else if exists("/run/.containerenv") {
		in = append(in, "container podman")
	}
	return strings.Join(in, ", ")
}

func (s *source) hypervisorBit() bool {
	cpus, err := s.proc.CPUInfo()
	return err == nil && len(cpus) > 0 && slices.Contains(cpus[0].Flags, "hypervisor")
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
