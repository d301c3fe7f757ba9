package host

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// CPUs is a set of logical processors, ascending. Its text is that of the kernel and of
// taskset: "0-3,8".
type CPUs []int

// ParseCPUs reads a set of processors.
func parseCPUs(text string) (CPUs, error) {
	var set CPUs
	for part := range strings.SplitSeq(strings.TrimSpace(text), ",") {
		first, last, ranged := strings.Cut(part, "-")
		from, err := strconv.Atoi(first)
		to := from
		if ranged && err == nil {
			to, err = strconv.Atoi(last)
		}
		if err != nil || from < 0 || to < from || to >= maxCPUs {
			return nil, fmt.Errorf("%q is no list of processors such as 0-3,8", text)
		}
		for cpu := from; cpu <= to; cpu++ {
			set = append(set, cpu)
		}
	}
	slices.Sort(set)
	return slices.Compact(set), nil
}

// maxCPUs is how many processors the kernel's masks hold here.
const maxCPUs = 1024

func (c CPUs) String() string {
	var parts []string
	for i := 0; i < len(c); {
		j := i
		for j+1 < len(c) && c[j+1] == c[j]+1 {
			j++
		}
		if part := strconv.Itoa(c[i]); i == j {
			parts = append(parts, part)
		} else {
			parts = append(parts, part+"-"+strconv.Itoa(c[j]))
		}
		i = j + 1
	}
	return strings.Join(parts, ",")
}

// A Placement gives the workers of a load generator processors of their own, and all
// other threads of the run, the target's services among them, the others.
type Placement struct{ Workers, Services CPUs }

// placedFrom is the number of processors from which workers are placed by default. On
// fewer the services would have one, or none.
const minPlacementCPUs = 4

// Place returns where this number of workers run: on the processors that text lists, or by
// default ("") on as many as there are workers, if the process may use at least 4 and half
// of them are enough. It returns nil for "none", and where there is nothing to place.
func Place(text string, workers int) (*Placement, error) {
	if text == "none" {
		return nil, nil
	}
	all := allowedCPUs()
	if text == "" {
		if len(all) < minPlacementCPUs || workers > len(all)/2 {
			return nil, nil
		}
		slices.SortStableFunc(all, func(a, b int) int { return cmp.Compare(core(a), core(b)) })
		return newPlacement(all[len(all)-workers:], all[:len(all)-workers]), nil
	}
	chosen, err := parseCPUs(text)
	if err != nil {
		return nil, err
	}
	rest := slices.DeleteFunc(slices.Clone(all), func(cpu int) bool { return slices.Contains(chosen, cpu) })
	switch {
	case len(rest) != len(all)-len(chosen):
		return nil, fmt.Errorf("processors %s: this process may use %s", chosen, all)
	case len(rest) == 0:
		return nil, fmt.Errorf("processors %s are all that this process may use: none is left for the store's services", chosen)
	case workers > len(all):
		return nil, fmt.Errorf("%d workers on %d processors cannot be placed: each needs a thread of its own", workers, len(all))
	}
	return newPlacement(chosen, rest), nil
}

func newPlacement(workers, services CPUs) *Placement {
	slices.Sort(workers)
	slices.Sort(services)
	return &Placement{Workers: workers, Services: services}
}

// String names the processors, and their NUMA nodes.
func (p *Placement) String() string {
	return fmt.Sprintf("workers on CPU %s%s, all else on %s%s", p.Workers, nodes(sysNode, p.Workers), p.Services, nodes(sysNode, p.Services))
}

const (
	sysCPU  = "/sys/devices/system/cpu"
	sysNode = "/sys/devices/system/node"
)

// core is a number that hardware threads of one core share.
func core(cpu int) int {
	text, err := os.ReadFile(fmt.Sprintf("%s/cpu%d/topology/thread_siblings_list", sysCPU, cpu))
	if err != nil {
		return cpu
	}
	siblings, err := parseCPUs(string(text))
	if err != nil {
		return cpu
	}
	return siblings[0]
}

// nodes names the NUMA nodes of a set, "" where the kernel lists none in dir.
func nodes(dir string, set CPUs) string {
	all, _ := filepath.Glob(filepath.Join(dir, "node[0-9]*")) // the pattern is well formed
	var names []string
	for _, node := range all {
		text, err := os.ReadFile(filepath.Join(node, "cpulist"))
		if err != nil {
			continue
		}
		cpus, _ := parseCPUs(string(text)) // a node without processors has an empty list
		if slices.ContainsFunc(set, func(cpu int) bool { return slices.Contains(cpus, cpu) }) {
			names = append(names, strings.TrimPrefix(filepath.Base(node), "node"))
		}
	}
	if len(names) == 0 {
		return ""
	}
	return " (NUMA node " + strings.Join(names, ", ") + ")"
}

// errPlacement wraps why threads could not be placed.
var errPlacement = errors.New("place threads on processors")

// Bind puts the calling thread on the processors of the workers, or back on those of the
// services. It is for a process for which Services.BindProcess has succeeded.
func (p *Placement) Bind(worker bool) {
	cpus := p.Services
	if worker {
		cpus = p.Workers
	}
	_ = cpus.Bind() // the same call has worked for the whole process
}
