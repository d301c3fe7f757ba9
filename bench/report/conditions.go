package report

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"commitlab/bench/compare"
	"commitlab/bench/host"
	"commitlab/bench/report/chart"
)

// fact is one line of the conditions.
type fact struct{ Name, Value string }

// repeatWith is the fact that is a command.
const repeatWith = "repeat with"

// conditions describes what the figures were measured on and with, as the first run has it.
// Conditions in which other runs differ are listed apart.
func (r *Report) conditions() []fact {
	var facts []fact
	add := func(name string, parts ...string) {
		parts = slices.DeleteFunc(parts, func(s string) bool { return s == "" })
		if len(parts) > 0 {
			facts = append(facts, fact{name, strings.Join(parts, ", ")})
		}
	}
	first := r.firstRun()
	if first == nil {
		return nil
	}
	m := first.Manifest
	h := m.Host
	add("machine", h.CPUModel, plural(h.CPUs, "CPU"), host.Size(h.MemoryBytes)+" of memory", h.Virtualisation)
	met := r.cgroupUsage()
	if n := h.Cgroup.CPUs; n > 0 {
		add("CPU quota", fmt.Sprintf("%.3g CPUs, of the control group", n), met.throttling())
	}
	if n := h.Cgroup.MemoryBytes; n > 0 {
		add("memory limit", host.Size(n)+", of the control group", "reached "+plural(int(met.hits), "time"))
	}
	if h.Cgroup.MemoryBytes > 0 || met.hits > 0 || met.shortOfMemory() {
		add("memory pressure", met.memoryPressure())
	}
	if h.AddressBytes > 0 {
		add("address space", host.Size(h.AddressBytes)+" at most (ulimit -v)")
	}
	add("system", strings.TrimSpace(h.OS+" "+h.Kernel), h.Arch, h.GoVersion, fmt.Sprintf("GOMAXPROCS %d", h.GOMAXPROCS), slice(h.SliceNs))
	add("file system", h.Dir.FileSystem, h.Dir.MountOptions, h.Dir.Device, h.Dir.DeviceModel)
	add("kernel settings", prefixed("transparent huge pages ", h.THP), prefixed("dirty ratio ", h.DirtyRatio), prefixed("dirty background ratio ", h.DirtyBackgroundRatio),
		prefixed("swappiness ", h.Swappiness), fmt.Sprintf("RLIMIT_MEMLOCK %s", host.Size(h.MemlockBytes)))
	if h.Revision != "" {
		add("commit", commitText(h.Revision, h.Modified))
	}
	for _, s := range r.Studies {
		add("study", s.Name, "started "+s.Start.Format(time.RFC3339), fmt.Sprintf("seed %d", s.Seed), plural(s.Blocks, "block"), "order of the cells drawn anew for each block")
	}
	if len(r.Studies) == 0 {
		add("run", "started "+m.Start.Format(time.RFC3339), fmt.Sprintf("seed %d", m.Seed))
	}
	add("each run", cmp.Or(prefixed("warm-up ", nonZero(time.Duration(m.WarmupNs))), "no warm-up"), prefixed("measured ", nonZero(time.Duration(m.DurationNs))))
	add("processors", m.Placement)
	add("own time", ownTimeSource(first)...)
	for _, g := range r.groups {
		add("load of "+g.Scenario, g.parameters()...)
	}
	for _, g := range r.groups {
		for _, c := range g.Cells {
			if len(c.Runs) > 0 {
				add("durability of "+c.Label, c.Runs[0].Manifest.Durability)
			}
		}
	}
	for _, g := range r.groups {
		for _, c := range g.Cells {
			add(c.Label+" is", peerVersions(c)...)
		}
	}
	for _, s := range r.Studies {
		for _, c := range s.Cells {
			if b := c.Binary; b != nil {
				add("binary of "+cmp.Or(c.Label, c.Name), b.Name, commitText(b.Revision, b.Modified), "SHA-256 "+b.SHA256[:min(len(b.SHA256), 12)])
			}
		}
	}
	command := m.Command
	if len(r.Studies) > 0 && len(r.Studies[0].Command) > 0 {
		command = r.Studies[0].Command
	}
	add(repeatWith, Quote(withoutPaths(command)))
	return mergeEqual(facts)
}

// commitText names the commit that a program was built from.
func commitText(revision string, modified bool) string {
	switch {
	case revision == "":
		return "commit not known"
	case modified:
		return revision + " with changes that are not committed"
	}
	return revision
}

// accounting states where own times come from, what they cost and how far they are off,
// or why there are none.
func ownTimeSource(r *compare.Run) []string {
	if r.Manifest.End == nil || r.Manifest.End.Accounting == nil {
		return []string{"not available: the run did not record it"}
	}
	a := r.Manifest.End.Accounting
	if !a.Own {
		return []string{"not available: " + a.Why}
	}
	return []string{
		"from " + strings.Join(a.Sources, ", "),
		fmt.Sprintf("%s operations of %s and more looked into", chart.Count(int64(a.Inspected)), chart.Duration(float64(a.SlowAfterNs))),
		fmt.Sprintf("costs %s ns per operation", chart.Significant(a.CostNs, 2)),
		prefixed("may be off by ", nonZero(time.Duration(a.ErrorNs))),
	}
}

// once joins facts of one kind and value, such as the durability of several
// configurations, into one.
func mergeEqual(facts []fact) []fact {
	var out []fact
	for _, f := range facts {
		kind, of, _ := strings.Cut(f.Name, " of ")
		i := slices.IndexFunc(out, func(o fact) bool {
			return o.Value == f.Value && (o.Name == f.Name || of != "" && strings.HasPrefix(o.Name, kind+" of "))
		})
		switch {
		case i < 0:
			out = append(out, f)
		case of != "" && !slices.Contains(strings.Split(strings.TrimPrefix(out[i].Name, kind+" of "), ", "), of):
			out[i].Name += ", " + of
		}
	}
	return out
}

// targets states what the cell's runs measured where that was not this program:
// one text, or one for each that was met.
func peerVersions(c *compare.Cell) []string {
	var all []string
	for _, r := range c.Runs {
		if r.Manifest.End == nil || len(r.Manifest.End.Target) == 0 {
			continue
		}
		t := r.Manifest.End.Target
		text := t["store"] + prefixed(" on ", t["runtime"]) + prefixed(" with ", t["flags"])
		if !slices.Contains(all, text) {
			all = append(all, text)
		}
	}
	return all
}

// parameters lists the scenario's parameters that are set, in words. The workers are in
// the heading, and the bytes of a log follow from the rate and the time.
func (g *group) parameters() []string {
	var out []string
	for _, name := range slices.Sorted(maps.Keys(g.Parameters)) {
		v := g.Parameters[name]
		if v == "" || v == "0" || v == "false" || name == "writers" || strings.HasSuffix(name, "maxBytes") {
			continue
		}
		out = append(out, parameter(name[strings.LastIndexByte(name, '.')+1:], v))
	}
	return out
}

// parameter writes a parameter of a scenario in words. A value that is empty was not set.
func parameter(name, value string) string {
	if n, err := strconv.ParseInt(value, 10, 64); err == nil && name == "prefaultBytes" {
		value = host.Size(n)
	}
	words := camel.ReplaceAllStringFunc(strings.Replace(name, "prefaultBytes", "prefault", 1), func(c string) string { return " " + strings.ToLower(c) })
	if value == "" {
		return "no " + words
	}
	return words + " " + value
}

// camel matches the letters that begin a word within a name.
var camel = regexp.MustCompile("[A-Z]")

func (r *Report) firstRun() *compare.Run {
	for _, g := range r.groups {
		for _, c := range g.Cells {
			if len(c.Runs) > 0 {
				return c.Runs[0]
			}
		}
	}
	return nil
}

func prefixed(prefix, s string) string {
	if s == "" {
		return ""
	}
	return prefix + s
}

func nonZero(d time.Duration) string {
	if d == 0 {
		return ""
	}
	return d.String()
}

// slice states how long a thread runs on, if the system did.
func slice(ns int64) string {
	if ns == 0 {
		return ""
	}
	return "slices of " + time.Duration(ns).String()
}
