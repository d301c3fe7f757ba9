package machine

import (
	"slices"
	"strconv"
	"time"

	"github.com/prometheus/procfs"

	"commitlab/bench/host"
)

// listProcesses returns the IDs of all processes that /proc shows.
func listProcesses() (pids []int) {
	processes, _ := procfs.AllProcs() // none without /proc
	for _, p := range processes {
		pids = append(pids, p.PID)
	}
	return pids
}

// readStore returns the usage of each process of the store whose first process is root.
func (m *Meter) readStore(root int) map[int]processUsage {
	m.mu.Lock()
	defer m.mu.Unlock()
	// The generator waits for this, so inspect a process only when it is first seen.
	known := m.inStore
	m.inStore = map[int]bool{root: true}
	var belongs func(pid int) bool
	belongs = func(pid int) bool {
		if in, ok := m.inStore[pid]; ok {
			return in
		}
		in, ok := known[pid]
		if !ok {
			m.inStore[pid] = false // ends the recursion if an ID was reused meanwhile
			stat, err := statOf(pid)
			in = err == nil && (stat.PGRP == root || belongs(stat.PPID) || m.hasMark(pid))
		}
		m.inStore[pid] = in
		return in
	}
	usage := map[int]processUsage{}
	for _, pid := range append(listProcesses(), root) { // the CPU clock of root works without /proc
		if _, done := usage[pid]; done || !belongs(pid) {
			continue
		}
		if u, exists := readProcess(pid); exists {
			usage[pid] = u
		}
	}
	return usage
}

// hasMark reports whether a process has inherited the variable StoreMark.
func (m *Meter) hasMark(pid int) bool {
	process, err := procfs.NewProc(pid)
	if err != nil {
		return false
	}
	variables, _ := process.Environ() // none for a process of another user
	return slices.Contains(variables, m.StoreMark())
}

// readProcess returns what a process and the children that it has waited for have used.
func readProcess(pid int) (u processUsage, exists bool) {
	u.cpu = processCPU(pid)
	stat, err := statOf(pid)
	if err != nil {
		return u, u.cpu > 0
	}
	u.parent = stat.PPID
	u.cpu += time.Duration(stat.CUTime+stat.CSTime) * tick
	u.majorFaults = int64(stat.MajFlt + stat.CMajFlt)
	io := host.ReadWords("/proc", strconv.Itoa(pid), "io")
	u.readBytes = int64(host.ValueOf(io, "read_bytes:"))
	u.writtenBytes = int64(host.ValueOf(io, "write_bytes:"))
	u.memoryBytes = host.OwnMemory(pid)
	return u, true
}

func statOf(pid int) (procfs.ProcStat, error) {
	process, err := procfs.NewProc(pid)
	if err != nil {
		return procfs.ProcStat{}, err
	}
	return process.Stat()
}
