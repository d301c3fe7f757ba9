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
	add("machine", h.CPUModel, counted(h.CPUs, "CPU"), host.Size(h.MemoryBytes)+" of memory", h.Virtualisation)
	met := r.limitsMet()
	if n := h.Cgroup.CPUs; n > 0 {
		add("CPU quota", fmt.Sprintf("%.3g CPUs, of the control group", n), met.throttling())
	}
	if n := h.Cgroup.MemoryBytes; n > 0 {
		add("memory limit", host.Size(n)+", of the control group", "reached "+counted(int(met.hits), "time"))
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
		add("study", s.Name, "started "+s.Start.Format(time.RFC3339), fmt.Sprintf("seed %d", s.Seed), counted(s.Blocks, "block"), "order of the cells drawn anew for each block")
	}
	if len(r.Studies) == 0 {
		add("run", "started "+m.Start.Format(time.RFC3339), fmt.Sprintf("seed %d", m.Seed))
	}
	add("each run", cmp.Or(prefixed("warm-up ", nonZero(time.Duration(m.WarmupNs))), "no warm-up"), prefixed("measured ", nonZero(time.Duration(m.DurationNs))))
	add("processors", m.Placement)
	add("own time", first.accounting()...)
	for _, g := range r.Groups {
		add("load of "+g.Scenario, g.parameters()...)
	}
	for _, g := range r.Groups {
		for _, c := range g.Cells {
			if len(c.Runs) > 0 {
				add("durability of "+c.Label, c.Runs[0].Manifest.Durability)
			}
		}
	}
	for _, g := range r.Groups {
		for _, c := range g.Cells {
			add(c.Label+" is", c.targets()...)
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
	return once(facts)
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
func (r *Run) accounting() []string {
	if r.Manifest.End == nil || r.Manifest.End.Accounting == nil {
		return []string{"not available: the run did not record it"}
	}
	a := r.Manifest.End.Accounting
	if !a.Own {
		return []string{"not available: " + a.Why}
	}
	return []string{
		"from " + strings.Join(a.Sources, ", "),
		fmt.Sprintf("%s operations of %s and more looked into", chart.Count(int64(a.LookedInto)), chart.Duration(float64(a.SlowAfterNs))),
		fmt.Sprintf("costs %s ns per operation", chart.Significant(a.CostNs, 2)),
		prefixed("may be off by ", nonZero(time.Duration(a.ErrorNs))),
	}
}

// once joins facts of one kind and value, such as the durability of several
// configurations, into one.
func once(facts []fact) []fact {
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
func (c *Cell) targets() []string {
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
func (g *Group) parameters() []string {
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

func (r *Report) firstRun() *Run {
	for _, g := range r.Groups {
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

func counted(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}

// limits states what the figures do not show, as far as it holds for this
// report.
func (r *Report) limits() []string {
	out := []string{
		"One machine, one disk, one moment: the ratios may be other on yours. Run the study there.",
		"The largest value is a single operation; it says that such a thing happens and not how often.",
	}
	closed, async, peers, pressed, compared := false, false, false, false, false
	for _, g := range r.Groups {
		for _, p := range g.Comparisons {
			compared = compared || p.Enough && p.Paired
		}
		closed = closed || g.Closed
		pressed = pressed || g.Pressure != ""
		for _, c := range g.Cells {
			async = async || strings.Contains(c.Options["flush"], "async")
			peers = peers || c.isPeer()
		}
	}
	if compared {
		out = append(out, "Ratios are Hodges–Lehmann estimates over the blocks, with the exact 95 % interval of the signed-rank test. A ratio is no statement about the configuration beyond these blocks.")
	}
	if peers {
		out = append(out, "A peer is another program on another runtime, which generates its load there: its distance to the others is that of both, with its runtime's pauses in it, and not of one option.")
	}
	if closed {
		out = append(out, "A closed loop slows down together with what it measures, so that a stall costs it one slow operation. Its percentiles do not show what a client that comes at its own time would see.")
	}
	if async {
		out = append(out, "With asynchronous flush an operation ends before its message is on disk: a power cut loses what was not yet synced. Such figures do not compare with those of synchronous flush.")
	}
	out = append(out, "The generator runs inside the process it measures and shares its processors; the share started late, lag and hiccups show how much that disturbed it.")
	met := r.limitsMet()
	if met.hits > 0 {
		out = append(out, fmt.Sprintf("While this was measured, the control group reached its memory limit %s: the kernel freed pages, of the store too, and that is in the figures.", counted(int(met.hits), "time")))
	}
	if pressed {
		return append(out, "What went on beside the load did what the table of pressure says, and no more; what it was meant to stand for may do otherwise.")
	}
	if met.hits > 0 || met.shortOfMemory() {
		return out
	}
	return append(out, "Nothing here was measured under memory pressure, on a full disk, or beside other load, unless the scenario says so.")
}

// slice states how long a thread runs on, if the system did.
func slice(ns int64) string {
	if ns == 0 {
		return ""
	}
	return "slices of " + time.Duration(ns).String()
}
