package report

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"commitlab/bench/compare"
	"commitlab/bench/host"
	"commitlab/bench/internal/human"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// completeBlocks returns the number of blocks that have been run on every disk.
func completeBlocks(tables []*compare.Table) int {
	byBlocks := func(a, b *compare.Table) int { return a.CompleteBlocks - b.CompleteBlocks }
	return slices.MinFunc(tables, byBlocks).CompleteBlocks
}

// describeMethod says how much was measured.
func describeMethod(tables []*compare.Table) string {
	t := tables[0]
	runs := human.Count(completeBlocks(tables), "run")
	if len(t.Rows) > 1 || len(tables) > 1 {
		runs += " of each"
	}
	text := runs + ", " + describeLength(t)
	if v := t.Disk.Varied; v != nil && v.Field == "duration" && len(tables) > 1 {
		text = runs
	}
	if t.Study.Pressure != "" && !t.Disk.HasCondition() { // a condition has it in its title
		text += "; pressure: " + t.Study.Pressure
	}
	return text
}

// describeMachine returns a line with the properties of the machine that change results the most.
func describeMachine(tables []*compare.Table) string {
	m := tables[0].Study.Machine
	cpus, memory := human.Count(m.CPUs, "CPU"), formatMemory(m)
	if quota := m.Cgroup.CPUs; quota > 0 {
		cpus += fmt.Sprintf(" (limited to %.3g)", quota)
	}
	if limit := m.Cgroup.MemoryBytes; limit > 0 {
		memory += " (limited to " + human.Size(limit) + ")"
	}
	parts := []string{cpus, memory}
	if slices.ContainsFunc(tables, func(t *compare.Table) bool { return t.Disk.Model == nil }) {
		parts = append(parts, m.Dir.Summary())
	}
	return "Machine: " + joinNonEmpty(parts...)
}

// describeVolume lists what is known of a disk and its file system.
func describeVolume(v host.Volume) string {
	return joinNonEmpty(v.Device, v.DeviceModel, v.Summary(), v.MountOptions)
}

// describeLength says how long the steps of a run last, such as "2.5 s long" or
// "in steps of 1.5 s".
func describeLength(t *compare.Table) string {
	var lengths []time.Duration
	for _, s := range t.Disk.Steps {
		lengths = append(lengths, s.Duration)
	}
	shortest, longest := slices.Min(lengths), slices.Max(lengths)
	text := chart.RoundDuration(float64(shortest))
	if longest != shortest {
		text += " to " + chart.RoundDuration(float64(longest))
	}
	if t.HasSeveralSteps() {
		text = "in steps of " + text
	} else {
		text += " long"
	}
	if t.HasRateSearch() {
		text += " and holds of at least " + chart.RoundDuration(float64(t.Study.HoldDuration))
	}
	return text
}

// describeConfigs returns a short description of each configuration for the legend.
func describeConfigs(tables []*compare.Table) (descriptions []fact) {
	for _, c := range tables[0].Plan.Configs {
		text := describeConfig(c)
		if conditions := ownConditions(&tables[0].Study, c); conditions != "" {
			text = strings.TrimPrefix(text+"; "+conditions, "; ")
		}
		if text != "" && text != c.Name {
			descriptions = append(descriptions, fact{c.Name, text})
		}
	}
	return descriptions
}

// ownConditions says in what the workload and the pressure of a configuration differ from the study's.
func ownConditions(s *result.Study, c result.Config) string {
	var parts []string
	for _, d := range s.Workload.Diff(s.WorkloadOf(c.Name)) {
		parts = append(parts, d.Fact+": "+cmp.Or(d.B, "none"))
	}
	if c.Pressure != nil {
		parts = append(parts, "pressure: "+cmp.Or(*c.Pressure, "none"))
	}
	return strings.Join(parts, ", ")
}

// describeConfig says which store a configuration runs, and which settings it changes. If those are
// many, it gives only their number.
func describeConfig(c result.Config) string {
	const maxSettings, widestCommand = 3, 56
	text := cmp.Or(c.Doc, c.Base)
	if c.Target != "" {
		text = "the running broker at " + c.Target
	} else if c.Build.Revision != "" {
		text = joinNonEmpty(c.Base, describeBuild(c.Build))
	} else if len(c.Command) > 0 {
		text = "the program " + Shorten(oneLine(Quote(c.Command)), widestCommand)
	} else if len(c.Set) > 0 {
		text = c.Base // its description may name a technique that a setting turns off
	}
	settings := formatSettings(c.Set)
	if len(c.Set) > maxSettings {
		settings = human.Count(len(c.Set), "setting") + " changed"
	}
	switch {
	case c.Purpose != "" && settings != "":
		text = c.Purpose + " (" + settings + ")"
	case c.Purpose != "":
		text = c.Purpose
	case settings != "":
		text += " with " + settings
	}
	if c.WarmUp > 0 {
		text += ", warmed up for " + chart.RoundDuration(float64(c.WarmUp))
	}
	if c.ExtraMemoryBytes > 0 {
		text += ", with up to " + human.Size(c.ExtraMemoryBytes) + " of extra memory for its heap"
	}
	return text
}

// formatSettings formats a map as KEY=VALUE words, in the order of the keys.
func formatSettings(set map[string]string) string {
	var words []string
	for _, key := range slices.Sorted(maps.Keys(set)) {
		words = append(words, key+"="+set[key])
	}
	return strings.Join(words, " ")
}

// describeWorkload summarizes the workload, without the omitted items. It mentions the memory that
// the workload asks for only if that limit was applied.
func describeWorkload(t *compare.Table, omitted ...string) string {
	items := slices.DeleteFunc(strings.Split(t.Study.Workload.Summary, ", "), func(item string) bool {
		return slices.Contains(omitted, item) || !t.MemoryLimited && strings.HasSuffix(item, " of memory")
	})
	return fmt.Sprintf("Workload %s: %s", t.Study.Workload.Name, strings.Join(items, ", "))
}

// describeWorkloads is like describeWorkload, but has a line for each condition with a workload of its
// own. Those lines omit nothing. The one line of a study that varies a field omits what changes with it.
func describeWorkloads(tables []*compare.Table, omitted ...string) (lines []string) {
	if tables[0].Disk.Varied != nil {
		first := strings.Split(tables[0].Study.Workload.Summary, ", ")
		changing := slices.DeleteFunc(first, func(item string) bool {
			isMissing := func(t *compare.Table) bool {
				return !slices.Contains(strings.Split(t.Study.Workload.Summary, ", "), item)
			}
			return !slices.ContainsFunc(tables, isMissing)
		})
		return []string{describeWorkload(tables[0], changing...)}
	}
	for _, t := range tables {
		c := t.Disk.Condition
		if c.Workload == nil {
			return []string{describeWorkload(t, omitted...)}
		}
		line := "Condition " + c.Name + ". " + describeWorkload(t)
		if c.Pressure != "" {
			line += "; pressure: " + c.Pressure
		}
		lines = append(lines, line)
	}
	return lines
}

const evictionNote = "Memory was limited by eviction, which causes no reclaim stalls."

// describeEviction returns a line if the lab limited the memory by eviction, and otherwise none.
func describeEviction(tables []*compare.Table) []string {
	if slices.ContainsFunc(tables, func(t *compare.Table) bool { return t.LimitedByEviction }) {
		return []string{evictionNote}
	}
	return nil
}

func formatMemory(m host.Facts) string {
	if m.MemoryBytes == 0 { // unknown
		return ""
	}
	return human.Size(m.MemoryBytes)
}
