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

// CPUs is a set of logical CPU numbers in ascending order. Its text form is the one that the kernel
// and taskset use, such as "0-3,8".
type CPUs []int

// parseCPUs parses a CPU list such as "0-3,8".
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
			return nil, fmt.Errorf("%q is not a list of CPUs such as 0-3,8", text)
		}
		for cpu := from; cpu <= to; cpu++ {
			set = append(set, cpu)
		}
	}
	slices.Sort(set)
	return slices.Compact(set), nil
}

// maxCPUs is the number of CPUs that an affinity mask can hold.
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

// A Placement reserves some CPUs for the load generator's workers. All other threads, including the
// store's background services, run on the remaining CPUs.
type Placement struct{ Workers, Services CPUs }

// minPlacementCPUs is the smallest number of CPUs for which workers are pinned by default. With
// fewer, the store's background services would get at most one CPU.
const minPlacementCPUs = 4

// Place chooses the CPUs to which the load generator's workers are pinned. It returns nil if they
// should not be pinned. The parameter "text" is a CPU list, "none", or empty for automatic
// placement. Automatic placement gives each worker one CPU, but only if there are at least four
// CPUs and the workers need at most half of them.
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
		return nil, fmt.Errorf("cannot pin workers to CPUs %s: this process may use only CPUs %s", chosen, all)
	case len(rest) == 0:
		return nil, fmt.Errorf("cannot pin workers to CPUs %s: no CPU would be left for the store's background services", chosen)
	case workers > len(all):
		return nil, fmt.Errorf("cannot pin %d workers to CPUs: there must not be more workers than the %d available CPUs", workers, len(all))
	}
	return newPlacement(chosen, rest), nil
}

func newPlacement(workers, services CPUs) *Placement {
	slices.Sort(workers)
	slices.Sort(services)
	return &Placement{Workers: workers, Services: services}
}

// String describes the placement, including the NUMA nodes of its CPUs.
func (p *Placement) String() string {
	return fmt.Sprintf("workers on CPU %s%s, all else on %s%s", p.Workers, nodes(sysNode, p.Workers), p.Services, nodes(sysNode, p.Services))
}

const (
	sysCPU  = "/sys/devices/system/cpu"
	sysNode = "/sys/devices/system/node"
)

// core returns an identifier for the physical core of a logical CPU. Hardware threads of the same
// core have the same identifier.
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

// nodes describes the NUMA nodes that the given CPUs belong to. It returns "" if the kernel lists
// no such nodes in dir.
func nodes(dir string, set CPUs) string {
	all, _ := filepath.Glob(filepath.Join(dir, "node[0-9]*")) // the pattern is well formed
	var names []string
	for _, node := range all {
		text, err := os.ReadFile(filepath.Join(node, "cpulist"))
		if err != nil {
			continue
		}
		cpus, _ := parseCPUs(string(text)) // a node without CPUs has an empty list
		if slices.ContainsFunc(set, func(cpu int) bool { return slices.Contains(cpus, cpu) }) {
			names = append(names, strings.TrimPrefix(filepath.Base(node), "node"))
		}
	}
	if len(names) == 0 {
		return ""
	}
	return " (NUMA node " + strings.Join(names, ", ") + ")"
}

// errPlacement is the prefix of errors from setting a thread's CPU affinity.
var errPlacement = errors.New("pin threads to CPUs")

// Bind pins the calling thread to the workers' CPUs if its argument is true, and to the remaining
// CPUs otherwise. It ignores errors, so call p.Services.BindProcess first to check that pinning
// works.
func (p *Placement) Bind(worker bool) {
	cpus := p.Services
	if worker {
		cpus = p.Workers
	}
	_ = cpus.bind(0) // BindProcess has shown that setting the affinity works
}
